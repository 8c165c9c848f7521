package etcd

import (
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bootstrap"
)

// withValue starts three members that have all applied the value that spoil changes.
func withValue(t *testing.T) ([]Config, []*Child) {
	t.Helper()
	cs := members(t, 3, TLSFiles{})
	children, _ := spawnAll(t, cs)
	put(t, dial(t, cs[0]), "key", "a value that is right")
	for _, c := range cs {
		if _, err := dial(t, c).c.Get(t.Context(), "key"); err != nil {
			t.Fatal(err)
		}
	}
	return cs, children
}

func stopAll(t *testing.T, children ...*Child) {
	t.Helper()
	for _, ch := range children {
		if err := ch.Stop(soon(t)); err != nil {
			t.Fatal(err)
		}
	}
}

// TestDiverged: a value that changed on the disk is found by the comparison after the start.
func TestDiverged(t *testing.T) {
	cs, children := withValue(t)
	stopAll(t, children[2])
	spoil(t, cs[2])
	if e := ended(t, spawn(t, restarted(cs[2]))); e.Kind != ExitDiverged || e.Fault() != bootstrap.FaultDiverged ||
		!strings.Contains(e.LastWords, "inconsistency") {
		t.Errorf("ended as %v", e)
	}
}

// TestDivergedWithoutMajority: of two members that differ, neither may be taken for the odd one. They raise the alarm,
// and the third decides when it returns.
func TestDivergedWithoutMajority(t *testing.T) {
	cs, children := withValue(t)
	stopAll(t, children...)
	spoil(t, cs[2])
	good, rotten := spawn(t, restarted(cs[0])), spawn(t, restarted(cs[2]))
	for _, ch := range []*Child{good, rotten} {
		next(t, ch, EventStarted)
		next(t, ch, EventReady)
	}
	c := dial(t, cs[0])
	for limit := time.Now().Add(time.Minute); ; time.Sleep(pollEvery) {
		s, err := c.Status(t.Context(), cs[0].ClientURL)
		if err == nil && s.Alarms == bootstrap.AlarmCorrupt && s.AlarmOf == "" {
			break
		}
		if time.Now().After(limit) {
			t.Fatalf("no alarm for member 0: %+v, %v", s, err)
		}
	}
	list, err := c.Members(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var asked []bootstrap.Member
	for _, m := range list.Members {
		asked = append(asked, m.Member)
	}
	tally := func() bootstrap.Tally {
		read, err := Compare(t.Context(), list.ClusterID, asked, TLSFiles{})
		if err != nil {
			t.Fatal(err)
		}
		return bootstrap.CountHashes(read.Present, asked)
	}
	if got := tally(); !got.Differ || got.Agree != nil {
		t.Errorf("two of three: %+v", got)
	}
	spawnAll(t, []Config{restarted(cs[1])})
	odd := asked[slices.IndexFunc(asked, func(m bootstrap.Member) bool { return m.PeerURL == cs[2].PeerURL })].ID
	if got := tally(); len(got.Agree) != 2 || slices.Contains(got.Agree, odd) {
		t.Errorf("all three: %+v, want all but %s to agree", got, odd)
	}
}
