// Package demo runs a fleet on loopback addresses, so that "agent demo" can show Muster without hardware or root.
//
// Each board is a real agent process with its own directories, and the demo sees it only through its control socket.
// [Run] is the entry point. Tests that run the demo as a process are in commands/start, beside the command.
package demo
