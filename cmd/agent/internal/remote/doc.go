// Package remote lets a machine that is no board use the routes of package control, over mutual TLS on a board's gossip
// port. [Fleet] finds and follows the boards; control.RemoteServer is their end.
//
// Any board may answer a read, and a failed read is repeated. An order is sent once, and only to the board that answered
// the command first: the owner has confirmed what that board said, and names of snapshots differ between boards.
package remote
