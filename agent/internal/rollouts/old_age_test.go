package rollouts

import (
	"encoding/json"
	"fmt"
	"testing"

	"muster/agent/statedir"
	"muster/internal/rollout"
)

// agedBoard is a board whose agent restarts after every change of its journal.
type agedBoard struct {
	t   *testing.T
	dir *statedir.Dir
}

func newAgedBoard(t *testing.T) agedBoard {
	dir, err := statedir.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { dir.Close() })
	return agedBoard{t, dir}
}

// restartWith stores a journal, and returns what the next agent reads.
func (b agedBoard) restartWith(j rollout.Journal) rollout.Journal {
	b.t.Helper()
	if s := start(b.dir); !s.keepJournal(j) {
		b.t.Fatal(s.unsaved)
	}
	read := start(b.dir).facts.Record.Journal
	if text, err := json.Marshal(read); err != nil || len(text) > 16<<10 || !read.Equal(j) {
		b.t.Fatalf("the journal has %d bytes, %v: %+v", len(text), err, read)
	}
	return read
}

// The journal keeps three completed revisions. Boards return with what they had accepted at any earlier time.
func TestOldAgeOfSettings(t *testing.T) {
	b := newAgedBoard(t)
	var j rollout.Journal
	var away []rollout.Journal
	previous := ""
	for i := range 40 {
		away = append(away, j.WithEdition(fmt.Sprint("stale: ", i)))
		text := fmt.Sprint("good: ", i)
		j = j.WithEdition(text).WithVerdict(rollout.Done)
		if i%3 == 2 {
			j = j.WithEdition("bad")
			j = j.WithFailure(rollout.Failure{Change: j.Newest().Change(), Board: "b1", Why: "it crashed"})
		}
		for _, returning := range away {
			j = j.Merge(returning)
		}
		if j = b.restartWith(j); j.Desired().Text != text || j.Previous().Text != previous ||
			!away[0].Merge(j).Equal(j) {
			t.Fatalf("after %q: %+v", text, j)
		}
		previous = text
	}
}

// The journal begins to forget failures at 16. Nobody runs `agent rollout resume`, which would clear them.
func TestOldAgeOfUpgradesAndReboots(t *testing.T) {
	b := newAgedBoard(t)
	timer := rollout.Change{ID: rollout.LocalReboot, Kind: rollout.Reboot}
	j := rollout.Journal{}.WithFailure(rollout.Failure{Change: timer})
	sign := func(kind rollout.Kind, serial int, version string) rollout.Change {
		o := rollout.SignedRequest{ID: fmt.Sprint(rollout.SignedPrefix, kind, serial), Kind: kind, Serial: int64(serial),
			Version: version}
		j = j.Merge(rollout.Journal{SignedRequests: []rollout.SignedRequest{o}})
		return o.Change()
	}
	crash := rollout.Reason{Cause: rollout.CauseCrash, Why: "it crashed"}
	for i := 1; i <= 160; i++ {
		before, version := j, fmt.Sprint("1.", i)
		upgrade := rollout.Change{ID: "package-" + version, Kind: rollout.Package, To: version}
		if i%5 != 0 {
			upgrade = sign(rollout.Package, i, version)
		}
		upgrade.From = "1.0"
		if _, blocked := j.Failure(upgrade); blocked {
			t.Fatalf("%s is blocked before its first try", upgrade)
		}
		j = j.WithBadPackage(upgrade, "b1", "first", crash)
		// In a large fleet, many boards can report the same fault before they hear of each other.
		first := j
		for board := range 1 + i%7/6*40 {
			j = j.Merge(first.WithBadPackage(upgrade, fmt.Sprint("s", board), fmt.Sprint(board), crash))
		}
		j = j.WithFailure(rollout.Failure{Change: rollout.WayBack(version)})
		reboot := sign(rollout.Reboot, i, "")
		j = b.restartWith(j.WithFailure(rollout.Failure{Change: reboot}).Merge(before))

		for _, c := range []rollout.Change{upgrade, j.SignedRequest(rollout.Package).Change(), reboot, timer} {
			if _, blocked := j.Failure(c); !blocked {
				t.Fatalf("upgrade %d: %s (%s) would be tried again: %+v", i, c, c.ID, j.Failures)
			}
		}
		if j.Against(version) != rollout.Conclusive || !j.Keeps(version) {
			t.Fatalf("the evidence against %s, or the cancellation of its rollback, is lost: %+v", version, j.Failures)
		}
	}
}
