package bootstrap

import (
	"strings"
	"testing"
)

func TestSuspect(t *testing.T) {
	former := func(cause Row) Copy { return Copy{Cause: cause, Cluster: "77", Log: in(0, 300)} }
	own := func(cause Row, commit LogPosition) Copy {
		return Copy{Cause: cause, Cluster: planID(), Log: commit, Commit: commit}
	}
	recorded := func(s *State) { s.Ledger.Branches = []Branch{{Cluster: planID(), Revision: 42}} }
	for _, tt := range []struct {
		name    string
		copy    Copy
		change  func(*State)
		suspect bool
		want    Suspicion
	}{
		{"forked", own(Forked, in(0, 300)), nil, true, Suspicion{Since: 8, Forked: true}},
		{"removed, beyond the branch", own(Removed, in(0, 300)), nil, true, Suspicion{Since: 8, Forked: true}},
		{"removed, before the branch", own(Removed, in(0, 10)), nil, false, Suspicion{}},
		{"removed, and the metadata lags", own(Removed, in(7, 60)), func(s *State) { s.Disk.Log = in(5, 45) }, false,
			Suspicion{}},
		{"forked at an unknown place", own(Forked, in(0, 300)), func(s *State) { s.Ledger = Ledger{} }, true,
			Suspicion{Forked: true}},
		{"no quorum answers", own(Forked, in(0, 300)), func(s *State) { s.Cluster = Cluster{} }, false, Suspicion{}},
		{"it missed a recovery", former(StaleData), recorded, true, Suspicion{Since: 42}},
		{"it missed a recovery that was stored without a revision", former(StaleData), nil, true, Suspicion{}},
		{"it was removed before that one", former(Removed), nil, false, Suspicion{}},
		{"an unrelated cluster", Copy{Cause: StaleData, Cluster: "88", Log: in(0, 9)}, recorded, false, Suspicion{}},
	} {
		s := voter()
		s.Plan.Former, s.Disk.Log, s.Ledger.Branches = []string{"77"}, in(5, 110), tree().Branches
		if tt.change != nil {
			tt.change(&s)
		}
		if got, suspect := Suspect(s, tt.copy); suspect != tt.suspect || suspect && got != tt.want {
			t.Errorf("%s: %+v, %v", tt.name, got, suspect)
		}
	}
}

func TestWhichWritesARecoveryLacks(t *testing.T) {
	for _, tt := range []struct {
		name   string
		former []string
		since  []int64 // for each former cluster
	}{
		{"the last cluster's data", []string{"77"}, []int64{42}},
		{"a snapshot over an empty cluster", []string{"77", "88"}, []int64{42, 1}},
		{"a snapshot of another cluster", []string{"88"}, []int64{1}},
	} {
		s := voter()
		s.Plan.Former, s.Disk.Log = tt.former, in(0, 110)
		s.Ledger.Branches = RecoveryBranches(s.Plan, nil, Branch{Cluster: "77", Revision: 42})
		for i, id := range tt.former {
			got, suspect := Suspect(s, Copy{Cause: StaleData, Cluster: id, Log: in(0, 300)})
			if !suspect || got.Since != tt.since[i] {
				t.Errorf("%s, cluster %s: %+v, %v", tt.name, id, got, suspect)
			}
		}
	}
}

// Cluster 99 is replaced by a snapshot of cluster 77, at revision 42. Its deletions count only among the keys of Since.
func TestASnapshotOfAnEarlierGeneration(t *testing.T) {
	made := func(cluster string, revision int64) Branch { return Branch{Cluster: cluster, Revision: revision} }
	for _, tt := range []struct {
		name  string
		known []Branch
		since int64
	}{
		{"it is older than both recoveries", []Branch{made("77", 5), made("88", 50), made("99", 1e12)}, 42},
		{"it is newer than the first", []Branch{made("88", 30), made("99", 1e12)}, 30},
		{"a recovery kept unsure writes", []Branch{{Cluster: "88", Revision: 50, Committed: 40}, made("99", 1e12)}, 40},
		{"it may be of a fork", []Branch{{Cluster: "77", Era: 5, Revision: 8}, made("88", 50), made("99", 1e12)}, 8},
		{"a fork of unknown revision", []Branch{{Cluster: "77", Era: 5}, made("88", 50), made("99", 1e12)}, 1},
		{"other data came between", []Branch{made("88", 50), made("99", 1)}, 1},
		{"a generation of unknown origin", []Branch{made("99", 1e12)}, 1},
	} {
		s := voter()
		s.Plan.Former, s.Disk.Log, s.Ledger.Branches = []string{"77", "88", "99"}, in(0, 110), tt.known
		for range 2 { // the agent may record a recovery again
			s.Ledger = s.Ledger.Merge(Ledger{Branches: RecoveryBranches(s.Plan, s.Ledger.Branches, made("77", 42))})
			got, suspect := Suspect(s, Copy{Cause: StaleData, Cluster: "99", Log: in(0, 300)})
			if !suspect || got.Since != tt.since {
				t.Errorf("%s: %+v, %v; want since %d", tt.name, got, suspect, tt.since)
			}
		}
	}
}

// Cluster 77 has data of revision 42 restored. An entry that it had outlived cannot know which keys were deleted later.
func TestAnEntryThatItsClusterOutlived(t *testing.T) {
	for _, tt := range []struct {
		cause    Row
		yielded  bool
		outlived bool
	}{
		{Removed, false, true}, // also a leave, and a seat that has moved
		{Damaged, false, true},
		{Corrupt, false, true},
		{DiskOlder, false, true},
		{Restart, false, true}, // the copy of writes in flight
		{Restart, true, false}, // a yield needs no quorum
		{Damaged, true, false},
		{Recover, false, false},
		{StaleData, false, false},
		{TwoClusters, false, false},
		{Forked, false, false},
		{"", false, false},
	} {
		for name, source := range map[string]struct {
			former []string
			from   LogPosition
		}{
			"its snapshot":               {[]string{"77"}, LogPosition{}},
			"its snapshot, unattended":   {[]string{"88"}, LogPosition{}},
			"a member that lagged a lot": {[]string{"77"}, in(0, 50)},
		} {
			s := voter()
			s.Plan.Former, s.Disk.Log = source.former, in(0, 110)
			s.Ledger.Branches = RecoveryBranches(s.Plan, nil, Branch{Cluster: "77", From: source.from, Revision: 42})
			c := Copy{Cause: tt.cause, Yielded: tt.yielded, Cluster: "77", Log: in(0, 300), Commit: in(0, 300)}
			if _, suspect := Suspect(s, c); suspect != (!tt.outlived || source.from.known()) {
				t.Errorf("%+v, recovered from %s: suspect %v", tt, name, suspect)
			}
		}
	}
}

// The survivor's log ends in term 2, with two writes that may never have been committed.
func TestALaterLeaderReusesRevisions(t *testing.T) {
	s := voter()
	s.Plan.Former, s.Disk.Log = []string{"77"}, in(0, 110)
	s.Ledger.Branches = RecoveryBranches(s.Plan, nil,
		Branch{Cluster: "77", From: LogPosition{2, 50}, Revision: 42, Committed: 40})
	older := s.Ledger.Branches[0]
	older.Committed = 0
	s.Ledger = Ledger{Branches: []Branch{older}}.Merge(s.Ledger)
	for c, since := range map[Copy]int64{
		{Commit: LogPosition{2, 48}, Unsure: LogPosition{2, 50}}: 42,
		{Commit: LogPosition{2, 60}}:                             42,
		{Commit: LogPosition{3, 50}}:                             40,
		{Commit: LogPosition{2, 48}, Unsure: LogPosition{3, 50}}: 40,
	} {
		c.Cluster, c.Log = "77", LogPosition{3, 60}
		if got, _ := Suspect(s, c); got.Since != since {
			t.Errorf("%+v: since %d, want %d", c, got.Since, since)
		}
	}
}

// The board was off from before a fork until after a recovery, so no report has the fork's revision.
func TestAForkBeforeARecovery(t *testing.T) {
	s := voter()
	s.Plan.Former, s.Disk.Log = []string{"77"}, in(0, 110)
	s.Ledger.Branches = append(RecoveryBranches(s.Plan, nil, Branch{Cluster: "77", From: in(5, 60), Revision: 42}),
		Branch{Cluster: "77", Era: 5, From: in(0, 10), Revision: 8})
	for commit, want := range map[LogPosition]Suspicion{
		in(0, 10): {Since: 42},
		in(0, 30): {Since: 8, Forked: true},
		in(5, 90): {Since: 42},
	} {
		if got, suspect := Suspect(s, Copy{Cluster: "77", Log: commit, Commit: commit}); !suspect || got != want {
			t.Errorf("%v: %+v, %v; want %+v", commit, got, suspect, want)
		}
	}
}

// A restore from the boot partition does not name the snapshot's cluster in its plan.
func TestAnOldCardAfterAnUnattendedRestore(t *testing.T) {
	s := voter()
	s.Plan.Former, s.Disk.Log = []string{"88"}, in(0, 110)
	s.Ledger.Branches = RecoveryBranches(s.Plan, nil, Branch{Cluster: "77", Revision: 42})
	older := s.Ledger.Branches[0]
	older.Source = RevisionRead{}
	s.Ledger = Ledger{Branches: []Branch{older}}.Merge(s.Ledger)
	for cluster, since := range map[string]int64{"77": 42, "88": 1, "99": 0, "": 0} {
		got, suspect := Suspect(s, Copy{Cause: StaleData, Cluster: cluster, Log: in(0, 300)})
		if suspect != (since > 0) || got.Since != since {
			t.Errorf("cluster %q: %+v, %v; want since %d", cluster, got, suspect, since)
		}
	}
}

func TestAnEntryThatWasNeverComparedOnlyMayHoldLostWrites(t *testing.T) {
	for w, want := range map[LostWrites]string{
		{}:                       "pi-a may have committed",
		{Counted: true, Keys: 1}: "pi-a has committed",
		{Forked: true}:           "pi-a has committed",
	} {
		s := voter()
		w.Name = "pi-a"
		s.Ledger.Lost = []LostWrites{w}
		if got := lostWrites(s); len(got) != 1 || !strings.HasPrefix(got[0].Text(), want) {
			t.Errorf("%+v: %v; want %q", w, got, want)
		}
	}
}

func TestWhichKeysAreLost(t *testing.T) {
	for _, tt := range []struct {
		name     string
		of       Suspicion
		old, now int64
		lost     bool
	}{
		{"written after the fork", Suspicion{Since: 8, Forked: true}, 9, 0, true},
		{"written on both sides", Suspicion{Since: 8, Forked: true}, 9, 20, true},
		{"deleted after the fork", Suspicion{Since: 8, Forked: true}, 0, 8, true},
		{"deleted in the cluster since", Suspicion{Since: 8, Forked: true}, 8, 0, false},
		{"changed in the cluster since", Suspicion{Since: 8, Forked: true}, 8, 20, false},
		{"new in the cluster", Suspicion{Since: 8, Forked: true}, 0, 9, false},
		{"unknown fork: any difference", Suspicion{Forked: true}, 3, 20, true},
		{"unknown recovery: missing", Suspicion{}, 3, 0, true},
		{"unknown recovery: changed in the cluster since", Suspicion{}, 3, 1e12, false},
	} {
		if got := tt.of.Lost(tt.old, tt.now); got != tt.lost {
			t.Errorf("%s: lost %v", tt.name, got)
		}
	}
}

// 0.2.0 counted the keys that came after the end of an entry's data as deleted there, and a stored ledger may still
// hold such a count. A restore that trusted it would remove those keys.
func TestADoubtfulStoredCountNamesNoRestoreThatDeletes(t *testing.T) {
	old := LostWrites{Board: "a", Name: "pi-a", Archive: "0001", Since: 8, Keys: 2, Counted: true,
		Present: true, Seq: 1}
	own := old.Compared(2)
	wentBack := own // 0.2.0 kept the JSON keys that it did not know, and counted again
	wentBack.Seq++
	passedOn := old // and dropped them from a message
	passedOn.Seq = own.Seq
	merged := func(a, b LostWrites) LostWrites {
		return Ledger{Lost: []LostWrites{a}}.Merge(Ledger{Lost: []LostWrites{b}}).Lost[0]
	}
	for name, c := range map[string]struct {
		report  LostWrites
		trusted bool
	}{
		"stored by 0.2.0":         {old, false},
		"this version's":          {own, true},
		"after going back":        {wentBack, false},
		"beside an older copy":    {merged(own, passedOn), true},
		"after an older one came": {merged(passedOn, own), true},
	} {
		s := voter()
		s.Ledger.Lost = []LostWrites{c.report}
		text := lostWrites(s)[0].Text()
		_, restore, _ := c.report.SalvageCommands()
		if strings.HasPrefix(text, "pi-a has") != c.trusted || strings.Contains(text, "`agent restore") != c.trusted ||
			strings.Contains(restore, "--missing") == c.trusted {
			t.Errorf("%s: %s; the status names %q", name, text, restore)
		}
	}
}
