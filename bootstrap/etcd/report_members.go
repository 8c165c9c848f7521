package etcd

import (
	"slices"

	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"

	"muster/bootstrap/etcd/internal/embedded"
)

// serverMembers returns a server's current member list. It starts as the initial cluster or the database's list, and
// follows the log as the server applies it.
func serverMembers(s *etcdserver.EtcdServer) []Member { return fromEtcdMembers(s.Cluster().Members()) }

func fromEtcdMembers(members []*membership.Member) []Member {
	var list []Member
	for _, m := range members {
		list = append(list, member(uint64(m.ID), m.Name, m.PeerURLs, m.ClientURLs, m.IsLearner))
	}
	return list
}

// memberListWatch reports the member list to the parent whenever IDs, peer URLs or learner flags change. The parent has
// no other way to notice that log replay has undone a [Readdress].
type memberListWatch struct{ reported []Member }

func (l *memberListWatch) poll(s *etcdserver.EtcdServer, r *reporter) (news bool) {
	list := serverMembers(s)
	if slices.EqualFunc(list, l.reported, sameMember) {
		return false
	}
	// Commit the list and the applied index before reporting. Otherwise, if the parent killed this process now and
	// rewrote the addresses, the next start would replay the old ones over them.
	commit(s)
	l.reported = list
	r.send(message{Event: EventMembers, Members: list})
	return true
}

func sameMember(a, b Member) bool {
	return a.ID == b.ID && a.Learner == b.Learner && slices.Equal(a.PeerURLs, b.PeerURLs)
}

// commit flushes the applied state to the database. It runs attached because a server that stops by itself, as a
// removed member does, closes the database, and etcd's commit hook would then panic.
func commit(s *etcdserver.EtcdServer) {
	embedded.Attached(s, func() { s.KV().Commit() })
}
