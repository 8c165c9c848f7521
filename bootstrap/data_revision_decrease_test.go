package bootstrap

import (
	"slices"
	"strings"
	"testing"

	"muster/internal/problem"
)

func TestOnlyAFallingRevisionOfOneClusterIsARewind(t *testing.T) {
	seen := RevisionRead{Revision: 100, Cluster: "c"}
	for later, want := range map[RevisionRead]Rewind{
		{99, "c"}:  {RevisionRead: seen, To: 99},
		{100, "c"}: {},
		{101, "c"}: {},
		{1, "d"}:   {},
	} {
		if got := seen.Then(later); got != want {
			t.Errorf("then %v: got %+v, want %+v", later, got, want)
		}
	}
	if got := (RevisionRead{}).Then(seen); got != (Rewind{}) {
		t.Errorf("the first reading is a rewind: %+v", got)
	}
}

func TestTheWarningOfForgottenWrites(t *testing.T) {
	found := func(l Ledger, r Rewind, warnings ...problem.Problem) Ledger {
		return Rewound(State{Ledger: l, Warnings: warnings}, r)
	}
	rewind := func(cluster string, from, to int64) Ledger {
		return found(Ledger{}, RevisionRead{from, cluster}.Then(RevisionRead{to, cluster}))
	}
	fork := Ledger{Lost: []LostWrites{{Board: "b", Archive: "0001-forked", Forked: true}}}
	inFlight := Ledger{Lost: []LostWrites{{Board: "b", Archive: "0001", Forked: true, Unsure: true}}}
	first := rewind("c", 100, 60)
	for name, c := range map[string]struct {
		news []Ledger
		want string
	}{
		"none": {nil, ""},
		"one":  {[]Ledger{first}, "revision 100, but it was later back at revision 60."},
		"several witnesses": {[]Ledger{first, rewind("c", 100, 70), rewind("c", 90, 50)},
			"100, but it was later back at revision 50."},
		"dismissed, found again": {[]Ledger{first, first.RewindsSettled(), rewind("c", 100, 70)}, ""},
		"dismissed, and a new one": {[]Ledger{first.RewindsSettled(), rewind("c", 80, 75)},
			"80, but it was later back at revision 75."},
		"of a former cluster":   {[]Ledger{rewind("old", 100, 60)}, ""},
		"a fork, found later":   {[]Ledger{first, found(first.Merge(fork), Rewind{})}, ""},
		"a fork, found earlier": {[]Ledger{found(fork, first.Rewinds[0]), first}, ""},
		"a corrupt member":      {[]Ledger{first, found(first, Rewind{}, problem.Problem{ID: "alarm/corrupt"})}, ""},
		"writes in flight":      {[]Ledger{found(inFlight, first.Rewinds[0])}, "back at revision 60."},
	} {
		var s State
		s.Disk = Disk{State: DiskMember, Cluster: "c"}
		var backward Ledger
		for i, l := range slices.Backward(c.news) {
			s.Ledger, backward = s.Ledger.Merge(c.news[len(c.news)-1-i]), backward.Merge(l)
		}
		if !s.Ledger.Equal(backward) {
			t.Errorf("%s: the order of merges matters: %+v, %+v", name, s.Ledger, backward)
		}
		got := revisionDecreaseWarning(s)
		if c.want == "" && len(got) > 0 || c.want != "" && (len(got) != 1 || !strings.Contains(got[0].Text(), c.want)) {
			t.Errorf("%s: got %+v, want %q", name, got, c.want)
		}
	}
}
