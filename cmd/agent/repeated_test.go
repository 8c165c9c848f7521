package main

import (
	"crypto/rand"
	"testing"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/remote"
	"muster/internal/problem"
	"muster/profiles"
)

func TestFateOfASentOrder(t *testing.T) {
	type entry = bootstrap.LongOrder
	sent := remote.Sent{Board: control.Whereabouts{ID: "a"}, ID: "x", Number: 7}
	for name, c := range map[string]struct {
		asked string
		entry entry
		want  fate
	}{
		"it runs":                     {"b", entry{Board: "a", ID: "x"}, fateRuns},
		"it has stopped":              {"a", entry{Board: "a", ID: "x", Stage: bootstrap.OrderResumable}, fateResumable},
		"without its rest":            {"a", entry{Board: "a", ID: "x", Stage: bootstrap.OrderStopped}, fateStopped},
		"it is done":                  {"b", entry{Board: "a", ID: "x", Stage: bootstrap.OrderOver, Done: true}, fateDone},
		"it is dismissed":             {"b", entry{Board: "a", ID: "x", Stage: bootstrap.OrderOver}, fateVoid},
		"it never arrived":            {"a", entry{Board: "a", ID: "y", Seq: 7}, fateVoid},
		"another board was busy":      {"a", entry{Board: "b", ID: "y", Seq: 9}, fateVoid},
		"its slot may be taken":       {"a", entry{Board: "a", ID: "y", Seq: 9}, fateUnknown},
		"another board has not heard": {"b", entry{}, fateUnknown},
	} {
		if got := fateOf(sent, control.LongOrders{Board: c.asked, Orders: []entry{c.entry}}); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}

func TestAnInterruptedCommandIsReportedOnce(t *testing.T) {
	secret, err := profiles.NewSecret(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	fleet, err := remote.Open(remote.Config{Profile: &profiles.Profile{Cluster: "lab", Secret: secret}, CacheDir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	refusal := problem.ExpulsionOpen.Refuses("no").Err()
	for _, command := range []unrepeatable{profileBackOnce, rolloutResumeOnce, recoverOnce} {
		for name, c := range map[string]struct {
			answer   error
			reported bool
		}{
			"it was accepted":            {nil, true},
			"the answer was lost":        {remote.ErrLost, true},
			"it was refused":             {refusal, false},
			"it was refused with a hint": {refusedRollout(refusal), false},
			"it was not sent":            {&remote.StandInError{}, false},
		} {
			_ = command.send(fleet, func() error { return c.answer })
			if err := command.check(fleet); (err != nil) != c.reported || err != nil && exit.Of(err).Code != command.code {
				t.Errorf("%s, %s: %v", command.name, name, err)
			}
			if err := command.check(fleet); err != nil {
				t.Errorf("%s, %s: the next run fails too: %v", command.name, name, err)
			}
		}
	}
}
