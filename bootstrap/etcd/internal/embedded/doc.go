// Package embedded gives the hooks access to the etcd server that runs in this process: raft's status, the raft log in
// memory, and a way to use the database while the server may be stopping.
//
// All uses of the server's private fields are here, because the compiler cannot check them. Review them with each new
// release of etcd, as bootstrap/etcd/UPGRADING.md describes.
package embedded
