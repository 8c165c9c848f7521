package agent

import (
	"slices"
	"testing"
	"time"

	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// TestSameVoter: only a member at which nothing has happened lets the list rest.
func TestSameVoter(t *testing.T) {
	well := func() reading {
		return reading{localAt: time.Now(), local: etcd.Status{MemberID: "m1", Leader: "m2", Term: 3}}
	}
	for name, c := range map[string]struct {
		edit func(before, now *reading)
		same bool
	}{
		"nothing happened": {func(_, _ *reading) {}, true},
		"more keys":        {func(_, now *reading) { now.local.Revision = 9 }, true},
		"first answer":     {func(before, _ *reading) { *before = reading{} }, false},
		"no answer":        {func(_, now *reading) { *now = reading{} }, false},
		"no leader":        {func(_, now *reading) { now.local.Leader = "" }, false},
		"no leader still":  {func(before, now *reading) { before.local.Leader, now.local.Leader = "", "" }, false},
		"another leader":   {func(_, now *reading) { now.local.Leader = "m3" }, false},
		"a new term":       {func(_, now *reading) { now.local.Term = 4 }, false},
		"promoted":         {func(before, _ *reading) { before.local.Learner = true }, false},
		"a learner": {func(before, now *reading) { before.local.Learner, now.local.Learner = true, true },
			false},
		"another member": {func(before, _ *reading) { before.local.MemberID = "m9" }, false},
		"an alarm":       {func(_, now *reading) { now.local.Errors = []string{"alarm:NOSPACE"} }, false},
		"an alarm ended": {func(before, _ *reading) { before.local.Errors = []string{"alarm:NOSPACE"} }, false},
	} {
		before, now := well(), well()
		if c.edit(&before, &now); sameVoter(before, now) != c.same {
			t.Errorf("%s: %v", name, !c.same)
		}
	}
}

// TestWatchAsksFew: what changes among members that a board does not ask costs it nothing.
func TestWatchAsksFew(t *testing.T) {
	all := target{cluster: "c", endpoints: []string{"a", "b", "c", "d", "e"}}
	seen := map[string]bool{}
	for turn := range 30 {
		few := all.few("pi-1", turn)
		if len(few.endpoints) != watched || !few.within(all) {
			t.Fatalf("turn %d: %v", turn, few.endpoints)
		}
		for _, url := range few.endpoints {
			seen[url] = true
		}
	}
	if len(seen) != len(all.endpoints) {
		t.Errorf("in its turns it asks only %v", seen)
	}
	few := target{cluster: "c", local: "d", endpoints: []string{"d", "a"}}
	member := all
	member.local = "d"
	if got := member.few("pi-1", 0); got.endpoints[0] != "d" || len(got.endpoints) != watched {
		t.Errorf("a member asks %v, want itself first", got.endpoints)
	}
	for name, c := range map[string]struct {
		o    target
		want bool
	}{
		"the same":                    {few, true},
		"one more":                    {target{cluster: "c", local: "d", endpoints: []string{"a", "b", "d"}}, true},
		"one that is asked is gone":   {target{cluster: "c", local: "d", endpoints: []string{"d"}}, false},
		"of another cluster":          {target{cluster: "x", local: "d", endpoints: few.endpoints}, false},
		"something else is asked for": {target{cluster: "c", local: "d", endpoints: few.endpoints, keys: true}, false},
	} {
		if got := few.within(c.o); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

// TestAlarmsWakeTheLoop: they are on the badge, and an owner waits for a word of them.
func TestAlarmsWakeTheLoop(t *testing.T) {
	w := newWatch("")
	news := func(r reading) bool {
		w.publish(r)
		select {
		case <-w.changed:
			return true
		default:
			return false
		}
	}
	well := reading{localAt: time.Now(), local: etcd.Status{MemberID: "m1", Leader: "m1"}}
	alarmed := well
	alarmed.local.Alarms = bootstrap.AlarmSpace
	if !news(well) || news(well) || !news(alarmed) || news(alarmed) || !news(well) {
		t.Error("an alarm that is raised or ends is news, and nothing else is")
	}
}

func TestSameMembers(t *testing.T) {
	list := []etcd.Member{{Member: bootstrap.Member{ID: "1", Name: "a", Started: true},
		PeerURLs: []string{"u1"}, ClientURLs: []string{"c1"}}}
	for name, c := range map[string]struct {
		edit func(*etcd.Member)
		same bool
	}{
		"the same":           {func(*etcd.Member) {}, true},
		"a name":             {func(m *etcd.Member) { m.Name = "b" }, false},
		"learner":            {func(m *etcd.Member) { m.Learner = true }, false},
		"not started":        {func(m *etcd.Member) { m.Started = false }, false},
		"another peer URL":   {func(m *etcd.Member) { m.PeerURLs = []string{"u2"} }, false},
		"one more peer URL":  {func(m *etcd.Member) { m.PeerURLs = []string{"u1", "u2"} }, false},
		"another client URL": {func(m *etcd.Member) { m.ClientURLs = nil }, false},
	} {
		other := slices.Clone(list)
		c.edit(&other[0])
		if got := sameMembers(list, other); got != c.same {
			t.Errorf("%s: %v", name, got)
		}
	}
	if sameMembers(list, nil) {
		t.Error("a list is the same as none")
	}
}
