package discovery

import (
	"net/netip"
	"slices"
	"testing"
	"time"
)

// withBacklog starts a board to which gossip shows so many others. None of them answers.
func withBacklog(t *testing.T, n int) *Gossip {
	g := start(t, config(t, 1))
	for i := range n {
		replay(t, g, Metadata{Board: boardID(2 + i)}, netip.AddrPortFrom(freshAddress(), testPort))
	}
	return g
}

func TestBacklogSlowsQuestionsJoinsAndBeacons(t *testing.T) {
	for backlog, want := range map[int]struct{ patience, notJoined, boards int }{
		7:  {1, 0, 1},
		8:  {2, 8, 1},
		70: {8, 70, 8},
	} {
		g := withBacklog(t, backlog)
		eventually(t, time.Minute, "each was asked", func() bool { return len(g.liveness.unasked()) == 0 })
		got := want
		got.patience, got.notJoined, got.boards = int(g.liveness.timeoutFactor()), len(g.joiner.met()), g.beacons.slowdown()
		if got != want {
			t.Errorf("with a backlog of %d: %+v, want %+v", backlog, got, want)
		}
	}
}

func TestQuestionStaysOpenLongerBehindABacklog(t *testing.T) {
	g := withBacklog(t, 2*maxAsking)
	where := netip.AddrPortFrom(freshAddress(), testPort)
	replay(t, g, Metadata{Board: boardID(99)}, where)
	g.liveness.asking <- struct{}{}
	begun := time.Now()
	g.liveness.ask(t.Context(), unproven{name: nodeName(boardID(99), where), at: where}, false)
	if open := time.Since(begun); open < 3*proofFirst {
		t.Errorf("an answer counted for %v only", open)
	}
}

// After a power cut DHCP may hand the address of one board to another.
func TestBoardAtTheAddressOfAnotherIsJoinedDespiteABacklog(t *testing.T) {
	g := withBacklog(t, maxAsking)
	where := netip.AddrPortFrom(freshAddress(), testPort)
	replay(t, g, Metadata{Board: boardID(98)}, where)
	g.view.proved(nodeName(boardID(98), where), Metadata{Board: boardID(99)})
	if met := g.joiner.met(); len(met) != maxAsking || slices.Contains(met, where) {
		t.Errorf("%v answers, and these are not joined: %v", where, met)
	}
}

func TestOnlyLargeFleetsPauseBetweenMetadataUpdates(t *testing.T) {
	for boards := 1; boards <= 200; boards++ {
		rest := metadataPause(boards)
		if small := boards < 10; rest <= 0 || small && rest > oneRound/10 || !small && rest < oneRound {
			t.Errorf("%d boards: %v", boards, rest)
		}
	}
}
