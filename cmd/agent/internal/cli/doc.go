// Package cli holds what commands of all groups need: streams, environment, clock, common flags, confirmation prompts,
// progress lines, and the connection to the agent.
//
// Most commands work the same on a board and on a laptop, because [App.Client] leads either to the local control socket
// or to the fleet over the network. Package program chooses between the two before the command runs.
package cli
