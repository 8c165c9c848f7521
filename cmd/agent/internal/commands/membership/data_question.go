package membership

import (
	"slices"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
	"muster/internal/wording"
)

// needless returns a refusal if the status shows that the agent would refuse to archive or claim the board's data, so
// that the user is not asked to confirm first. With --yes there is no question, and the agent decides.
func needless(s control.Status, action string, ifWorking problem.Remedy) error {
	if s.Board.Holding {
		return nil
	}
	switch bootstrap.Row(s.Board.State) {
	case bootstrap.Restart, bootstrap.FoundAgreed:
		if output.Placed(s) {
			return exit.Refuse("this board is a working member of the cluster, so there is no need to "+action+" its data",
				ifWorking)
		}
	case bootstrap.FoundWaiting, bootstrap.FoundNever, bootstrap.JoinStandby:
		return exit.Refuse("this board has no etcd data to "+action, problem.RequestChangedNothing.Remedy())
	}
	return nil
}

// dataQuestion introduces the effect of yield or claim with the board's state.
func dataQuestion(s control.Status, r wording.Reader, effect string) string {
	if row := bootstrap.Row(s.Board.State); row == bootstrap.NoAddress || row == bootstrap.DiskReadOnly {
		return effect + "\nWarning: that will not fix the board's current problem (" + s.Board.StateWords() + "). " +
			`You probably want to answer no, and run "agent explain" to see what will.`
	}
	text := output.ThisBoard(s, r) + " reports: " + output.Sentence(s.Board.Why) + "\n" + effect
	if !s.Board.Holding && slices.Contains(s.Board.WaitsFor, "cluster") {
		text += "\nIf you are unsure, answer no and run \"agent status\" in a minute."
	}
	return text
}
