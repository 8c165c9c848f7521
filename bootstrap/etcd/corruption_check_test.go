package etcd

import (
	"bytes"
	"os"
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

// TestFlippedBitInTheStructure: etcd panics at each start, in words that must be recognised as damage.
func TestFlippedBitInTheStructure(t *testing.T) {
	pageSize := os.Getpagesize()
	for name, where := range map[string]func(page []byte) int{
		// The first element follows the page's header of 16 bytes, and ends with the size of its value.
		"the size of a value": func([]byte) int { return 31 },
		"a revision":          func(page []byte) int { return bytes.Index(page, []byte("\x02_")) + 1 },
	} {
		t.Run(name, func(t *testing.T) {
			cs := members(t, 1, TLSFiles{})
			children, _ := spawnAll(t, cs)
			put(t, dial(t, cs[0]), "key", "marker"+strings.Repeat(".", pageSize/2))
			stopAll(t, children...)
			path := DatabasePath(cs[0].Dir)
			data, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			for page := 0; page+pageSize <= len(data); page += pageSize {
				if bytes.Contains(data[page:page+pageSize], []byte("marker")) {
					at := page + where(data[page:])
					overwrite(t, path, int64(at), []byte{data[at] ^ 0x80})
				}
			}
			if e := ended(t, spawn(t, restarted(cs[0]))); e.Kind != ExitPanic || e.Fault() != bootstrap.FaultDamaged {
				t.Errorf("ended as %v, cause %v", e, e.Fault())
			}
		})
	}
}

// A server that has started runs its clients' requests, and may have a bug.
func TestRuntimeErrorWhileServingIsNoDamage(t *testing.T) {
	e := Exit{Kind: ExitPanic, LastWords: "panic: runtime error: slice bounds out of range [:9] with length 3"}
	if e.Fault() != bootstrap.FaultNone {
		t.Errorf("%v has the cause %v", e, e.Fault())
	}
}
