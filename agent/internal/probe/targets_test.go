package probe

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/discovery"
)

// seenBy is a fleet of n boards as board self sees it. The first seven vote.
func seenBy(self, n int, alive func(int) bool) (s bootstrap.State) {
	s.Self.ID, s.Disk.Cluster = fmt.Sprintf("%016x", self), "c"
	if self < 7 {
		s.Etcd.Proc = bootstrap.ProcRunning
	}
	for i := range n {
		p := bootstrap.Peer{ID: fmt.Sprintf("%016x", i), Alive: alive(i)}
		if i < 7 {
			p.Role, p.Cluster, p.ClientURL, p.PeerURL = "voter", "c", "https://a:2379", "https://a:2380"
		}
		if i != self {
			s.Peers = append(s.Peers, p)
		}
	}
	return s
}

func TestProbingIsBounded(t *testing.T) {
	for name, alive := range map[string]func(int) bool{
		"all on":           func(int) bool { return true },
		"every second off": func(i int) bool { return i < 7 || i%2 == 0 },
		"a third is on":    func(i int) bool { return i < 7 || i%3 == 0 },
	} {
		for _, n := range []int{2, 6, 9, 10, 200} {
			probes, handshakes := map[[2]string]bool{}, map[string]int{}
			for self := range n {
				if !alive(self) {
					continue
				}
				s := seenBy(self, n, alive)
				connectivity := control.Connectivity{Board: s.Self.ID, Paths: map[string]control.Path{s.Self.ID: {}},
					Quorum: new(false), NoAddress: true, NoEndpoint: true}
				for _, p := range neighbours(s) {
					probes[[2]string{s.Self.ID, p.ID}], connectivity.Paths[p.ID] = p.Alive, control.Path{Counted: true}
				}
				members := map[string]bool{}
				for port := range memberPorts(s) {
					members[port.Board], connectivity.Paths[port.Board] = true, control.Path{}
				}
				for member := range members {
					handshakes[member]++
				}
				// With its envelope, a probe's result has to pass an MTU of 1200.
				if text, _ := json.Marshal(connectivity); len(text) > 850 {
					t.Fatalf("%s, %d boards: a result of %d bytes", name, n, len(text))
				}
				if want := min(n-1, 2*span); len(neighbours(s)) < want || len(neighbours(s)) > 2*want {
					t.Fatalf("%s, %d boards: board %d probes %d", name, n, self, len(neighbours(s)))
				}
			}
			for pair, living := range probes {
				if living && !probes[[2]string{pair[1], pair[0]}] {
					t.Fatalf("%s, %d boards: %q is probed one way, which cannot show a direction", name, n, pair)
				}
			}
			for member, count := range handshakes {
				if count > 10+n/3 {
					t.Errorf("%s, %d boards: %d boards probe member %s", name, n, count, member)
				}
			}
		}
	}
}

func TestARepeatedQuestionStartsNoProbe(t *testing.T) {
	var r Runner
	var got []string
	for i, question := range []uint64{7, 7, 8} {
		var b Board
		b.State.Self.ID = fmt.Sprint(i)
		answers := make(chan control.Connectivity)
		r.Ask(question, b, func(s control.Connectivity) { answers <- s })
		got = append(got, (<-answers).Board)
	}
	if !slices.Equal(got, []string{"0", "0", "2"}) {
		t.Errorf("probes %q", got)
	}
}

func TestABusyBoardLearnsNothingFromSilence(t *testing.T) {
	for _, c := range []struct {
		busy, arrived bool
		want          control.Outcome
	}{{false, true, control.Passed}, {true, true, control.Passed}, {false, false, control.Dropped},
		{true, false, control.NotProbed}} {
		if got := echoed(discovery.Reach{Busy: c.busy}, c.arrived); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
