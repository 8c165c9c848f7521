package databasewatch

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"muster/agent/postgresql/decision"
	"muster/internal/problem"
)

func fleetWithPeer(online bool) decision.Fleet {
	return decision.Fleet{Self: "a", Boards: []decision.Board{{ID: "a", Online: true}, {ID: "b", Online: online}}}
}

func TestAnOldReportDoesNotCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := New(Config{})
		mustHave := func(when string, online, want bool) {
			t.Helper()
			if got := w.withReports(fleetWithPeer(online)).Boards[1].Report; (got != nil) != want {
				t.Errorf("%s, the report is %+v", when, got)
			}
		}
		primary := Message{Report: decision.Report{State: decision.Primary}}
		w.Hear("b", primary)
		mustHave("at first", true, true)
		time.Sleep(reportLifetime)
		mustHave("after a rollback to a version that sends none", true, false)
		w.Hear("b", primary)
		mustHave("while the board is offline", false, true)
		mustHave("when it returns", true, false)
	})
}

func TestAForgottenBoardHoldsUpNoLoad(t *testing.T) {
	listed, known := fleetWithPeer(false), true
	w := New(Config{Look: func() (Surroundings, bool) { return Surroundings{Fleet: listed}, known }})
	judged := fleetWithPeer(false)
	judged.Informed = true
	judged.Boards[0].Report = &decision.Report{Empty: true}
	w.judged.Store(&judged)
	plan := func() decision.LoadStep {
		return decision.PlanLoad(w.judgedFleet(), decision.Keys{}, decision.Verdict{}, nil)
	}
	if step := plan(); step.Refusal.Remedy.Cause != problem.RowsOffline.Code {
		t.Errorf("while the offline board is listed, the plan is %+v", step)
	}
	listed.Boards = listed.Boards[:1]
	if step := plan(); !step.Creates {
		t.Errorf("just after the board was forgotten, the plan is %+v", step)
	}
	known = false
	if step := plan(); step.Refusal.Remedy.Cause != problem.RowsOffline.Code {
		t.Errorf("while the list of boards is unknown, the plan is %+v", step)
	}
}

func TestAReportIsSentWhenItIsMissed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var sent string
		w := New(Config{Tell: func(board string, m Message) { sent += fmt.Sprint(board, " asks: ", m.Ask) }})
		mustSend := func(when string, online bool, want string) {
			t.Helper()
			sent = ""
			if w.share(fleetWithPeer(online)); sent != want {
				t.Errorf("%s, it sends %q, want %q", when, sent, want)
			}
		}
		mustSend("without PostgreSQL", true, "")
		w.own = &decision.Report{State: decision.Streaming}
		mustSend("at first", true, "b asks: true")
		w.Hear("b", Message{})
		mustSend("without news", true, "")
		w.Hear("b", Message{Ask: true})
		mustSend("to an agent that has restarted", true, "b asks: false")
		time.Sleep(repeatEvery)
		mustSend("after a while", true, "b asks: false")
		mustSend("to an offline board", false, "")
		mustSend("when that returns", true, "b asks: false")
	})
}
