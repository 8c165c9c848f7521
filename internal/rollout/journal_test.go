package rollout

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

var (
	t0        = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	requested = Journal{}.WithEdition("a: 1")
	upgrade   = Change{ID: "package-2", Kind: Package, From: "1", To: "2", Etcd: 7}
)

// drift returns the journals of boards that made requests, failed and met at random. Few values make many ties.
func drift(r *rand.Rand) []Journal {
	boards := make([]Journal, 4)
	few := func() string { return fmt.Sprint(r.IntN(2)) }
	for range r.IntN(60) {
		switch j := &boards[r.IntN(len(boards))]; r.IntN(10) {
		case 0:
			*j = j.WithEdition(few())
		case 1:
			*j = j.WithVerdict(Done)
		case 2:
			*j = j.WithFailure(Failure{Change: j.Newest().Change(), Board: few()})
		case 3:
			*j = j.WithFailure(Failure{ID: few(), Kind: Package, From: few(), To: "2", Board: few()})
		case 4:
			*j = j.Resumed()
		case 5:
			*j = j.Merge(Journal{SignedRequests: []SignedRequest{{ID: few(), Kind: kinds()[1+r.IntN(2)], Serial: r.Int64N(3),
				Signature: few()}}})
		case 6:
			j.Confirmed = Confirmation{Etcd: 7 + r.IntN(2), Revision: r.Int64N(3)}
		default:
			*j = j.Merge(boards[r.IntN(len(boards))])
		}
	}
	return boards
}

func TestMergeIsCommutativeIdempotentAndConverges(t *testing.T) {
	for seed := range uint64(1000) {
		boards := drift(rand.New(rand.NewPCG(seed, 1)))
		a, b := boards[0], boards[1]
		before := fmt.Sprint(a, b)
		ab := a.Merge(b)
		switch {
		case !ab.Equal(b.Merge(a)):
			t.Fatalf("seed %d: not commutative:\n%+v\n%+v", seed, ab, b.Merge(a))
		case !a.Merge(a).Equal(a) || !ab.Merge(b).Equal(ab) || !ab.Merge(a).Equal(ab):
			t.Fatalf("seed %d: not idempotent:\n%+v\n%+v", seed, a, b)
		case fmt.Sprint(a, b) != before:
			t.Fatalf("seed %d: Merge changed its arguments", seed)
		}
		for i := range 3 * len(boards) {
			to := &boards[(i+1)%len(boards)]
			*to = to.Merge(boards[i%len(boards)])
		}
		if slices.ContainsFunc(boards, func(j Journal) bool { return !j.Equal(boards[0]) }) {
			t.Fatalf("seed %d: the boards still differ after three times round the ring: %+v", seed, boards)
		}
	}
}

func TestMergeIsBoundedInSize(t *testing.T) {
	long := strings.Repeat("ä", 20_000)
	var j Journal
	for round := range 3 {
		heard := Journal{Round: 1000}
		for i := range 100 {
			id := fmt.Sprint(round, "-", i)
			text := func(field int) string {
				if field == i%7 {
					return id + long
				}
				return id
			}
			heard.Editions = append(heard.Editions, Edition{text(0), int64(100*round + i), text(1), Done})
			heard.SignedRequests = append(heard.SignedRequests, SignedRequest{ID: id, Kind: Kind(id)})
			heard.Failures = append(heard.Failures, Failure{Change{ID: text(0), Kind: Kind(text(1)), From: text(2),
				To: text(3)},
				text(4), text(5), Finding{Cause(text(6)), text(6), text(6)}})
		}
		j = j.Merge(heard)
	}
	text, err := json.Marshal(j)
	if err != nil || len(text) > 50_000 || len(j.Editions) > keptEditions+1 || len(j.SignedRequests) > len(kinds()) ||
		len(j.Failures) > 2*keptFailures {
		t.Errorf("%d bytes, %d editions, %d signed requests, %d failures, %v", len(text), len(j.Editions),
			len(j.SignedRequests), len(j.Failures), err)
	}
	// A real failure still gets in, and its reason survives JSON.
	j = j.WithFailure(Failure{Change: upgrade, Board: "v1", Why: "x" + long})
	var read Journal
	text, _ = json.Marshal(j)
	if _, known := j.Failure(upgrade); !known || json.Unmarshal(text, &read) != nil || !read.Equal(j) {
		t.Error("a failure with a long reason is lost")
	}
}

func TestMergeIsBoundedInCounterSteps(t *testing.T) {
	for _, own := range []Journal{{}, requested} {
		for _, n := range []int64{math.MinInt64, -1, maxStep, 3 * maxStep, 1<<52 - 1, math.MaxInt64} {
			j := own
			for range 3 {
				before := j
				j = j.Merge(Journal{Round: n, Editions: []Edition{{ID: "x", Number: n}}})
				if j.Round < before.Round || j.Round > before.Round+maxStep || j.Newest().Number > j.Round {
					t.Fatalf("%d takes round %d to %d, with edition %d", n, before.Round, j.Round, j.Newest().Number)
				}
			}
			// The owner's next edition still wins, also on a new card.
			j = j.WithEdition("mended")
			var card Journal
			for range 5 {
				card = card.Merge(j)
			}
			if !card.Equal(j) || card.Desired().Text != "mended" {
				t.Errorf("after %d a new card has %+v, and the fleet %+v", n, card, j)
			}
		}
	}
}

func TestEditions(t *testing.T) {
	var j Journal
	for _, text := range []string{"1", "2", "3", "4"} {
		j = j.WithEdition(text).WithVerdict(Done)
	}
	open := j.WithEdition("5")
	back := open.WithFailure(Failure{Change: open.Newest().Change(), Board: "s1"})
	for _, tt := range []struct {
		name              string
		journal           Journal
		desired, previous string
		failures          int
	}{
		{"done", j, "4", "3", 0},
		{"open", open, "5", "4", 0},
		{"failed", back, "4", "3", 1},
		{"done wins over failed", open.WithVerdict(Done).Merge(back), "5", "4", 1},
		{"a resume does not reopen it", back.Resumed().Merge(back), "4", "3", 0},
		{"the next edition", back.WithEdition("6"), "6", "4", 0},
		{"which keeps a package's failure", back.WithFailure(Failure{Change: upgrade}).WithEdition("6"), "6", "4", 1},
	} {
		if j := tt.journal; j.Desired().Text != tt.desired || j.Previous().Text != tt.previous ||
			len(j.Failures) != tt.failures {
			t.Errorf("%s: %+v", tt.name, j)
		}
	}
	if open.Tag() == back.Tag() || back.Tag() == back.Resumed().Tag() || open.Tag() == open.WithVerdict(Done).Tag() {
		t.Error("journals that differ have one tag")
	}
}

// A standby can accept a revision just after it was cut off, while the others give the same number to another one.
func TestACompletedRevisionAlwaysWins(t *testing.T) {
	base := Journal{}.WithEdition("base").WithVerdict(Done)
	cancelled := func(j Journal) Journal { return j.WithFailure(Failure{Change: j.Newest().Change()}) }
	for _, texts := range [][2]string{{"a", "b"}, {"b", "a"}} { // either ID can be the higher one
		open, other := base.WithEdition(texts[0]), base.WithEdition(texts[1])
		fleet := open.WithVerdict(Done)
		for name, returning := range map[string]Journal{
			"another request":                  other,
			"another request, cancelled":       cancelled(other),
			"another request, in a late round": other.Resumed().Resumed(),
			"the same request":                 open,
			"a failure that never spread":      cancelled(open),
		} {
			merged := fleet.Merge(returning)
			if got := merged.Newest(); got.Text != texts[0] || got.State != Done || merged.Previous().Text != "base" ||
				got.OriginalID() != open.Newest().ID || !merged.Equal(returning.Merge(fleet)) {
				t.Errorf("%s: %+v", name, merged)
			}
			// 0.6.0 marks the winner so that it sorts last. No board upgrades until all agree on its ID.
			for _, e := range []Edition{fleet.Newest(), returning.Newest()} {
				if got := merged.Newest(); e.ID > got.ID || e.ID == got.ID && e.State > got.State {
					t.Errorf("%s: %+v sorts after the winner %+v", name, e, got)
				}
			}
			r := Record{Journal: merged, Applied: Overlay{Edition: fleet.Newest(), Base: "the file at that time"}}
			if o := r.OverlayOf(merged.Desired(), "the edited file"); o.Base != r.Applied.Base {
				t.Errorf("%s: the revision overrides later edits of the file", name)
			}
			if next := merged.WithEdition("next").Merge(returning).Merge(fleet); next.Desired().Text != "next" ||
				next.Previous().Text != texts[0] {
				t.Errorf("%s: after the next revision: %+v", name, next)
			}
		}
	}
}

// One side of a split accepts settings, which begins a round, while the other side records a failure. Either can be the
// board that returns.
func TestOnlyAResumeClearsAFailure(t *testing.T) {
	base := Journal{}.WithEdition("base").WithVerdict(Done).Resumed()
	signedReboot := Change{ID: SignedPrefix + "1", Kind: Reboot}
	crash := Reason{CauseCrash, "it crashed"}
	failed := base.WithBadPackage(upgrade, "v1", "first", crash).WithBadPackage(upgrade, "v2", "second", crash).
		WithFailure(Failure{Change: signedReboot})
	cancelled := func(j Journal) Journal { return j.WithFailure(Failure{Change: j.Newest().Change()}) }
	for name, c := range map[string]struct {
		other Journal
		stays bool
	}{
		"a revision":                     {base.WithEdition("a"), true},
		"a cancelled revision":           {cancelled(base.WithEdition("a")), true},
		"several revisions":              {base.WithEdition("a").WithVerdict(Done).WithEdition("b").WithEdition("c"), true},
		"restored settings":              {base.WithRestored("a", 40), true},
		"revisions from before a resume": {Journal{}.WithEdition("a").WithEdition("b").WithEdition("c"), true},
		"a resume":                       {failed.Resumed(), false},
		"a resume, then a revision":      {failed.Resumed().WithEdition("a"), false},
		"a revision, then a resume":      {failed.WithEdition("a").Resumed(), false},
	} {
		for _, j := range []Journal{failed.Merge(c.other), c.other.Merge(failed)} {
			_, blocked := j.Failure(upgrade)
			_, stopped := j.Failure(signedReboot)
			if blocked != c.stays || (j.Against(upgrade.To) == Conclusive) != c.stays || !stopped {
				t.Errorf("%s: %+v", name, j)
			}
			// A board with 0.6.0 keeps only the failures of the later round, and must still end up with this journal.
			if j.Round != c.other.Round || !j.Merge(failed).Equal(j) {
				t.Errorf("%s: the boards do not agree on %+v", name, j)
			}
		}
	}
	if j := cancelled(requested).Merge(requested.WithEdition("next")); len(j.Failures) > 0 {
		t.Errorf("the failure of a replaced revision stays: %+v", j)
	}
}

// A board without the owner's key has no signed requests, and must not revive one for the boards that have.
func TestResumeWithoutTheSignedRequestKeepsItStopped(t *testing.T) {
	signedRequest := SignedRequest{ID: SignedPrefix + "1", Kind: Package, Serial: 1, Version: "2"}
	keyless := Journal{}.WithFailure(Failure{Change: signedRequest.Change(), Board: "s1"})
	j := keyless.Merge(Journal{Round: keyless.Round, SignedRequests: []SignedRequest{signedRequest}}).Merge(keyless.Resumed())
	if _, stopped := j.Failure(signedRequest.Change()); !stopped {
		t.Errorf("the signed request is open again: %+v", j)
	}
}

// The snapshot behind a confirmation is old by the time that the owner tries again.
func TestResumeEndsAConfirmation(t *testing.T) {
	confirmed := Journal{Confirmed: Confirmation{Etcd: 8, Revision: 40}}
	if got := confirmed.Merge(confirmed.Resumed()).Confirmed; got != (Confirmation{}) {
		t.Errorf("still confirmed: %v", got)
	}
}
