// Package provision decides what a new board gets from this computer: its profile, its package, and whether it may
// create a cluster. "agent card" and "agent install" deliver that in different ways, but follow the same rules.
//
// A board added later should match the running fleet, so the fleet is asked first. But anyone who has the fleet's
// secret can pose as a board, and what goes onto a new board runs there as root. So the fleet supplies only the
// settings that a rollout may change, and its version only selects among the packages that this computer already has.
// Packages, signing keys and the application's setup always come from this computer.
package provision
