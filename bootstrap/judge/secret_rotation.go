package judge

import (
	"slices"
	"time"

	"muster/bootstrap"
)

// advance checks a step from one secret to the next against what this board knew of the others: no two boards may ever
// be two phases apart.
func (j *Judge) advance() {
	s := &j.s
	own := s.Secret.Epoch
	j.rule(s.Want.Cluster != "" && s.Self.PeerURL != "",
		"a secret is changed only by a board of a fleet that others see")
	if j.a.Row == bootstrap.Late {
		j.rule(s.Secret.Late, "only a board whose secret was replaced skips a phase")
		return
	}
	j.rule(own.Next != "", "no board goes further without the next secret")
	j.rule(j.fresh(), "no secret is changed without the quorum's list of members")
	j.rule(s.Now.Sub(s.Here) >= 5*time.Second && !s.Here.IsZero(),
		"no secret is changed before there was time to see all boards")
	j.rule(s.Secret.Runs == "" || s.Secret.Runs == own.Trusts(), "no board goes further before its etcd has followed")
	for _, m := range s.Cluster.Members {
		j.rule(m.ID == s.Disk.Member || slices.ContainsFunc(s.Peers,
			func(p bootstrap.Peer) bool { return p.Member == m.ID && p.Cluster == s.Cluster.ID }),
			"no board goes further while nothing is known of a member's board")
	}
	further := false
	for _, p := range s.Peers {
		member := j.member(p.Member) != nil && p.Cluster == s.Cluster.ID
		if s.Secret.Only != nil && !slices.Contains(s.Secret.Only, p.ID) {
			j.rule(!member, "no secret is given up before an expelled board has lost its seat")
			continue
		}
		// A board without this one's secret, such as an expelled one, cannot be kept within a phase by any wait.
		lockedOut := p.Epoch.Secret != "" && p.Epoch.Secret != own.Secret && p.Epoch.Secret != own.Coming() &&
			p.Epoch.Coming() != own.Secret
		if !p.Alive && !member && (s.Now.Sub(p.Since) >= 2*time.Minute || lockedOut || p.Left) {
			continue
		}
		next := p.Epoch.Secret != "" && p.Epoch.Secret == own.Next[min(8, len(own.Next)):]
		same := p.Epoch.Secret == own.Secret && p.Epoch.Next == own.Next && own.Secret != ""
		j.rule(next || same && (p.Epoch.Phase > own.Phase || p.Epoch.Phase == own.Phase && !p.Unsettled),
			"no two boards are ever two phases apart: a board goes further only once all others are as far as it is")
		further = further || p.Alive && next
	}
	j.rule(own.Phase != bootstrap.PhaseSpeaks || own.Finish || further || s.Secret.Only != nil,
		"a secret is given up only on request, or after another board")
}
