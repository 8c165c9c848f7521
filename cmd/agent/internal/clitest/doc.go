// Package clitest runs command lines in tests. Its [Harness] replaces the streams, the clock, systemd and the daemon,
// so that a test needs no service and does not change the host. Package agenttest provides the agent to talk to.
package clitest
