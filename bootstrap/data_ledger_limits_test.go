package bootstrap

import (
	"fmt"
	"slices"
	"testing"

	"muster/bootstrap/founding"
)

// afterRecoveries returns the untrimmed ledger and the plan after n recoveries. Each cluster has forked once, and has
// left a settled report, a snapshot and a rewind on a board of its own. The first was restored from another fleet.
func afterRecoveries(n int) (Ledger, *founding.Plan) {
	var l Ledger
	p := &founding.Plan{}
	for i := range n + 1 {
		id := clusterID(p)
		if i < n {
			id = scatteredID(i)
			p.Former = append(p.Former, id)
		}
		end := LogPosition{SkipTerm(0, 1) + 1, 900}
		l.Branches = append(l.Branches, Branch{Cluster: id, From: end, Revision: 800},
			Branch{Cluster: id, Era: 1, From: LogPosition{3, 100}, Revision: 50})
		l.Lost = append(l.Lost, LostWrites{Board: id, Name: "raspberrypi", Archive: "0001-stale-data-" + id,
			Settled: true, Seq: i + 1})
		stored := StoredSnapshot{Board: id, Name: "raspberrypi", Seq: 1, Snapshot: "20270101T000000Z", Cluster: id}
		l.Snapshots, l.Rescues = append(l.Snapshots, stored), append(l.Rescues, stored)
		l.Rewinds = append(l.Rewinds, Rewind{RevisionRead: RevisionRead{9, id}, To: 1})
	}
	l.Branches[0].Source = RevisionRead{7, "foreign"}
	return l.Merge(Ledger{}), p
}

func TestOldAgeOfTheLedgerAfterThousandsOfRecoveries(t *testing.T) {
	for _, n := range []int{600, 3000} {
		whole, plan := afterRecoveries(n)
		scope := LedgerScope{Plan: plan, Board: "new"}
		l, size := reloaded(t, scope.Trim(whole))
		if size > 200<<10 {
			t.Errorf("%d bytes after %d recoveries", size, n)
		}
		if !scope.Trim(l.Merge(whole)).Equal(l) {
			t.Error("a board that trims nothing makes this one write its ledger again")
		}
		present := clusterID(plan)
		if len(lineageOf(present, l.Branches).Branches) != 2 || len(l.Snapshots) != 1 || len(l.Rescues) != 1 ||
			len(l.Rewinds) != 1 || l.Snapshots[0].Cluster != present || l.Rewinds[0].Cluster != present {
			t.Errorf("of the present cluster remain %v, %v and %v", l.Snapshots, l.Rescues, l.Rewinds)
		}
		if !slices.ContainsFunc(l.Branches, func(b Branch) bool { return b.Source.Cluster == "foreign" }) {
			t.Error("the fleet no longer recognizes the snapshots that it was restored from")
		}
	}
}

// Forked data is judged as before, or compared as a whole. It is never compared only from the end of its cluster.
func TestATrimmedLedgerHidesNoLostWrites(t *testing.T) {
	whole, plan := afterRecoveries(600)
	own := plan.Former[3]
	l := LedgerScope{Plan: plan, Archive: map[string]string{"0001": own}}.Trim(whole)
	exact := 0
	for _, cluster := range plan.Former {
		c := Copy{Cluster: cluster, Commit: LogPosition{3, 200}, Cause: StaleData}
		want, _ := suspectOfFormer(plan, whole.Branches, c)
		got, suspect := suspectOfFormer(plan, l.Branches, c)
		if !suspect || !want.Forked || got != want && (got.Since != 0 || cluster == own) {
			t.Fatalf("cluster %s: %+v, %v, and untrimmed %+v", cluster, got, suspect, want)
		}
		if got == want {
			exact++
		}
	}
	if exact != formerBranchesKept/2+1 {
		t.Errorf("%d clusters are judged as before", exact)
	}
}

func TestATrimmedLedgerKeepsWhatTheOperatorHasDecided(t *testing.T) {
	whole, plan := afterRecoveries(2 * settledKept)
	first := plan.Former[0]
	own, _ := whole.Report(first, "0001-stale-data-"+first)
	holder := LedgerScope{Plan: plan, Board: first, Archive: map[string]string{own.Archive: first}}
	if w, _ := holder.Trim(whole).Report(first, own.Archive); !w.Settled {
		t.Error("a board would report its dismissed entry again")
	}
	if !slices.ContainsFunc(holder.Trim(whole).Snapshots, func(k StoredSnapshot) bool { return k.Board == first }) {
		t.Error("a board cannot outrank its former entry")
	}

	other := LedgerScope{Plan: plan, Board: "other"}
	var open Ledger
	for i := range 2 * settledKept {
		open.Lost = append(open.Lost, LostWrites{Board: "dead", Archive: fmt.Sprint(i), Seq: 1})
	}
	l := other.Trim(whole.Merge(open))
	if len(l.Open()) != len(open.Lost) {
		t.Fatalf("%d reports are open", len(l.Open()))
	}
	dismissed := open.Lost[0]
	dismissed.Settled = true
	l = other.Trim(l.Merge(Ledger{Lost: []LostWrites{l.Newest(dismissed)}}))
	if w, _ := other.Trim(l.Merge(open)).Report("dead", dismissed.Archive); !w.Settled {
		t.Error("a full ledger takes no dismissal")
	}
}
