package bootstrap

import "cmp"

// KeeperPlace returns the place of this board among the n that keep snapshots of the cluster's data: 0 to n-1, or -1 if
// it keeps none. Standbys come first, because a snapshot on a voter's card is lost together with that voter's data.
// Boards that see each other agree. If they do not, more of them keep snapshots.
func KeeperPlace(s State, n int) int {
	own := Peer{ID: s.Self.ID, Role: Role(s)}
	if !keeps(own) {
		return -1
	}
	place := 0
	for _, p := range s.Peers {
		if p.Alive && keeps(p) && (cmp.Or(cmp.Compare(p.Role, own.Role), cmp.Compare(p.ID, own.ID)) < 0) {
			place++
		}
	}
	if place >= n {
		return -1
	}
	return place
}

// keeps reports whether a board can keep copies: it knows its cluster and works for it. The alphabet puts these two
// roles in the order that is wanted.
func keeps(p Peer) bool { return (p.Role == "standby" || p.Role == "voter") && !p.FirstRelease() }
