package api

import (
	"strings"
	"testing"

	"muster/agent/control"
	"muster/agent/internal/peer"
	"muster/bootstrap"
	"muster/internal/problem"
)

func TestAMistypedBoardGetsASuggestion(t *testing.T) {
	s, v := NewServer(&peer.Router{}), &View{}
	v.State.Self.ID, v.State.Self.Name = "a", "pi-1"
	v.State.Peers = []bootstrap.Peer{{ID: "b", Name: "pi-4"}}
	v.Peers = append(v.State.Peers, bootstrap.Peer{ID: "c", Name: "attic", Left: true})
	s.Publish(v)
	_, _, forget := v.toForget("pi4")
	_, expel := s.Expel(t.Context(), control.Expulsion{Boards: []string{"pi4"}})
	for verb, refusal := range map[string]string{"forget": forget.Text(), "expel": problem.Refused(expel).Text(),
		"recover --from": v.mistypedBoards(control.Recovery{From: "pi4"}),
		"recover --gone": v.mistypedBoards(control.Recovery{Gone: []string{"pi-1", "pi4"}})} {
		if strings.Count(refusal, "did you mean") != 1 || !strings.Contains(refusal, `(did you mean "pi-4"?)`) {
			t.Errorf("%s: %q", verb, refusal)
		}
	}
	if _, _, refusal := v.toForget("pi-9"); !strings.Contains(refusal.Fault, "offline or have left: attic, pi-4") {
		t.Errorf("a name that is close to several: %+v", refusal)
	}
	if _, _, refusal := v.toForget("atic"); !strings.Contains(refusal.Fault, `(did you mean "attic"?)`) {
		t.Errorf("a board that left before this agent started: %+v", refusal)
	}
}
