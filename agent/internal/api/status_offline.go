package api

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// goneEarlier returns the boards that are listed as gone, although gossip has not shown them since it started.
func (v *View) goneEarlier() []bootstrap.Peer {
	return slices.DeleteFunc(slices.Clone(v.Peers), func(p bootstrap.Peer) bool {
		return p.Alive || p.Left || !p.Since.IsZero()
	})
}

// unseenBoards returns the boards that gossip has not shown since this agent started, and that are therefore offline or
// unreachable. These are the voters of a working cluster that are missing from listed, and the other boards that went
// offline earlier. Without a quorum the member list is unknown, and the outage report names the voters instead.
func (v *View) unseenBoards(listed []control.Listed) (all []control.Listed) {
	s := v.State
	if !bootstrap.QuorumAnswers(s) {
		return nil
	}
	for _, m := range s.Cluster.Members {
		board := *cmp.Or(v.boardOf(etcd.Member{Member: m}), &m.ID)
		at, err := url.Parse(m.PeerURL)
		if m.Learner || err != nil || slices.ContainsFunc(listed, func(l control.Listed) bool { return l.Board == board }) {
			continue
		}
		if slices.ContainsFunc(v.Peers, func(p bootstrap.Peer) bool { return p.ID == board && p.Left }) {
			continue // ejected, and its member works
		}
		name := cmp.Or(m.Name, m.ID)
		if slices.ContainsFunc(listed, func(l control.Listed) bool { return l.Name == name }) {
			name = fmt.Sprintf("%s-%.6s", name, board)
		}
		all = append(all, control.Listed{Board: board, Name: name, Address: at.Hostname(), Voter: true, Member: m.ID,
			GossipPort: s.Want.GossipPort, ClientPort: portOf(s.Self.ClientURL), PeerPort: portOf(m.PeerURL)})
	}
	for _, p := range v.goneEarlier() {
		same := func(l control.Listed) bool { return l.Board == p.ID || l.Board == l.Member && l.Name == p.Name }
		if !slices.ContainsFunc(listed, same) && !slices.ContainsFunc(all, same) {
			all = append(all, control.Listed{Board: p.ID, Name: p.Name, Address: p.Address, GossipPort: s.Want.GossipPort})
		}
	}
	return all
}
