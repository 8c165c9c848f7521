// Package agenttest provides a fake agent on a control socket, and the statuses of typical fleets, for tests of
// commands.
package agenttest
