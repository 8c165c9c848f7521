package bootstrap

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestUnfinishedOperations(t *testing.T) {
	recovered := func(replaces bool) edit {
		return func(s *State) {
			s.Plan, s.Ledger.Operations[0].Cluster = plan(), "old"
			s.Plan.Former, s.Plan.Displaces = []string{"old"}, replaces
		}
	}
	for _, tt := range []struct {
		name, board, command string
		stage                OperationStage
		edit                 edit
		cause                string // "": no warning
	}{
		{"it runs here", "a", CommandRestore, OperationRuns, same, ""},
		{"it runs elsewhere", "b", CommandRestore, OperationRuns, same, ""},
		{"its board is lost", "b", CommandRestore, OperationRuns, off("b", time.Second), "order/board-gone"},
		{"its board was never seen", "z", CommandDelete, OperationRuns, same, "order/board-gone"},
		{"this board has just started", "z", CommandDelete, OperationRuns, func(s *State) { s.Here = s.Now }, ""},
		{"a restore has stopped", "b", CommandRestore, OperationResumable, same, "order/resume-restore"},
		{"a deletion has stopped", "a", CommandDelete, OperationResumable, same, "order/resume-deletion"},
		{"and its board is off", "b", CommandDelete, OperationResumable, off("b", time.Hour), "order/board-gone"},
		{"the plan is lost", "a", CommandRestore, OperationStopped, same, "order/compare-restore"},
		{"the note is lost", "a", CommandDelete, OperationStopped, same, "order/count-deletion"},
		{"any board can repeat it", "b", "access on", OperationRuns, off("b", time.Hour), "order/repeat"},
		{"its cluster was replaced", "b", CommandRestore, OperationStopped, recovered(true), ""},
		{"its cluster was recovered with its data", "b", CommandRestore, OperationStopped, recovered(false),
			"order/compare-restore"},
		{"a revocation outlasts the cluster", "b", "cert revoke app", OperationStopped, recovered(true), "order/repeat"},
		{"it was given after the replacement", "b", "access on", OperationStopped,
			func(s *State) { recovered(true)(s); s.Ledger.Operations[0].Cluster = clusterID(s.Plan) }, "order/repeat"},
		{"it is over", "b", CommandRestore, OperationOver, off("b", time.Hour), ""},
	} {
		s := changing(PhaseAlone)()
		s.Ledger.Operations = []Operation{{Board: tt.board, ID: "restore-x", Command: tt.command, Stage: tt.stage}}
		tt.edit(&s)
		got := unfinishedOperations(s)
		if tt.cause == "" && got != nil || tt.cause != "" && (len(got) != 1 || got[0].Remedy.Cause != tt.cause ||
			got[0].Board != tt.board || !strings.HasSuffix(got[0].Text(), "`agent salvage --dismiss restore-x`")) {
			t.Errorf("%s: %+v", tt.name, got)
		}
	}
}

// TestOperations_AnOldCopyRevivesNothing: a board that was off returns with any earlier ledger.
func TestOperations_AnOldCopyRevivesNothing(t *testing.T) {
	var l Ledger
	var copies []Ledger
	enter := func(o Operation, stage OperationStage) Operation {
		o.Stage = stage
		l = l.Merge(Ledger{Operations: []Operation{o}})
		copies = append(copies, l)
		return o
	}
	stays := enter(l.Begun(Operation{Board: "a", ID: "stays"}), OperationResumable)
	for _, id := range []string{"z", "y", "x"} {
		o := enter(enter(l.Begun(Operation{Board: "a", ID: id}), OperationRuns), OperationResumable)
		if resumed := enter(l.Begun(o), OperationRuns); !slices.Equal(l.OpenOperations(), []Operation{stays, resumed}) {
			t.Fatalf("resumed %s: %+v", id, l.OpenOperations())
		} else {
			enter(resumed, OperationOver)
		}
	}
	if len(l.Operations) != 2 || !slices.Equal(l.OpenOperations(), []Operation{stays}) {
		t.Fatalf("%+v", l.Operations)
	}
	for _, old := range copies {
		if !l.Merge(old).Equal(l) || !old.Merge(l).Equal(l) {
			t.Errorf("%+v changes the ledger", old.Operations)
		}
	}
}
