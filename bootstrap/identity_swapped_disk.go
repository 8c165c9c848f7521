package bootstrap

import "slices"

// dataAwaitsClaim reports whether a member's data is on a blocked board, and therefore not lost. Either the disk is in
// the wrong board and can be put back, or the data is not marked as its board's own and `agent claim` fixes that.
func dataAwaitsClaim(s State, o MemberHost) bool {
	return slices.ContainsFunc(s.Peers, func(p Peer) bool {
		moved := o.Life != "" && p.Life == o.Life
		unclaimed := p.ID == o.Board && p.Data && p.Member == "" && p.Cluster == ownCluster(s)
		return p.Alive && p.State == Clone && (moved || unclaimed)
	})
}

func memberAwaitsClaim(s State, member string) bool {
	host, known := hostOf(s, member)
	return known && dataAwaitsClaim(s, host)
}
