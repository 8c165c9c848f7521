package embedded

import (
	"expvar"

	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/raft/v3"
)

// Attached runs do while the server's database is guaranteed to stay open. It reports whether do finished; a stopping
// server does not start it.
func Attached(s *etcdserver.EtcdServer, do func()) bool {
	done := make(chan struct{})
	s.GoAttach(func() {
		defer close(done)
		do()
	})
	select {
	case <-done:
		return true
	case <-s.StoppingNotify():
		return false
	}
}

// RaftStatus is what raft says of itself. The server exports no way to it but this variable (etcd v3.7.5
// server/etcdserver/raft.go), which yields nil before raft is started. Its answer
// comes from raft's own goroutine, or is empty when that has ended (raft v3.7.0
// node.go, Status). Even so, code that has to answer a request never waits for it.
func RaftStatus() (status raft.Status, ok bool) {
	f, ok := expvar.Get("raft.status").(expvar.Func)
	if !ok {
		return raft.Status{}, false
	}
	status, ok = f.Value().(raft.Status)
	return status, ok
}

// IsClosed reports whether one of the server's notification channels is closed, without waiting.
func IsClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
