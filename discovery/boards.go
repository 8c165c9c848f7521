package discovery

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"
)

// best picks the present entry of each board. A board that moved shows its past for
// some seconds, in the same life; in another one it is another board.
func (v *view) best() map[string]*Peer {
	best, copies := make(map[string]*Peer, len(v.entries)), make([]Peer, 0, len(v.entries))
	for _, p := range v.entries {
		old := best[p.Board]
		if old == nil {
			copies = append(copies, p)
			best[p.Board] = &copies[len(copies)-1]
			continue
		}
		doubled := old.Doubled || old.Alive && p.Alive && old.Life != "" && p.Life != "" && old.Life != p.Life
		if presentBefore(p, *old) {
			*old = p
		}
		old.Doubled = doubled
	}
	return best
}

// presentBefore reports whether a rather than b is where their board is now: a
// living entry before a dead one, then the higher sequence number, then the newer.
func presentBefore(a, b Peer) bool {
	if a.Alive != b.Alive {
		return a.Alive
	}
	if a.Seq != b.Seq {
		return a.Seq > b.Seq
	}
	return a.Since.After(b.Since)
}

// present returns v.boards, which the caller must not change. The view is read far more often than it changes.
func (v *view) present() []Peer {
	if v.boards == nil {
		best := v.best()
		v.boards = make([]Peer, 0, len(best))
		for _, board := range slices.Sorted(maps.Keys(best)) {
			if board != v.board {
				v.boards = append(v.boards, *best[board])
			}
		}
	}
	return v.boards
}

// read is present for a caller without the lock.
func (v *view) read() []Peer {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.present()
}

func (v *view) peers() []Peer { return slices.Clone(v.read()) }

func (v *view) shadows() []Peer {
	v.mu.Lock()
	defer v.mu.Unlock()
	var out []Peer
	for _, p := range v.entries {
		if p.Board == v.board && p.Alive {
			out = append(out, p)
		}
	}
	slices.SortFunc(out, func(a, b Peer) int {
		return cmp.Or(a.Address.Compare(b.Address), cmp.Compare(a.Port, b.Port))
	})
	return out
}

// contested gives the boards that are shown at an address where another board answers, and those that do.
func (v *view) contested() []Peer {
	v.mu.Lock()
	defer v.mu.Unlock()
	var out []Peer
	for name, asked := range v.shown {
		_, where, _ := strings.Cut(name, "@")
		if at, err := netip.ParseAddrPort(where); err == nil && asked.another.Board != "" {
			out = append(out, Peer{Metadata: asked.metadata, Address: at.Addr()}, Peer{Metadata: asked.another,
				Address: at.Addr()})
		}
	}
	return out
}

// at gives the gossip address of a board, if that is alive.
func (v *view) at(board string) (netip.AddrPort, bool) {
	all := v.read()
	i, ok := slices.BinarySearchFunc(all, board, func(p Peer, id string) int { return strings.Compare(p.Board, id) })
	if !ok || !all[i].Alive {
		return netip.AddrPort{}, false
	}
	return netip.AddrPortFrom(all[i].Address, uint16(all[i].Port)), true
}

// countBoards says how many boards live, this one included, and at which addresses the
// others live and were last seen alive.
func (v *view) countBoards() (boards int, alive, absent []netip.AddrPort) {
	boards = 1
	for _, p := range v.read() {
		at := netip.AddrPortFrom(p.Address, uint16(p.Port))
		if p.Alive {
			boards++
			alive = append(alive, at)
		} else {
			absent = append(absent, at)
		}
	}
	return boards, alive, absent
}
