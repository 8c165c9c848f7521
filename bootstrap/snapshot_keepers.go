package bootstrap

import "cmp"

// KeeperPlace returns this board's rank among the n boards that keep snapshots: 0 to n-1, or -1 if it keeps none.
// Standbys come first, because a snapshot on a voter's card is lost together with that voter's data. Boards that see
// each other agree on the ranks; otherwise more than n boards keep snapshots.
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

// keeps reports whether a board can keep snapshots. KeeperPlace relies on "standby" sorting before "voter".
func keeps(p Peer) bool { return (p.Role == "standby" || p.Role == "voter") && !p.FirstRelease() }
