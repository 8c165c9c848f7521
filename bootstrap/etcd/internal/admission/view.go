package admission

import (
	"time"

	"go.etcd.io/etcd/server/v3/storage/backend"
)

// confirmWait is how long an open transaction may hold up a server that does not name its database.
const confirmWait = 10 * time.Millisecond

// Server is the part of etcd's server that names its present database.
type Server interface{ Backend() backend.Backend }

// View runs read in a transaction. The caller must keep the server from stopping, and read must not call the server.
//
// A member that is sent a database closes its old one in the background (etcd v3.7.5 server/etcdserver/server.go,
// applySnapshot). That waits for open transactions, but a later one panics at its first read. So a transaction is used
// only if its database is still the server's after it was opened.
func View(s Server, read func(backend.UnsafeReader) error) error {
	for {
		file := s.Backend()
		tx := file.ConcurrentReadTx()
		if tx.RLock(); isPresent(s, file) {
			defer tx.RUnlock()
			return read(tx)
		}
		tx.RUnlock()
	}
}

// isPresent reports whether file is known to be the server's database. It gives up soon, because a defragmentation
// blocks the answer while it waits for the caller's transaction.
func isPresent(s Server, file backend.Backend) bool {
	present := make(chan backend.Backend, 1)
	go func() { present <- s.Backend() }()
	select {
	case p := <-present:
		return p == file
	case <-time.After(confirmWait):
		return false
	}
}
