package bootstrap

import (
	"testing"

	"muster/bootstrap/founding"
)

// TestReplaced: a cluster that a board gives up is not taken from gossip again.
func TestReplaced(t *testing.T) {
	known, next := plan(), rivalPlan()
	recovered := *next
	recovered.Former = []string{"1", "2"}
	for name, c := range map[string]struct {
		by, known *founding.Plan
		recovery  bool
		want      string
	}{
		"data is set aside, and no plan is new":       {nil, known, false, ""},
		"the plan that was known":                     {next, known, false, clusterID(known)},
		"the same plan again":                         {known, known, false, ""},
		"none was known":                              {next, nil, false, ""},
		"a recovery from data whose plan nobody knew": {&recovered, nil, true, "2"},
		"a recovery by another board":                 {&recovered, known, false, clusterID(known)},
	} {
		if got := Replaced(c.by, c.known, c.recovery); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// TestRecord_Noted: a board that takes foreign data for its own would count the day it is moved away as a loss, and
// never found or join again; one that forgets its own member could start it with an empty log.
func TestRecord_Noted(t *testing.T) {
	for _, c := range []struct {
		name string
		had  Record
		disk Disk
		born bool
	}{
		{"its own log", Record{}, Disk{State: DiskMember, Signature: MatchSame}, true},
		{"its own log, damaged", Record{}, Disk{State: DiskDamaged, Signature: MatchSame}, true},
		{"damage before the first entry", Record{}, Disk{State: DiskDamaged, Unlogged: true, Signature: MatchSame},
			false},
		{"a directory without a log", Record{}, Disk{State: DiskUnborn, Signature: MatchSame}, false},
		{"a log of another board", Record{}, Disk{State: DiskMember, Signature: MatchOther}, false},
		{"a log that somebody put there", Record{}, Disk{State: DiskMember}, false},
		{"the same, damaged", Record{}, Disk{State: DiskDamaged}, false},
		{"an unsigned log after founding began", Record{Past: Past{Intent: Intent{Do: IntentFound}}},
			Disk{State: DiskMember}, true},
		{"an unsigned log after a join began", Record{Past: Past{Intent: Intent{Do: IntentJoin}}},
			Disk{State: DiskMember}, true},
		{"an unsigned log on a board that had one", Record{Past: Past{Born: true}}, Disk{State: DiskMember}, true},
		{"data that is being set aside", Record{Past: Past{Intent: Intent{Do: IntentSetAside}}},
			Disk{State: DiskMember, Signature: MatchSame}, false},
	} {
		got := c.had.Noted(State{}, c.disk)
		if got.Born != c.born {
			t.Errorf("%s: a member of this life was started: %v, want %v", c.name, got.Born, c.born)
		}
		begun := got.Intent.Do == IntentFound || got.Intent.Do == IntentJoin
		if got.Born && begun {
			t.Errorf("%s: the first start goes on: %v", c.name, got.Intent)
		}
	}
}
