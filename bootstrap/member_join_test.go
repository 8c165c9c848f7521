package bootstrap

import (
	"slices"
	"testing"

	"muster/internal/problem"
)

// A laptop adds its flags only to steps, so the remedy must not be part of the reason.
func TestUnreadyBoardAdvisesWithSteps(t *testing.T) {
	onStandby := seatedBoard()
	onStandby.Cluster, onStandby.Peers[0].Seat = list("a", "b", "c"), Seat{}
	for row, s := range map[Row]State{JoinSeated: seatedBoard(), JoinStandby: onStandby} {
		s.Unready = Unready{Why: "its quota is too small", Declines: true, Remedy: problem.AwaitsQuota.Remedy()}
		a := Decide(s)
		if a.Row != row || !slices.ContainsFunc(a.Hint.Steps, func(step problem.Step) bool {
			return step.Command == "agent join --profile FILE" && step.Board == s.Self.ID
		}) {
			t.Errorf("%s: %+v", row, a)
		}
	}
}
