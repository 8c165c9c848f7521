package etcd

import (
	"slices"

	"go.etcd.io/etcd/server/v3/etcdserver"
)

// listOf is the member list as a server has it: at its start the initial cluster,
// or what its database says, and then what it has applied of the log.
func listOf(s *etcdserver.EtcdServer) []Member {
	var list []Member
	for _, m := range s.Cluster().Members() {
		list = append(list, member(uint64(m.ID), m.Name, m.PeerURLs, m.ClientURLs, m.IsLearner))
	}
	return list
}

// lists tells the member list whenever it differs from what was told last in whom
// it lists, where, and who votes: nobody else would see that replay of the log has
// undone a [Readdress].
type lists struct{ told []Member }

func (l *lists) look(s *etcdserver.EtcdServer, r *reporter) (news bool) {
	list := listOf(s)
	if slices.EqualFunc(list, l.told, sameMember) {
		return false
	}
	// What is told is in the database, with how far the log was applied. Whoever
	// ends this process now and rewrites the addresses there would else find
	// these replayed over it once more.
	commit(s)
	l.told = list
	r.say(message{Event: EventMembers, Members: list})
	return true
}

func sameMember(a, b Member) bool {
	return a.ID == b.ID && a.Learner == b.Learner && slices.Equal(a.PeerURLs, b.PeerURLs)
}

// commit writes what the server has applied into its database. One that stops by
// itself, as a removed member does, closes that database, and etcd's hook would
// then panic in the commit; what is attached to the server it waits for.
func commit(s *etcdserver.EtcdServer) {
	attached(s, func() { s.KV().Commit() })
}

// attached runs what needs the server's database, which the server closes only
// after it. It reports whether it was done: a server that ends does not begin it.
func attached(s *etcdserver.EtcdServer, do func()) bool {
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
