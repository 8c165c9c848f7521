// Package remote connects a laptop to a fleet, so that commands work there as they do on a board. It carries the
// requests of package control over mutual TLS to a board's gossip port. [Fleet] finds the boards and keeps track of
// them, and control.RemoteServer is the other end.
//
// Any board may answer a read, and a failed read is retried. A request that changes something is sent only once, and
// only to the board that answered the command first. The reason is that the user has confirmed what that board
// reported, and that snapshot names differ between boards.
package remote
