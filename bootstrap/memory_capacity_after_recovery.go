package bootstrap

import (
	"cmp"
	"slices"
)

// NextCapacity is what a cluster holds that this board makes anew: this board votes, and the other seats go to the
// largest boards that are on.
func NextCapacity(s State) Capacity {
	c := Capacity{Memory: s.Self.Memory, Board: s.Self.Name}
	var others []Capacity
	for _, p := range s.Peers {
		if mib := memoryOf(p, s.MemberHosts); p.Alive && p.Vote != VoteNever && mib > 0 {
			others = append(others, Capacity{Memory: mib << 20, Board: peerName(s, p)})
		}
	}
	slices.SortFunc(others, func(a, b Capacity) int {
		return cmp.Or(cmp.Compare(b.Memory, a.Memory), cmp.Compare(a.Board, b.Board))
	})
	for _, o := range others[:min(len(others), max(s.Want.Voters-1, 0))] {
		if c.Memory == 0 || o.Memory < c.Memory {
			c = o
		}
	}
	return c
}

// MemoryFor returns the memory, in bytes, of a board that holds a database of that size. It inverts
// [Capacity.Database].
func MemoryFor(database int64) int64 { return needOf(Load{}, database).Ample * nearPercent / 100 }
