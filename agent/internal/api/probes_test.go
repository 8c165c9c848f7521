package api

import (
	"slices"
	"testing"
	"time"

	"muster/agent/control"
	"muster/agent/internal/peer"
	"muster/bootstrap"
)

// A board that streams do not reach is asked again by datagram. Nobody waits
// for a board that has left.
func TestProbeAsksSilentBoardsAgain(t *testing.T) {
	s := NewServer(&peer.Router{})
	v := &View{Dir: t.TempDir()}
	v.State.Self.ID, v.State.Self.Name = "a", "a"
	for _, id := range []string{"left", "walled"} {
		v.State.Peers = append(v.State.Peers, bootstrap.Peer{ID: id, Name: id, Alive: true, Left: id == "left"})
	}
	s.Publish(v)
	amid(s, []string{"left", "walled"}, func(to string, datagram bool, answer func(string, PeerQuery)) {
		if to == "walled" && datagram {
			answer(to, PeerQuery{Connectivity: &control.Connectivity{}})
		}
	})
	began := time.Now()
	r, err := s.Probe(t.Context())
	if took := time.Since(began); err != nil || took >= probeTimeout {
		t.Fatalf("after %v: %v", took, err)
	}
	if len(r.Connectivity) != 2 || r.Connectivity[1].Board != "walled" || len(r.Listed) != 2 ||
		!slices.Equal(r.Silent, []string{"walled"}) {
		t.Errorf("connectivity %+v, listed %+v, silent %q", r.Connectivity, r.Listed, r.Silent)
	}
}

// The member of an ejected board works without an agent. The board is missed only while that member is down.
func TestEjectedVoterIsNotMissed(t *testing.T) {
	for left, want := range map[bool]int{true: 0, false: 1} {
		v := &View{Peers: []bootstrap.Peer{{ID: "b", Member: "m", Left: left}}}
		v.State.Now = time.Now()
		v.State.Cluster = bootstrap.Cluster{ID: "c", AsOf: v.State.Now,
			Members: []bootstrap.Member{{ID: "m", PeerURL: "https://10.0.0.2:2380"}}}
		if got := v.unseenBoards(nil); len(got) != want {
			t.Errorf("left %v: %+v", left, got)
		}
	}
}
