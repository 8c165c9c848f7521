package bootstrap

import (
	"strings"
	"testing"
	"time"
)

// In each case the other boards are only out of reach, or hold less than this one.
func TestYieldIsNotTheFirstAdvice(t *testing.T) {
	for name, c := range map[string]struct {
		board  func() State
		change func(*State)
		milder string
	}{
		"the fleet's cluster does not answer": {desertedBoard, func(*State) {}, "power on that cluster's voters"},
		"the fleet's cluster is empty": {desertedBoard, func(s *State) { s.peer("b").Keys = KeysNone },
			"clients may need these keys"},
		"an interrupted founding of another life": {empty, func(s *State) {
			s.Plan, s.Self.Life, s.Here = plan(), "a2", t0.Add(-time.Hour)
			s.Disk.Intent = Intent{Do: IntentFound, Plan: s.Plan.Digest()}
		}, "power on the other voters"},
		"other data beside a pledge": {unwritten, func(s *State) {
			s.Disk.Intent = Intent{Do: IntentYield, Cluster: "77"}
		}, "check what the data directory contains"},
	} {
		s := c.board()
		c.change(&s)
		a := Decide(s)
		before, _, offered := strings.Cut(a.Hint.String(), "agent yield")
		if a.Do != Hold || !offered || !strings.Contains(before, c.milder) || a.Hint.Cause == "" {
			t.Errorf("%s: %s, %s: %s; hint: %s", name, a.Do, a.Row, a.Why, a.Hint.String())
		}
	}
}

func TestDeletingKeysIsNotTheFirstAdvice(t *testing.T) {
	for name, c := range map[string]struct {
		signs  SpaceSigns
		alarms Alarms
		byHand bool
	}{"low": {SignLow, 0, false}, "low, by hand": {SignLow, 0, true}, "full": {SignLow | SignFilled, AlarmSpace, false}} {
		s := voter()
		signed("b", c.signs)(&s)
		s.Etcd.Alarms, s.Want.SpaceByOrder = c.alarms, c.byHand
		remedy := spaceAlarm(s)[0].Remedy.String()
		if before, _, offered := strings.Cut(remedy, "agent delete"); !offered || !strings.Contains(before, "raise etcd.quota") {
			t.Errorf("%s: %s", name, remedy)
		}
	}
}
