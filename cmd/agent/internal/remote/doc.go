// Package remote lets a machine that is no board read a fleet: the read routes of package control, over mutual TLS on a
// board's gossip port. [Fleet] finds and follows the boards; control.RemoteServer is their end.
package remote
