package bootstrap

import (
	"slices"
	"strings"

	"muster/internal/problem"
)

// accessControlWarning warns if etcd's access control keeps the agents from repairing the cluster. Any member's report
// counts, so standbys warn too. The member need not look healthy, because an unauthenticated agent may not even query
// its health.
func accessControlWarning(s State) []problem.Problem {
	out := s.Etcd.ShutOut
	var withoutTLS, ids []string
	for _, p := range s.Peers {
		if p.ShutOut && p.Alive && p.Cluster != "" && p.Cluster == ownCluster(s) {
			out = true
			if strings.HasPrefix(p.PeerURL, "http://") {
				withoutTLS, ids = append(withoutTLS, s.nameByID(p.ID)), append(ids, p.ID)
			}
		}
	}
	if !out {
		return nil
	}
	p := problem.Access.Found("etcd's access control is enabled and denies the agents access. They cannot add, " +
		"replace or remove members, update addresses, or transfer leadership")
	if strings.HasPrefix(s.Self.PeerURL, "http://") {
		p = p.Because(problem.AccessWithoutTLS.Remedy())
	} else if len(withoutTLS) > 0 {
		slices.Sort(withoutTLS)
		p = p.Because(problem.AccessPeersWithoutTLS.Remedy(strings.Join(withoutTLS, ", ")).At(ids...))
	}
	return Warn(p)
}

// accessPendingWarning warns if access control stays off without the owner's choice. Any member's report counts, so
// standbys warn too.
func accessPendingWarning(s State) []problem.Problem {
	overdue := accessOverdue(s)
	var withoutTLS, ids []string
	for _, p := range s.Peers {
		if !p.Alive || p.Cluster == "" || p.Cluster != ownCluster(s) {
			continue
		}
		overdue = overdue || p.AccessOverdue
		if strings.HasPrefix(p.PeerURL, "http://") {
			withoutTLS, ids = append(withoutTLS, s.nameByID(p.ID)), append(ids, p.ID)
		}
	}
	if !overdue {
		return nil
	}
	if s.Disk.Member != "" && strings.HasPrefix(s.Self.PeerURL, "http://") {
		withoutTLS, ids = append(withoutTLS, s.nameByID(s.Self.ID)), append(ids, s.Self.ID)
	}
	p := problem.AccessPending.Found("etcd's access control is off, although you have not turned it off. Every " +
		"certificate of the fleet can read and write all keys")
	if len(withoutTLS) > 0 {
		slices.Sort(withoutTLS)
		p = p.Because(problem.AccessPeersWithoutTLS.Remedy(strings.Join(withoutTLS, ", ")).At(ids...))
	}
	return Warn(p)
}
