package monitor

import (
	"context"
	"net"
	"slices"
	"testing"
	"time"

	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// The member list may be skipped only while the local status is unchanged.
func TestSameVoter(t *testing.T) {
	healthy := func() Reading {
		return Reading{LocalAt: time.Now(), Local: etcd.Status{MemberID: "m1", Leader: "m2", Term: 3}}
	}
	for name, c := range map[string]struct {
		edit func(before, now *Reading)
		same bool
	}{
		"nothing happened": {func(_, _ *Reading) {}, true},
		"more keys":        {func(_, now *Reading) { now.Local.Revision = 9 }, true},
		"first answer":     {func(before, _ *Reading) { *before = Reading{} }, false},
		"no answer":        {func(_, now *Reading) { *now = Reading{} }, false},
		"no leader":        {func(_, now *Reading) { now.Local.Leader = "" }, false},
		"no leader still":  {func(before, now *Reading) { before.Local.Leader, now.Local.Leader = "", "" }, false},
		"another leader":   {func(_, now *Reading) { now.Local.Leader = "m3" }, false},
		"a new term":       {func(_, now *Reading) { now.Local.Term = 4 }, false},
		"promoted":         {func(before, _ *Reading) { before.Local.Learner = true }, false},
		"a learner": {func(before, now *Reading) { before.Local.Learner, now.Local.Learner = true, true },
			false},
		"another member": {func(before, _ *Reading) { before.Local.MemberID = "m9" }, false},
		"an alarm":       {func(_, now *Reading) { now.Local.Errors = []string{"alarm:NOSPACE"} }, false},
		"an alarm ended": {func(before, _ *Reading) { before.Local.Errors = []string{"alarm:NOSPACE"} }, false},
	} {
		before, now := healthy(), healthy()
		if c.edit(&before, &now); sameVoter(before, now) != c.same {
			t.Errorf("%s: %v", name, !c.same)
		}
	}
}

// A change among members that a board is not connected to must not make it reconnect.
func TestSubsetLimitsConnections(t *testing.T) {
	all := Target{Cluster: "c", Endpoints: []string{"a", "b", "c", "d", "e"}}
	seen := map[string]bool{}
	for attempt := range 30 {
		subset := all.subset("pi-1", attempt)
		if len(subset.Endpoints) != maxConnections || !subset.within(all) {
			t.Fatalf("attempt %d: %v", attempt, subset.Endpoints)
		}
		for _, url := range subset.Endpoints {
			seen[url] = true
		}
	}
	if len(seen) != len(all.Endpoints) {
		t.Errorf("in all attempts it asks only %v", seen)
	}
	subset := Target{Cluster: "c", Local: "d", Endpoints: []string{"d", "a"}}
	member := all
	member.Local = "d"
	if got := member.subset("pi-1", 0); got.Endpoints[0] != "d" || len(got.Endpoints) != maxConnections {
		t.Errorf("a member asks %v, want itself first", got.Endpoints)
	}
	for name, c := range map[string]struct {
		o    Target
		want bool
	}{
		"the same":                  {subset, true},
		"one more":                  {Target{Cluster: "c", Local: "d", Endpoints: []string{"a", "b", "d"}}, true},
		"one that is asked is gone": {Target{Cluster: "c", Local: "d", Endpoints: []string{"d"}}, false},
		"of another cluster":        {Target{Cluster: "x", Local: "d", Endpoints: subset.Endpoints}, false},
		"something else is asked for": {Target{Cluster: "c", Local: "d", Endpoints: subset.Endpoints, Keys: true},
			false},
	} {
		if got := subset.within(c.o); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

// Alarms appear in the gossip metadata, so the owner should see a change at once.
func TestAlarmsWakeTheLoop(t *testing.T) {
	c := NewCluster("")
	wakes := func(r Reading) bool {
		c.publish(r)
		select {
		case <-c.Changed:
			return true
		default:
			return false
		}
	}
	healthy := Reading{LocalAt: time.Now(), Local: etcd.Status{MemberID: "m1", Leader: "m1"}}
	alarmed := healthy
	alarmed.Local.Alarms = bootstrap.AlarmSpace
	if !wakes(healthy) || wakes(healthy) || !wakes(alarmed) || wakes(alarmed) || !wakes(healthy) {
		t.Error("an alarm that is raised or ends is news, and nothing else is")
	}
}

func TestSameMembers(t *testing.T) {
	list := []etcd.Member{{ID: "1", Name: "a", Started: true,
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
		if got := SameMembers(list, other); got != c.same {
			t.Errorf("%s: %v", name, got)
		}
	}
	if SameMembers(list, nil) {
		t.Error("a list is the same as none")
	}
}

// A sole voter has no endpoint while its etcd restarts, and the monitor then sleeps with its old connection.
func TestReturningMemberIsPolledAtOnce(t *testing.T) {
	own := Target{Cluster: "c", Local: "https://a", Endpoints: []string{"https://a"}}
	more := own
	more.Endpoints = []string{"https://a", "https://b"}
	for name, tc := range map[string]struct {
		before, now Target
		polls       bool
	}{
		"the only member returns":      {Target{Cluster: "c"}, own, true},
		"an unconnected member comes":  {own, more, false},
		"an unconnected member leaves": {more, own, false},
	} {
		c := NewCluster("board")
		c.dialed, c.target = own, tc.before
		if c.SetTarget(tc.now); len(c.Refresh) > 0 != tc.polls {
			t.Errorf("%s: polls %t, want %t", name, !tc.polls, tc.polls)
		}
	}
}

// A poll is cancelled whenever a connected member goes down. That says nothing about the local member.
func TestCancelledPollKeepsTheLocalStatus(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	local := "http://" + silent.Addr().String()
	target := Target{Cluster: "c", Local: local, Endpoints: []string{local}}
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	for name, c := range map[string]struct {
		next   Target
		leader string
	}{
		"the local member stays":       {target, "m1"},
		"the local member has stopped": {Target{Cluster: "c"}, ""},
	} {
		m := NewCluster("board")
		defer m.disconnect()
		m.publish(Reading{LocalAt: time.Now(), Local: etcd.Status{Leader: "m1"}})
		m.SetTarget(c.next)
		r, _ := m.poll(cancelled, target, true)
		for _, r := range []Reading{r, m.Read()} {
			if r.Local.Leader != c.leader || r.LocalAt.IsZero() != (c.leader == "") {
				t.Errorf("%s: %+v, want the leader %q", name, r, c.leader)
			}
		}
	}
}
