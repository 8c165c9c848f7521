package bootstrap

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestUnfinishedOrders(t *testing.T) {
	recovered := func(replaces bool) edit {
		return func(s *State) {
			s.Plan, s.Ledger.Orders[0].Cluster = plan(), "old"
			s.Plan.Former, s.Plan.Displaces = []string{"old"}, replaces
		}
	}
	for _, tt := range []struct {
		name, board, command string
		stage                OrderStage
		edit                 edit
		cause                string // "": no warning
	}{
		{"it runs here", "a", CommandRestore, OrderRuns, same, ""},
		{"it runs elsewhere", "b", CommandRestore, OrderRuns, same, ""},
		{"its board is lost", "b", CommandRestore, OrderRuns, off("b", time.Second), "order/board-gone"},
		{"its board was never seen", "z", CommandDelete, OrderRuns, same, "order/board-gone"},
		{"this board has just started", "z", CommandDelete, OrderRuns, func(s *State) { s.Here = s.Now }, ""},
		{"a restore has stopped", "b", CommandRestore, OrderResumable, same, "order/resume-restore"},
		{"a deletion has stopped", "a", CommandDelete, OrderResumable, same, "order/resume-deletion"},
		{"and its board is off", "b", CommandDelete, OrderResumable, off("b", time.Hour), "order/board-gone"},
		{"the plan is lost", "a", CommandRestore, OrderStopped, same, "order/compare-restore"},
		{"the note is lost", "a", CommandDelete, OrderStopped, same, "order/count-deletion"},
		{"any board can repeat it", "b", "access on", OrderRuns, off("b", time.Hour), "order/repeat"},
		{"its cluster was replaced", "b", CommandRestore, OrderStopped, recovered(true), ""},
		{"its cluster was recovered with its data", "b", CommandRestore, OrderStopped, recovered(false),
			"order/compare-restore"},
		{"a revocation outlasts the cluster", "b", "cert revoke app", OrderStopped, recovered(true), "order/repeat"},
		{"it was given after the replacement", "b", "access on", OrderStopped,
			func(s *State) { recovered(true)(s); s.Ledger.Orders[0].Cluster = clusterID(s.Plan) }, "order/repeat"},
		{"it is over", "b", CommandRestore, OrderOver, off("b", time.Hour), ""},
	} {
		s := changing(PhaseAlone)()
		s.Ledger.Orders = []LongOrder{{Board: tt.board, ID: "restore-x", Command: tt.command, Stage: tt.stage}}
		tt.edit(&s)
		got := unfinishedOrders(s)
		if tt.cause == "" && got != nil || tt.cause != "" && (len(got) != 1 || got[0].Remedy.Cause != tt.cause ||
			got[0].Board != tt.board || !strings.HasSuffix(got[0].Text(), "`agent salvage --dismiss restore-x`")) {
			t.Errorf("%s: %+v", tt.name, got)
		}
	}
}

// TestLongOrders_AnOldCopyRevivesNothing: a board that was off returns with any earlier ledger.
func TestLongOrders_AnOldCopyRevivesNothing(t *testing.T) {
	var l Ledger
	var copies []Ledger
	enter := func(o LongOrder, stage OrderStage) LongOrder {
		o.Stage = stage
		l = l.Merge(Ledger{Orders: []LongOrder{o}})
		copies = append(copies, l)
		return o
	}
	stays := enter(l.Begun(LongOrder{Board: "a", ID: "stays"}), OrderResumable)
	for _, id := range []string{"z", "y", "x"} {
		o := enter(enter(l.Begun(LongOrder{Board: "a", ID: id}), OrderRuns), OrderResumable)
		if resumed := enter(l.Begun(o), OrderRuns); !slices.Equal(l.OpenOrders(), []LongOrder{stays, resumed}) {
			t.Fatalf("resumed %s: %+v", id, l.OpenOrders())
		} else {
			enter(resumed, OrderOver)
		}
	}
	if len(l.Orders) != 2 || !slices.Equal(l.OpenOrders(), []LongOrder{stays}) {
		t.Fatalf("%+v", l.Orders)
	}
	for _, old := range copies {
		if !l.Merge(old).Equal(l) || !old.Merge(l).Equal(l) {
			t.Errorf("%+v changes the ledger", old.Orders)
		}
	}
}
