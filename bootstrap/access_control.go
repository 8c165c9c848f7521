package bootstrap

import (
	"slices"
	"strings"
	"time"
)

// AccessDuty is what a member with TLS reports to be left to do about access control.
type AccessDuty struct {
	// Pending says that access control is off, although the owner has not turned it off.
	Pending bool `json:"AccessPending,omitempty"`
	// Lagging says that Muster's records in etcd have yet to follow etcd's own switch.
	Lagging bool `json:"AccessLagging,omitempty"`
}

const (
	// followAccessAfter outlasts the steps of `agent access off`, between which the records disagree with the switch.
	followAccessAfter = 2 * time.Second
	// accessOverdueAfter is how long access control may be pending without a warning.
	accessOverdueAfter = time.Minute
)

// watchAccess counts only while the member is healthy, because one that catches up reports the past.
func (s State) watchAccess() State {
	s.AccessPendingSince = since(s.AccessPendingSince, s.Now, s.Etcd.AccessDuty.Pending && Healthy(s))
	s.AccessLaggingSince = since(s.AccessLaggingSince, s.Now, s.Etcd.AccessDuty.Lagging && Healthy(s))
	return s
}

func accessOverdue(s State) bool { return lasts(s.AccessPendingSince, s.Now, accessOverdueAfter) }

// FollowsAccess reports whether this board brings Muster's records in line with etcd's switch. Every voter does, because
// a leader with 0.6.0 would not.
func FollowsAccess(s State) bool {
	return !s.Etcd.ShutOut && lasts(s.AccessLaggingSince, s.Now, followAccessAfter)
}

// EnablesAccess reports whether this board turns on access control in a cluster that has run without it: one that was
// upgraded, has switched to TLS, or had it disabled with etcdctl. A new or recovered cluster has it on from its start.
func EnablesAccess(s State) bool {
	if !s.Etcd.AccessDuty.Pending || !s.Etcd.Leader || !Healthy(s) || !s.Cluster.known(s.Now) {
		return false
	}
	return !slices.ContainsFunc(s.Cluster.Members, func(m Member) bool {
		return m.ID != s.Disk.Member && delaysAccess(s, m)
	})
}

// delaysAccess reports whether a member is online without TLS. Its agent has no certificate, and would be locked out
// before it could finish its switch to TLS.
func delaysAccess(s State, m Member) bool {
	if strings.HasPrefix(m.PeerURL, "https://") {
		return false
	}
	return slices.ContainsFunc(s.Peers, func(p Peer) bool { return p.Member == m.ID && p.Alive }) ||
		slices.ContainsFunc(s.Etcd.Progress, func(p Progress) bool { return p.Member == m.ID && p.Active })
}
