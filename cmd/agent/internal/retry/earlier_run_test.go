package retry

import (
	"testing"
	"time"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/remote"
)

func TestRuleForRepeatedCommands(t *testing.T) {
	recent := remote.Sent{At: time.Now()}
	for name, c := range map[string]struct {
		run  EarlierRun
		want Action
	}{
		"it never arrived":                  {EarlierRun{Outcome: NoEffect, Piped: true}, StartAgain},
		"it is still running, however old":  {EarlierRun{Outcome: Running}, FollowEarlier},
		"it ended while the command waited": {EarlierRun{Outcome: Done, awaited: true}, FollowEarlier},
		"a script's retry":                  {EarlierRun{Outcome: Done, Sent: recent}, FollowEarlier},
		"a retry of what stopped halfway":   {EarlierRun{Outcome: Resumable, Sent: recent}, FollowEarlier},
		"a script's next run":               {EarlierRun{Outcome: Done}, ReportEarlier},
		"another operation came between": {EarlierRun{Outcome: Done, Sent: recent, Superseded: true},
			ReportEarlier},
		"a pipe may carry other data":     {EarlierRun{Outcome: Running, Sent: recent, Piped: true}, ReportEarlier},
		"it cannot be resumed":            {EarlierRun{Outcome: Stopped, Sent: recent}, ReportEarlier},
		"unknown is not absent":           {EarlierRun{Sent: recent}, ReportEarlier},
		"a finished apply compares again": {EarlierRun{Outcome: Done, Sent: recent, Idempotent: true}, StartAgain},
		"a failed apply reports its failure": {EarlierRun{Outcome: RolledBack, Sent: recent, Idempotent: true},
			FollowEarlier},
		"an apply after other settings": {EarlierRun{Superseded: true, Idempotent: true}, StartAgain},
	} {
		if got := c.run.Action(); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}

func TestOutcomeOfASentRequest(t *testing.T) {
	type entry = bootstrap.Operation
	sent := remote.Sent{Board: control.Whereabouts{ID: "a"}, ID: "x", Number: 7}
	for name, c := range map[string]struct {
		asked string
		entry entry
		want  Outcome
	}{
		"it runs":                     {"b", entry{Board: "a", ID: "x"}, Running},
		"it has stopped":              {"a", entry{Board: "a", ID: "x", Stage: bootstrap.OperationResumable}, Resumable},
		"without its rest":            {"a", entry{Board: "a", ID: "x", Stage: bootstrap.OperationStopped}, Stopped},
		"it is done":                  {"b", entry{Board: "a", ID: "x", Stage: bootstrap.OperationOver, Done: true}, Done},
		"it is dismissed":             {"b", entry{Board: "a", ID: "x", Stage: bootstrap.OperationOver}, NoEffect},
		"it never arrived":            {"a", entry{Board: "a", ID: "y", Seq: 7}, NoEffect},
		"another board was busy":      {"a", entry{Board: "b", ID: "y", Seq: 9}, NoEffect},
		"its slot may be taken":       {"a", entry{Board: "a", ID: "y", Seq: 9}, Unknown},
		"another board has not heard": {"b", entry{}, Unknown},
	} {
		if got := outcomeOf(sent, control.Operations{Board: c.asked, Operations: []entry{c.entry}}); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}
