// Package applications issues, renews and revokes client certificates for applications. With its own certificate, an
// application has only the rights that the operator grants it, and can be locked out without affecting the boards.
//
// [Issuer.Renew] brings the files on this board in line with the register and the certificate authority. Call it
// whenever the authority or its file may have changed.
//
// # The register
//
// The register (certs.json) lists every certificate that the fleet has issued to an application. Each board holds all
// of it, so any board can revoke a certificate even if its issuer is gone. Boards send the register to all others when
// it changes, and in every exchange of gossip state. Merging never removes an issue or a revocation, so no reordered or
// replayed message makes a revoked certificate valid. The register is not stored in etcd: that would need a quorum, and
// a board that was off would serve clients before reading it.
//
// Only requests for new certificates are limited. When the register is full, it forgets the certificates of retired
// authorities, which no longer work. The list that etcd reads forgets nothing.
//
// Serial numbers have 16 bytes for boards and 18 for applications. The register accepts only the latter, so neither a
// mistake nor forged gossip can put a board on the revocation list.
//
// # Open connections
//
// etcd checks the revocation list only during the handshake, so its child process closes the connections of revoked
// certificates (bootstrap/etcd/server_revoked_clients.go). Closing all connections would be simpler, but would cost other
// clients their writes in flight.
package applications
