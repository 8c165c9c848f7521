package bootstrap

import (
	"strings"
	"testing"
)

// TestKeeperPlace: standbys come first, then voters, by their ID; who is off or has no part in the cluster keeps
// nothing.
func TestKeeperPlace(t *testing.T) {
	for _, c := range []struct {
		own    string // role
		others string // of boards a, b, d, e; "-" is off
		n      int
		want   int
	}{
		{"standby", "voter voter voter -", 2, 0}, {"standby", "standby voter voter voter", 2, 1},
		{"standby", "standby standby voter voter", 2, -1}, {"standby", "standby standby voter voter", 3, 2},
		{"voter", "voter voter standby -", 2, -1}, {"voter", "- - standby voter", 2, 1}, {"voter", "- - - -", 1, 0},
		{"voter", "- - voter learner", 2, 0}, {"none", "voter voter - -", 2, -1}, {"learner", "voter voter - -", 5, -1},
	} {
		s := State{Self: Self{ID: "c"}}
		switch c.own {
		case "standby":
			s.Disk, s.Row = Disk{State: DiskEmpty, Watched: true}, JoinStandby
		case "voter", "learner":
			s.Etcd = Etcd{Proc: ProcRunning, Learner: c.own == "learner"}
		}
		for i, role := range strings.Fields(c.others) {
			s.Peers = append(s.Peers, Peer{ID: string("abde"[i]), Role: role, Alive: role != "-"})
		}
		if got := KeeperPlace(s, c.n); got != c.want || Role(s) != c.own {
			t.Errorf("a %s (%s) beside %s: place %d of %d, want %d", c.own, Role(s), c.others, got, c.n, c.want)
		}
	}
}
