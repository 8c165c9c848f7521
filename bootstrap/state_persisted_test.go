package bootstrap

import (
	"reflect"
	"testing"

	"muster/bootstrap/founding"
)

// TestReplaced: a cluster that a board gives up is not taken from gossip again.
func TestReplaced(t *testing.T) {
	known, next := plan(), otherClusterPlan()
	recovered := *next
	recovered.Former = []string{"1", "2"}
	for name, c := range map[string]struct {
		by, known *founding.Plan
		recovery  bool
		want      string
	}{
		"data is archived, and no plan is new":        {nil, known, false, ""},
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
		{"an unsigned log after founding began", Record{Intent: Intent{Do: IntentFound}},
			Disk{State: DiskMember}, true},
		{"an unsigned log after a join began", Record{Intent: Intent{Do: IntentJoin}},
			Disk{State: DiskMember}, true},
		{"an unsigned log on a board that had one", Record{Born: true}, Disk{State: DiskMember}, true},
		{"data that is being archived", Record{Intent: Intent{Do: IntentArchive}},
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

func TestBegins(t *testing.T) {
	for name, c := range map[string]struct {
		action Action
		want   Intent
	}{
		"a founder starts":         {Action{Do: Start, Plan: plan()}, Intent{Do: IntentFound, Plan: plan().Digest()}},
		"a learner starts":         {Action{Do: Start, Target: "99"}, Intent{Do: IntentJoin, Member: "99"}},
		"a member restarts":        {Action{Do: Start}, Intent{}},
		"data gives way to a plan": {Action{Do: ArchiveData, Plan: plan()}, Intent{Do: IntentArchive}},
		"a member is removed":      {Action{Do: Remove, Target: "99"}, Intent{}},
	} {
		if got := Begins(c.action); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

func TestRecord_NextLifeKeepsOnlyWhatWasGivenUp(t *testing.T) {
	old := Record{Life: "a1", Seq: 4, RaftTiming: 200, Yielded: []string{"c0"},
		Born: true, Doubted: true, Readdressed: true, Intent: Intent{Do: IntentArchive}}
	for name, c := range map[string]struct {
		got     Record
		past    Past
		yielded []string
	}{
		"empty":  {old.AfterArchiving(Outcome{Life: "a2"}), Past{}, []string{"c0"}},
		"leaves": {old.AfterArchiving(Outcome{Life: "a2", Leaves: true}), Past{Intent: Intent{Do: IntentLeft}}, old.Yielded},
		"remade": {old.AfterArchiving(Outcome{Life: "a2", Gone: "c1", Remade: true}), Past{Born: true},
			[]string{"c0", "c1"}},
		"adopted": {old.Adopts("a2"), Past{Born: true}, []string{"c0"}},
	} {
		if want := (Record{Life: "a2", Seq: 5, Past: c.past, Yielded: c.yielded}); !reflect.DeepEqual(c.got, want) {
			t.Errorf("%s: %+v, want %+v", name, c.got, want)
		}
	}
}
