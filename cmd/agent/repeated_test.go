package main

import (
	"crypto/rand"
	"testing"
	"time"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/remote"
	"muster/internal/rollout"
	"muster/profiles"
)

func TestRuleForRepeatedCommands(t *testing.T) {
	recent := remote.Sent{At: time.Now()}
	for name, c := range map[string]struct {
		run  earlierRun
		want repetition
	}{
		"it never arrived":                   {earlierRun{outcome: outcomeNone, piped: true}, startAgain},
		"it is still running, however old":   {earlierRun{outcome: outcomeRunning}, followEarlier},
		"it ended while the command waited":  {earlierRun{outcome: outcomeDone, awaited: true}, followEarlier},
		"a script's retry":                   {earlierRun{outcome: outcomeDone, sent: recent}, followEarlier},
		"a retry of what stopped halfway":    {earlierRun{outcome: outcomeResumable, sent: recent}, followEarlier},
		"a script's next run":                {earlierRun{outcome: outcomeDone}, reportEarlier},
		"another operation came between":     {earlierRun{outcome: outcomeDone, sent: recent, superseded: true}, reportEarlier},
		"a pipe may carry other data":        {earlierRun{outcome: outcomeRunning, sent: recent, piped: true}, reportEarlier},
		"it cannot be resumed":               {earlierRun{outcome: outcomeStopped, sent: recent}, reportEarlier},
		"unknown is not absent":              {earlierRun{sent: recent}, reportEarlier},
		"a finished apply compares again":    {earlierRun{outcome: outcomeDone, sent: recent, idempotent: true}, startAgain},
		"a failed apply reports its failure": {earlierRun{outcome: outcomeRolledBack, sent: recent, idempotent: true}, followEarlier},
		"an apply after other settings":      {earlierRun{superseded: true, idempotent: true}, startAgain},
	} {
		if got := c.run.repetition(); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}

func TestOutcomeOfASentOrder(t *testing.T) {
	type entry = bootstrap.LongOrder
	sent := remote.Sent{Board: control.Whereabouts{ID: "a"}, ID: "x", Number: 7}
	for name, c := range map[string]struct {
		asked string
		entry entry
		want  outcome
	}{
		"it runs":                     {"b", entry{Board: "a", ID: "x"}, outcomeRunning},
		"it has stopped":              {"a", entry{Board: "a", ID: "x", Stage: bootstrap.OrderResumable}, outcomeResumable},
		"without its rest":            {"a", entry{Board: "a", ID: "x", Stage: bootstrap.OrderStopped}, outcomeStopped},
		"it is done":                  {"b", entry{Board: "a", ID: "x", Stage: bootstrap.OrderOver, Done: true}, outcomeDone},
		"it is dismissed":             {"b", entry{Board: "a", ID: "x", Stage: bootstrap.OrderOver}, outcomeNone},
		"it never arrived":            {"a", entry{Board: "a", ID: "y", Seq: 7}, outcomeNone},
		"another board was busy":      {"a", entry{Board: "b", ID: "y", Seq: 9}, outcomeNone},
		"its slot may be taken":       {"a", entry{Board: "a", ID: "y", Seq: 9}, outcomeUnknown},
		"another board has not heard": {"b", entry{}, outcomeUnknown},
	} {
		if got := outcomeOf(sent, control.LongOrders{Board: c.asked, Orders: []entry{c.entry}}); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}

func TestRepeatedResumePassesNoSecondBoard(t *testing.T) {
	secret, err := profiles.NewSecret(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	fleet, err := remote.Open(remote.Config{Profile: &profiles.Profile{Cluster: "lab", Secret: secret}, CacheDir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		name, holder string
		refused      bool
	}{
		{"the first order", "a", false},
		{"it never arrived", "a", false},
		{"it has arrived, and the next board has failed", "b", true},
		{"the owner was told", "b", false},
	} {
		err := beginResume(fleet, control.Rollout{State: rollout.Halted, Holder: &step.holder})
		if (err != nil) != step.refused {
			t.Errorf("%s: %v", step.name, err)
		}
	}
}

func TestSentEditionIsTheNewest(t *testing.T) {
	ours, other := map[string]string{"a": "1"}, map[string]string{"a": "2"}
	sent := remote.Sent{ID: valuesDigest(ours), Number: 3}
	for name, c := range map[string]struct {
		desired control.Edition
		newest  rollout.EditionState
		want    bool
	}{
		"it never arrived":          {control.Edition{Number: 2, Values: other}, rollout.EditionState{Number: 2}, false},
		"before the next pass":      {control.Edition{Number: 3, Values: ours}, rollout.EditionState{Number: 2}, true},
		"it has failed":             {control.Edition{Number: 2, Values: other}, rollout.EditionState{Number: 3, State: "failed"}, true},
		"another has its number":    {control.Edition{Number: 3, Values: other}, rollout.EditionState{Number: 3}, false},
		"a later one has failed":    {control.Edition{Number: 3, Values: ours}, rollout.EditionState{Number: 4, State: "failed"}, false},
		"a later one has its value": {control.Edition{Number: 5, Values: ours}, rollout.EditionState{Number: 5}, false},
	} {
		if isNewest(sent, control.Editions{Desired: c.desired}, control.Rollout{Newest: &c.newest}) != c.want {
			t.Errorf("%s: want %t", name, c.want)
		}
	}
}
