package control

import (
	"slices"
	"testing"
	"time"
)

func TestSpan(t *testing.T) {
	for d, want := range map[time.Duration]string{0: "0s", 1600 * time.Millisecond: "2s", 61 * time.Second: "1m1s",
		time.Hour: "1h", 49 * time.Hour: "2d1h", 59*time.Minute + 59900*time.Millisecond: "1h"} {
		if got := Span(d); got != want {
			t.Errorf("%v: %s, want %s", d, got, want)
		}
	}
}

func TestStepWords(t *testing.T) {
	now := time.Unix(1000, 0)
	for want, at := range map[string]*time.Time{"it": nil, "in 6m40s: it": new(now.Add(400 * time.Second)),
		"any moment now: it": new(now.Add(-time.Second))} {
		if got := (Step{What: "it", At: at}).Words(now); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestLinesListVotersThatTheAgentHasNotMet(t *testing.T) {
	member := func(name, host string, board *string, healthy bool) Member {
		return Member{ID: name, Name: name, PeerURLs: []string{"https://" + host + ":2380"}, Started: true, Board: board,
			Healthy: &healthy}
	}
	s := Status{Boards: []BoardSeen{{ID: "a", Name: "pi-1", Standing: "well"}}, Margin: Margin{Down: []string{"pi-1", "pi-2"}},
		Members: []Member{member("pi-1", "10.0.0.1", new("a"), false), member("pi-2", "10.0.0.2", new("b"), false),
			member("pi-3", "[fd00::3]", nil, true), {ID: "learner", Learner: true, Started: true}}}
	mustList := func(want ...string) {
		t.Helper()
		var got []string
		for _, l := range s.Lines(time.Time{}) {
			got = append(got, l.Sign+" "+l.Name+" "+l.Address+" "+l.State)
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	mustList("x pi-2 10.0.0.2 not seen", "! pi-3 fd00::3 etcd works, agent not seen", "  pi-1 ? healthy")
	s.Members = nil // no quorum
	mustList("x pi-2 ? not seen", "  pi-1 ? healthy")
}

// After a swap of cards, gossip still shows this board's ID at the other address.
func TestOneLineIsThisBoard(t *testing.T) {
	s := Status{Board: Board{ID: "a", Address: new("10.0.0.2")},
		Boards: []BoardSeen{{ID: "a", Address: new("10.0.0.1")}, {ID: "a", Address: new("10.0.0.2")}}}
	for _, l := range s.Lines(time.Time{}) {
		if l.This != (l.Address == "10.0.0.2") {
			t.Errorf("%+v", l)
		}
	}
}
