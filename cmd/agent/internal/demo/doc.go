// Package demo runs a fleet on loopback addresses for "agent demo".
//
// Each board is a real agent process with its own directories, and the demo sees it only through its control socket.
// [Run] is the entry point. Tests that run the demo as a process are in cmd/agent, beside the command.
package demo
