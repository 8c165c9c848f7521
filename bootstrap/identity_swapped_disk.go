package bootstrap

import "slices"

// strayDisk reports whether a living board holds on a member's data, which is therefore not lost. Either the card is in
// another board, and the owner can put it back, or the data is not marked as its board's own, and `agent claim` helps.
func strayDisk(s State, o Bearer) bool {
	return slices.ContainsFunc(s.Peers, func(p Peer) bool {
		moved := o.Life != "" && p.Life == o.Life
		unclaimed := p.ID == o.Board && p.Data && p.Member == "" && p.Cluster == ownCluster(s)
		return p.Alive && p.State == Clone && (moved || unclaimed)
	})
}

func strayMember(s State, member string) bool {
	host, known := hostOf(s, member)
	return known && strayDisk(s, host)
}
