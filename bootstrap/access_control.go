package bootstrap

import (
	"slices"
	"strings"
)

// EnablesAccess reports whether this board turns on access control in a cluster that has run without it: one that was
// upgraded, has switched to TLS, or had it disabled with etcdctl. A new or recovered cluster has it on from its start.
//
// The leader waits for every member's board, also for an offline one. 0.5.0 would issue certificates without
// recording that they are meant to have no keys, and would not record `agent access off`.
func EnablesAccess(s State) bool {
	if !s.Etcd.AccessPending || !s.Etcd.Leader || !Healthy(s) || !s.Cluster.known(s.Now) {
		return false
	}
	for _, m := range s.Cluster.Members {
		if m.ID == s.Disk.Member {
			continue
		}
		at := slices.IndexFunc(s.Peers, func(p Peer) bool { return p.Member == m.ID && p.EnforcesAccess })
		if at < 0 {
			return false
		}
		// An agent without TLS has no certificate, and would be locked out before it could finish its switch to TLS.
		if s.Peers[at].Alive && !strings.HasPrefix(m.PeerURL, "https://") {
			return false
		}
	}
	return true
}
