// Package remote lets a machine that is no board read a fleet: the read routes of package control, over mutual TLS on a
// board's gossip port. [Server] is the board's end, and [Fleet] the other, which also finds and follows the boards.
//
// Both ends issue their certificates in memory from the fleet's secret, so etcd.tls and the board's disk play no part.
// Only a certificate that is issued for this purpose is admitted. None is ever stored or handed out, so there is
// nothing to revoke. A connection carries one request, so a replaced secret loses access at once.
package remote
