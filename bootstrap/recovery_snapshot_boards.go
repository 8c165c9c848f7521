package bootstrap

import "cmp"

// KeeperPlace returns this board's rank among the n boards that keep snapshots: 0 to n-1, or -1 if it keeps none.
// Standbys come first, because a snapshot on a voter's card is lost together with that voter's data. Boards that see
// each other agree on the ranks; otherwise more than n boards keep snapshots.
func KeeperPlace(s State, n int) int {
	own := Peer{ID: s.Self.ID, Role: Role(s)}
	if !keepsSnapshots(own) {
		return -1
	}
	// Each zone gets one place before any gets a second one. Boards with different profiles could not agree on the
	// zones.
	zoned := s.Want.Zones != "" && len(preferOthers(s)) == 0
	boards, ahead := map[int]int{}, map[int]int{}
	for _, p := range s.Peers {
		if !zoned {
			p.Zone = s.Want.Zone
		}
		if p.Alive && keepsSnapshots(p) {
			boards[p.Zone]++
			if cmp.Or(cmp.Compare(p.Role, own.Role), cmp.Compare(p.ID, own.ID)) < 0 {
				ahead[p.Zone]++
			}
		}
	}
	place, round := 0, ahead[s.Want.Zone]
	for zone, all := range boards {
		if place += min(all, round); ahead[zone] > round {
			place++
		}
	}
	if place >= n {
		return -1
	}
	return place
}

// keepsSnapshots reports whether a board can keep snapshots. KeeperPlace relies on "standby" sorting before "voter".
func keepsSnapshots(p Peer) bool {
	return (p.Role == "standby" || p.Role == "voter") && !p.TooOld()
}
