package bootstrap

import (
	"strings"
	"testing"
	"time"
)

// laggingVoter is voter a, whose log ends at 3/70 and whose database has revision 11. The other two voters have lost
// their disks. Standby d has a snapshot of revision 51, up to entry 3/110.
func laggingVoter() State {
	s := lonelyVoter()
	s.Survivors, s.Revisions = map[string]LogPosition{"a": {3, 70}}, map[string]int64{"a": 11}
	s.Disk.Log = LogPosition{3, 70}
	s.Ledger.Snapshots = []StoredSnapshot{{Board: "d", Name: "d", Seq: 1, Snapshot: "0002-51", Cluster: planID(),
		Revision: 51, Applied: LogPosition{3, 110}}}
	s.peer("d").Snapshot = 51
	return s
}

func keeperOff(s *State) { s.peer("d").Alive = false }

func TestNewestSource(t *testing.T) {
	snapshot := func(revision int64, applied LogPosition) edit {
		return func(s *State) {
			k := &s.Ledger.Snapshots[0]
			k.Revision, k.Applied, s.peer("d").Snapshot = revision, applied, revision
		}
	}
	unannounced := func(s *State) { s.Ledger.Snapshots = nil }
	for name, c := range map[string]struct {
		edits   []edit
		source  string // board/snapshot
		refusal string
	}{
		"the snapshot is newer":              {nil, "d/0002-51", ""},
		"it is older":                        {[]edit{snapshot(9, LogPosition{3, 60})}, "a/", ""},
		"it is as new":                       {[]edit{snapshot(11, LogPosition{3, 70})}, "a/", ""},
		"only the survivor's log has it all": {[]edit{snapshot(51, LogPosition{3, 69})}, "a/", ""},
		"a later term beats a longer log":    {[]edit{snapshot(9, LogPosition{4, 60})}, "d/0002-51", ""},
		"only a role has changed":            {[]edit{snapshot(11, LogPosition{3, 71})}, "d/0002-51", ""},
		"a second survivor is newer still":   {[]edit{survives("c", LogPosition{3, 111})}, "c/", ""},
		"the longest log is of another cluster": {[]edit{survives("c", LogPosition{9, 999}), func(s *State) {
			s.peer("c").Cluster = "ff"
		}}, "d/0002-51", ""},
		"of equal logs the lowest ID": {[]edit{survives("c", LogPosition{3, 70}), snapshot(9, LogPosition{2, 900})}, "a/", ""},
		"a rescued database is newer still": {[]edit{func(s *State) {
			s.Ledger.Rescues = []StoredSnapshot{rescueOn("b", 52)}
			s.Ledger.Rescues[0].Applied = LogPosition{3, 111}
		}}, "b/0003-b", ""},
		"a rescued database is as new": {[]edit{func(s *State) {
			s.Ledger.Rescues = []StoredSnapshot{rescueOn("b", 51)}
			s.Ledger.Rescues[0].Applied = LogPosition{3, 110}
		}}, "d/0002-51", ""},
		"this board has the snapshot too": {[]edit{keeperOff, func(s *State) {
			s.Kept = []KeptSnapshot{{Name: "0007-51", Cluster: planID(), Revision: 51, Verified: true,
				Applied: LogPosition{3, 110}}}
		}}, "a/0007-51", ""},

		"its board is offline": {[]edit{keeperOff}, "a/",
			"snapshot 0002-51 on d (revision 51) is newer than the data on a (revision 11), but d is offline; power on d"},
		"and not seen since the last start": {[]edit{func(s *State) { s.Peers = s.Peers[:2] }}, "a/", "d is offline"},
		"and declared gone": {[]edit{keeperOff, func(s *State) { s.Gone = []string{"d"} }}, "a/",
			"give up about 40 writes (up to revision 51), run `agent recover --from a --gone d`"},
		"an offline one is older": {[]edit{keeperOff, snapshot(9, LogPosition{3, 60})}, "a/", ""},

		"it was deleted": {[]edit{func(s *State) {
			s.Ledger.Snapshots[0], s.peer("d").Snapshot = StoredSnapshot{Board: "d", Seq: 2}, 0
		}}, "a/", ""},
		"its board is back under another ID": {[]edit{keeperOff, func(s *State) { s.peer("c").Was = "d" }}, "a/", ""},
		"it is of another cluster": {[]edit{func(s *State) {
			s.Ledger.Snapshots[0].Cluster, s.peer("d").Plan = "ff", "other"
		}}, "a/", ""},

		"its position is unknown": {[]edit{snapshot(51, LogPosition{})}, "a/",
			"may be newer than the data on a (revision 11); run `agent snapshot verify 0002-51` on d"},
		"but the database has its revision": {[]edit{snapshot(11, LogPosition{})}, "a/", ""},
		"and so is the survivor's revision": {[]edit{snapshot(2, LogPosition{}), func(s *State) { s.Revisions = nil }}, "a/",
			"an unknown number of writes"},
		"it is not announced yet":       {[]edit{unannounced}, "a/", "a snapshot on d (revision 51) may be newer"},
		"an older one is not announced": {[]edit{snapshot(11, LogPosition{}), unannounced}, "a/", ""},

		"the cluster works": {[]edit{func(s *State) { s.Survivors, s.Cluster = nil, list("a", "b", "c") }}, "/", ""},
		"another board's data is unranked": {[]edit{func(s *State) {
			s.peer("c").Data, s.peer("c").Cluster = true, planID()
		}}, "a/", "is newer than the data on a"},
	} {
		s := laggingVoter()
		for _, e := range c.edits {
			e(&s)
		}
		source := newestSource(s)
		if got := source.Board + "/" + source.Snapshot; got != c.source {
			t.Errorf("%s: the source is %s, want %s", name, got, c.source)
		}
		if source.Kind == 0 {
			continue
		}
		if got := newerSourceRefusal(s, source).Text(); !strings.Contains(got, c.refusal) || c.refusal == "" && got != "" {
			t.Errorf("%s: refused with %q, want %q", name, got, c.refusal)
		}
	}
}

// The board that forwards the command may not have heard of the snapshot yet, so the survivor checks for itself.
func TestASurvivorRefusesBesideANewerSnapshot(t *testing.T) {
	s := laggingVoter()
	if got := RecoverRefusal(s); !strings.Contains(got, "run `agent recover --from 0002-51` on d") {
		t.Errorf("refused with %q", got)
	}
	s.Chosen = true
	if got := RecoverRefusal(s); got != "" {
		t.Errorf("the operator has named the survivor, and is refused: %s", got)
	}
}

func TestStatusNamesTheOfflineSnapshot(t *testing.T) {
	const powerOn = "power on d if it still works"
	s := laggingVoter()
	s.Succession = Succession{}
	if hint := Decide(s).Hint.String(); strings.Contains(hint, powerOn) || !strings.Contains(hint, "`agent recover`") {
		t.Errorf("while d is online: %s", hint)
	}
	keeperOff(&s)
	if hint := Decide(s).Hint.String(); !strings.Contains(hint, powerOn) {
		t.Errorf("while d is offline: %s", hint)
	}
}

func TestRecoveryLossWarning(t *testing.T) {
	own := []string{planID()}
	for name, c := range map[string]struct {
		edit     edit
		snapshot KeptSnapshot // zero: the survivor's data
		lineage  []string
		want     string
	}{
		"the survivor": {same, KeptSnapshot{}, nil, "newer data exists: snapshot 0002-51 on d (revision 51). This " +
			"recovery gives up about 40 writes"},
		"a survivor without a revision": {func(s *State) { s.Revisions = nil }, KeptSnapshot{}, nil, "up to 40 writes"},
		"an older file": {same, KeptSnapshot{Name: "x", Revision: 50, Applied: LogPosition{3, 109}}, own,
			"gives up 1 write (up to revision 51); to keep that data, run `agent recover --from 0002-51` on d"},
		"the same keys": {same, KeptSnapshot{Name: "x", Revision: 51, Applied: LogPosition{3, 109}}, own, "no writes to keys"},
		"the newest is offline": {keeperOff, KeptSnapshot{Name: "x", Revision: 50, Applied: LogPosition{3, 109}}, own,
			"power on d"},
		"older than the survivor": {func(s *State) { s.Ledger.Snapshots, s.peer("d").Snapshot = nil, 0 },
			KeptSnapshot{Name: "x", Revision: 5, Applied: LogPosition{3, 60}}, own, "the data on a (revision 11)"},
		"a file that is as new": {same, KeptSnapshot{Name: "x", Revision: 51, Applied: LogPosition{3, 110}}, own, ""},
		"a file of unknown origin": {same, KeptSnapshot{Name: "x", Revision: 900, Applied: LogPosition{9, 999}}, nil,
			"cannot compare"},
		"an earlier generation": {func(s *State) {
			next := *s.Plan
			next.Former = []string{"01d"}
			s.Plan = &next
		}, KeptSnapshot{Name: "x", Revision: 900, Applied: LogPosition{9, 999}}, []string{"01d"}, "before the cluster was last"},
		"a later generation": {same, KeptSnapshot{Name: "x", Revision: 1 << 40, Applied: LogPosition{2, 5}},
			[]string{planID(), "ff"}, ""},
		"a working cluster is replaced": {func(s *State) { s.Cluster = list("a", "b", "c") },
			KeptSnapshot{Name: "x", Revision: 5}, own, ""},
	} {
		s := laggingVoter()
		c.edit(&s)
		var snapshot *KeptSnapshot
		if c.snapshot.Name != "" {
			snapshot = &c.snapshot
		}
		if got := RecoveryLossWarning(s, "a", snapshot, c.lineage).Text(); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

// besideASurvivor is an empty board with a snapshot that is newer than the data of voter b. Voter c is gone.
func besideASurvivor() State {
	s := emptied()
	s.Here = t0.Add(-time.Hour)
	s.Cluster = list("a", "b", "c")
	s.Cluster.AsOf = t0.Add(-time.Hour)
	voters := leaderlessVoter()
	s.Peers = []Peer{*voters.peer("b"), *voters.peer("c")}
	s.peer("c").Alive, s.peer("c").Since = false, t0.Add(-time.Hour)
	s.Kept = []KeptSnapshot{{Name: "0002-51", Cluster: planID(), Revision: 51, Verified: true, Readable: true,
		Applied: LogPosition{3, 110}}}
	s.Succession = Succession{From: "0002-51", Unnamed: true, Gone: []string{"c"},
		Survivors: map[string]LogPosition{"b": {3, 70}}}
	return s
}

func TestSnapshotBesideASurvivor(t *testing.T) {
	newer := func(s *State) { s.Survivors["b"] = LogPosition{3, 111} }
	for name, c := range map[string]struct {
		edits []edit
		want  string
	}{
		"it is the newest":               {nil, ""},
		"the survivor is newer":          {[]edit{newer}, "the data on b is newer than snapshot 0002-51"},
		"but the owner names it":         {[]edit{newer, func(s *State) { s.Unnamed = false }}, ""},
		"the survivor is silent":         {[]edit{func(s *State) { s.Survivors = nil }}, "cannot tell whether it is newer"},
		"the survivor has a leader":      {[]edit{func(s *State) { s.peer("b").Healthy = true }}, "still had a leader"},
		"its data is of another cluster": {[]edit{func(s *State) { s.peer("b").Cluster = "ff" }}, "cannot tell whether"},
		"a voter may return":             {[]edit{func(s *State) { s.Gone = nil }}, "c may have newer data"},
		"it was on a moment ago":         {[]edit{func(s *State) { s.peer("c").Since = t0 }}, "may just be restarting"},
		"the survivor is named as gone":  {[]edit{func(s *State) { s.Gone = []string{"b", "c"} }}, "only for lost boards"},
		"two voters are online": {[]edit{func(s *State) {
			s.peer("c").Alive, s.Gone, s.Survivors["c"] = true, nil, LogPosition{3, 70}
		}}, "enough voters for a quorum"},
		"the survivor is the only voter": {[]edit{func(s *State) {
			s.Cluster.Members = list("b").Members
		}}, "with --gone b"},
	} {
		s := besideASurvivor()
		for _, e := range c.edits {
			e(&s)
		}
		got := RequestProblem(s, RequestRecover, s.Kept).Text()
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: refused with %q, want %q", name, got, c.want)
		}
	}
}

func TestSnapshotBesideASurvivorIsCarriedOut(t *testing.T) {
	s := besideASurvivor()
	s.Request = RequestRecover
	begun := Decide(s)
	s.Request, s.Succession, s.Disk.Intent = "", Succession{}, begun.Intent
	if a := Decide(s); a.Do != ArchiveData || !a.Remake {
		t.Errorf("after %+v: %+v", begun.Intent, a)
	}
	s.Cluster = list("a", "b", "c")
	if a := Decide(s); a.Do != Pledge || a.Intent.Do != "" {
		t.Errorf("the quorum is back: %+v", a)
	}
}
