package bootstrap

import (
	"slices"
	"testing"
)

// in is an entry of an era.
func in(era, index uint64) LogPosition { return LogPosition{Term: era*eraTerms + 2, Index: index} }

// tree: era 5 follows entry 10 of era 0, era 7 follows entry 50 of era 5, and era 9 follows entry 300 of era 0. Era 12
// follows one that nobody knows.
func tree() Lineage {
	return Lineage{[]Branch{
		{Cluster: planID(), Era: 5, From: in(0, 10), Revision: 8},
		{Cluster: planID(), Era: 7, From: in(5, 50), Revision: 40},
		{Cluster: planID(), Era: 9, From: in(0, 300), Revision: 290},
		{Cluster: planID(), Era: 12, From: in(11, 400)},
	}}
}

func TestLineageFindsForks(t *testing.T) {
	for _, tt := range []struct {
		name          string
		a, b          LogPosition
		forked, known bool
		revision      int64
	}{
		{"one era is one history", in(0, 300), in(0, 10), false, true, 0},
		{"up to the branch", in(5, 20), in(0, 10), false, true, 8},
		{"one entry beyond the branch", in(5, 20), in(0, 11), true, true, 8},
		{"a longer log does not make up for it", in(5, 9000), in(0, 11), true, true, 8},
		{"two branches back", in(7, 60), in(0, 10), false, true, 8},
		{"two branches back, beyond the first", in(7, 60), in(0, 30), true, true, 8},
		{"beyond the second", in(7, 60), in(5, 51), true, true, 40},
		{"siblings", in(7, 60), in(9, 310), true, true, 8},
		{"an unknown ancestor proves nothing", in(12, 500), in(0, 10), false, false, 0},
		{"nor does an unknown position", in(5, 20), LogPosition{}, false, false, 8},
	} {
		for _, pair := range [][2]LogPosition{{tt.a, tt.b}, {tt.b, tt.a}} {
			forked, known := tree().forked(pair[0], pair[1])
			revision := tree().forkRevision(pair[0], pair[1])
			if forked != tt.forked || known != tt.known || revision != tt.revision {
				t.Errorf("%s, %v: forked %v, known %v, revision %d", tt.name, pair, forked, known, revision)
			}
		}
	}
}

// TestOnlyCommittedBranchesAreShared: a leader that fails before it commits leaves a branch that is not the cluster's.
func TestOnlyCommittedBranchesAreShared(t *testing.T) {
	h := History{Last: in(7, 51), Commit: in(5, 50), Branches: tree().Branches[:2]}
	if got := h.Ledger().Branches; !slices.Equal(got, h.Branches[:1]) {
		t.Errorf("shared: %v", got)
	}
	if got := h.Applied(in(7, 51)).Ledger().Branches; !slices.Equal(got, h.Branches) {
		t.Errorf("shared once it is applied: %v", got)
	}
}

func TestOldestBranchesAreDropped(t *testing.T) {
	all := []Branch{{Cluster: "a", Revision: 7}, {Cluster: "b", Era: 1}}
	for era := range uint64(branchesKept + 1) {
		all = append(all, Branch{Cluster: "a", Era: era + 1})
	}
	kept := mergeBranches(all)
	if len(kept) != len(all)-1 || slices.Contains(kept, Branch{Cluster: "a", Era: 1}) {
		t.Errorf("kept %v", kept)
	}
}
