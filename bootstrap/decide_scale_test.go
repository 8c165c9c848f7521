package bootstrap

import (
	"fmt"
	"testing"
	"time"
)

// leaderOf is the leader of so many boards, each with an address and a beacon of its own.
func leaderOf(boards int) State {
	s := voter()
	for n := len(s.Peers) + 1; n < boards; n++ {
		p := standbyPeer(fmt.Sprintf("%016x", n), byte(n))
		p.Address = fmt.Sprintf("10.1.%d.%d", n/250, n%250)
		p.PeerURL = "https://" + p.Address + ":2380"
		s.Peers, s.Beacons = append(s.Peers, p), append(s.Beacons, Beacon{p.ID, p.Name, p.Address, s.Now})
	}
	profiled(3)(&s)
	return s
}

// onePass folds in what a board sees, decides, and builds the gossip metadata that reports the result.
func onePass(s State) State {
	s = Fold(s, s.Observation)
	s = s.Note(Decide(s))
	Metadata(s, Own{Self: s.Self, Want: s.Want, Disk: s.Disk})
	return s
}

// TestDecisionGrowsLinearly counts allocations, which unlike times are the same on every machine.
func TestDecisionGrowsLinearly(t *testing.T) {
	perBoard := func(boards int) float64 {
		s := leaderOf(boards)
		return testing.AllocsPerRun(3, func() { s = onePass(s) }) / float64(boards)
	}
	if few, many := perBoard(50), perBoard(500); many > 1.5*few {
		t.Errorf("%.0f allocations for each of 50 boards, and %.0f for each of 500", few, many)
	}
}

// BenchmarkDecide is one pass of the leader in fleets of all sizes. The time per board should be the same in all.
func BenchmarkDecide(b *testing.B) {
	for _, boards := range []int{5, 50, 500, 5000} {
		b.Run(fmt.Sprint(boards), func(b *testing.B) {
			s := leaderOf(boards)
			for b.Loop() {
				s.Now = s.Now.Add(time.Second)
				s.Cluster.AsOf = s.Now // without a fresh list a leader has nothing to decide
				s = onePass(s)
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*boards), "ns/board")
		})
	}
}
