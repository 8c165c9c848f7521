package bootstrap

import (
	"reflect"
	"strings"
	"testing"
	"time"
)

// diskRows are the cases in which what lies on the disk decides.
func diskRows() []row {
	return []row{
		{"stale-data", stopped, func(s *State) { s.Disk.Cluster = "77" }, Hold, "belongs to cluster 77"},
		{"stale-data by the quorum's word", stopped,
			func(s *State) { s.Cluster, s.Disk.Cluster = list("a", "b", "c"), "77" }, ArchiveData,
			"belongs to cluster 77"},
		{"stale-data on request", stopped, func(s *State) { s.Disk.Cluster, s.Request = "77", RequestYield }, ArchiveData,
			"belongs to cluster 77"},
		{"stale-data without a plan", stopped,
			func(s *State) { s.Plan, s.Cluster, s.Disk.Cluster = nil, list("a", "b", "c"), "77" }, ArchiveData,
			"the fleet uses cluster "},
		{"clone", stopped, func(s *State) { s.Disk.Hardware = MatchOther }, Hold, "copied or moved"},
		{"clone by the quorum's word", stopped,
			func(s *State) { s.Disk.Hardware, s.Cluster = MatchOther, list("a", "b", "c") }, ArchiveData,
			"copied or moved"},
		{"clone on request", stopped, func(s *State) { s.Disk.Hardware, s.Request = MatchOther, RequestYield }, ArchiveData,
			"copied or moved"},
		{"clone of a blank image", empty, func(s *State) { s.Disk.Hardware = MatchOther }, ArchiveData,
			"a new board ID"},
		{"clone of the data", stopped, func(s *State) { s.Disk.Signature = MatchOther }, Hold, "comes from another " +
			"board"},
		{"clone of the data by the quorum's word", stopped,
			func(s *State) { s.Disk.Signature, s.Cluster = MatchOther, list("a", "b", "c") }, ArchiveData,
			"comes from another board"},
		{"clone or not cannot be told yet", empty, func(s *State) { s.Disk.Hardware = MatchUnknown }, Wait,
			"cannot tell yet"},
		{"clone of nobody knows whom", voter, func(s *State) { s.Disk.Signature = MatchUnknown }, Hold,
			"which board the data directory belongs to"},
		{"clone no, but data that somebody made by hand", voter, func(s *State) {
			s.Disk.Signature, s.Disk.Born, s.Plan = MatchUnknown, false, nil
		}, Hold, "probably belongs to a cluster that was set up manually"},
		{"twin", voter, func(s *State) { s.Shadow, s.Shadowed = "10.0.0.7", t0.Add(-time.Minute) }, Hold, "10.0.0.7"},
		{"restart a shadow of a moment is no twin", voter,
			func(s *State) { s.Shadow, s.Shadowed = "10.0.0.7", t0.Add(-time.Second) }, Wait, "is running as a voter"},
		{"damaged", stopped, func(s *State) { s.Disk.State, s.Disk.Why = DiskDamaged, "crc mismatch" }, Hold,
			"crc mismatch"},
		{"damaged a link in place of the data directory", stopped,
			func(s *State) { s.Disk.State, s.Disk.Fixed = DiskUnknown, "etcd is a link" }, Hold, ", and etcd is a link"},
		{"damaged who this board is", voter, func(s *State) { s.Self.Damage = "board.json: damaged" }, Hold,
			"cannot read its stored identity"},
		{"damaged the quorum is asked first", stopped, func(s *State) { s.Disk.State, s.Here = DiskDamaged, t0 }, Wait,
			"Within a minute, Muster will"},
		{"damaged and a quorum of others", stopped, func(s *State) {
			s.Disk.State, s.Disk.Why, s.Cluster = DiskDamaged, "crc mismatch", list("a", "b", "c")
		}, ArchiveData, "crc mismatch"},
		{"damaged by etcd's word", stopped, func(s *State) {
			s.Etcd = Etcd{Proc: ProcBackoff, Fault: FaultDamaged, LastWords: "tocommit(9) is out of range", Crashes: 1}
			s.Cluster = list("a", "b", "c")
		}, ArchiveData, "tocommit(9)"},
		{"damaged by a conflict", stopped, func(s *State) {
			s.Etcd, s.Cluster = Etcd{Proc: ProcBackoff, Fault: FaultConflict,
				LastWords: "conflict with committed entry"}, list("a", "b", "c")
		}, Hold, "this board may have the correct data. etcd reported: conflict with committed entry"},
		{"restart etcd answers nothing", voter, func(s *State) {
			s.Etcd.Quorum, s.Unanswered = QuorumUnknown, t0.Add(-2*time.Minute)
		}, Stop, "etcd has not responded for 2m0s. Killing and restarting it"},
		{"restart etcd has not answered yet", voter, func(s *State) {
			s.Etcd.Quorum, s.Unanswered = QuorumUnknown, t0.Add(-time.Minute)
		}, Wait, "has not responded yet"},
		{"restart after damage, nobody else works", stopped, func(s *State) {
			s.Etcd, s.Cluster = Etcd{Proc: ProcBackoff, Fault: FaultDamaged, LastWords: "crc mismatch", Crashes: 3},
				Cluster{}
		}, Wait, "3 times: crc mismatch"},
		{"disk/full", stopped, func(s *State) {
			s.Etcd = Etcd{Proc: ProcBackoff, Fault: FaultFull, Crashes: 1, LastWords: "no space left"}
		}, Wait, "no space left"},
		{"disk/read-only", stopped, func(s *State) {
			s.Etcd = Etcd{Proc: ProcBackoff, Fault: FaultReadOnly, Crashes: 1}
		}, Wait, "exited unexpectedly once"},
		{"damaged unreadable", empty, func(s *State) { s.Disk = Disk{Why: "permission denied"} }, Hold,
			"cannot be read: permission denied"},
		{"damaged files without a log", empty, func(s *State) { s.Disk.State = DiskUnborn }, Hold,
			"no write-ahead log"},
		{"damaged gone after it was born", empty, func(s *State) { s.Plan, s.Disk.Born = plan(), true }, Hold,
			"is missing"},
		{"damaged gone, and a quorum of others", empty,
			func(s *State) { s.Plan, s.Disk.Born, s.Cluster = plan(), true, list("a", "b", "c") }, ArchiveData, "is missing"},
		{"damaged listed as started", empty, func(s *State) { s.Plan, s.Cluster = plan(), list("a", "b", "c") },
			ArchiveData, "reports that etcd has run on this board"},
		{"resume finishes archiving", stopped, func(s *State) { s.Disk.Intent.Do = IntentArchive }, ArchiveData,
			"resuming the interrupted archiving"},
		{"resume into the seat", seatedBoard,
			func(s *State) { s.Disk.Intent, s.peer("b").Seat = Intent{Do: IntentJoin, Member: "99"}, Seat{} }, Start,
			"was added to the cluster"},
		{"resume the seat is gone", seatedBoard,
			func(s *State) { s.Disk.Intent = Intent{Do: IntentJoin, Member: "98"} }, ArchiveData,
			"its entry in the member list is no longer valid"},
		{"resume the seat is not known", seatedBoard,
			func(s *State) { s.Disk.Intent, s.Cluster = Intent{Do: IntentJoin, Member: "99"}, Cluster{} }, Wait,
			"confirm that it is still in the member list"},
		{"resume", empty, func(s *State) { s.Plan, s.Disk.Intent = plan(), begun() }, Start, "is being retried"},
		{"resume clears what is unborn", empty, func(s *State) {
			s.Plan, s.Disk.Intent, s.Disk.State = plan(), begun(), DiskUnborn
		}, Start, "is being retried"},
		{"resume clears a database cut off", empty, func(s *State) {
			s.Plan, s.Disk = plan(), Disk{State: DiskDamaged, Unlogged: true, Hardware: MatchSame, Watched: true,
				Intent: begun()}
		}, Start, "is being retried"},
		{"damaged without our intent", empty, func(s *State) {
			s.Plan, s.Disk = plan(), Disk{State: DiskDamaged, Unlogged: true, Hardware: MatchSame, Watched: true}
		}, Hold, "damaged"},
		{"damaged and begun, listed as started", empty, func(s *State) {
			s.Plan, s.Disk.Intent, s.Cluster = plan(), begun(), list("a", "b", "c")
		}, ArchiveData, "reports that etcd has run on this board"},
		{"resume without the plan", empty, func(s *State) { s.Disk.Intent = Intent{Do: IntentFound, Plan: "x"} }, Hold,
			"no longer on this board"},
		{"resume unknown", empty, func(s *State) { s.Disk.Intent = Intent{Do: "dance"} }, Hold,
			"this version of Muster cannot resume"},
		{"restart after the intent is done", voter, func(s *State) {
			s.Etcd.Proc, s.Disk.Intent = ProcStopped, begun()
		}, Start, "is using the data on its disk"},
	}
}

func TestStateDirectory(t *testing.T) {
	for name, c := range map[string]struct {
		edit func(*State)
		want string // part of the only warning; "": none
	}{
		"a disk": {same, ""},
		"memory, as allowed": {func(s *State) {
			s.Disk.Memory, s.Want.AcceptsLoss = "tmpfs at /var/lib", true
		}, "allows with `accept_data_loss`"},
		"memory, which the row tells of": {func(s *State) { s.Disk.Memory = "tmpfs at /var/lib" }, ""},
		"an allowance without need":      {func(s *State) { s.Want.AcceptsLoss = true }, ""},
		"a member whose directory cannot be renamed": {func(s *State) { s.Disk.Fixed = "etcd is a mount point" },
			"etcd is a mount point. Muster will not be able to move data"},
		"a file system with errors": {func(s *State) { s.Disk.Errors = 3 }, "the kernel reported errors"},
		"a board that holds for it": {func(s *State) { s.Disk.Fixed, s.Row = "etcd is a mount point", NoDisk }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := voter()
			c.edit(&s)
			got := stateDirWarnings(s)
			if c.want == "" && len(got) != 0 || c.want != "" && (len(got) != 1 ||
				!strings.Contains(got[0].Text(), c.want)) {
				t.Errorf("got %v, want …%s…", got, c.want)
			}
		})
	}
}

func TestOnlyABoardWithoutDataIsToldToMountADisk(t *testing.T) {
	const mount, keep = "disk/in-memory", "disk/data-in-memory"
	for name, c := range map[string]struct {
		start func() State
		edit  func(*State)
		want  string
	}{
		"a new board":               {empty, same, mount},
		"a member":                  {stopped, same, keep},
		"a member without its plan": {stopped, func(s *State) { s.Plan = nil }, keep},
		"damaged data":              {empty, func(s *State) { s.Disk.State = DiskDamaged }, keep},
		"data that is hidden":       {empty, func(s *State) { s.Disk.Born = true }, keep},
		"a standby":                 {empty, func(s *State) { s.Plan = plan() }, keep},
	} {
		t.Run(name, func(t *testing.T) {
			s := c.start()
			s.Disk.Memory = "tmpfs at /media/root-rw under the overlay at /"
			c.edit(&s)
			if a := Decide(s); a.Row != NoDisk || a.Hint.Cause != c.want {
				t.Errorf("%s with %s, want %s: %s", a.Row, a.Hint.Cause, c.want, a.Hint.String())
			}
		})
	}
}

// TestWarningStaysTheSameWhileErrorsGrow: each other text would be one more line in the log, and one more write to a
// disk that fails.
func TestWarningStaysTheSameWhileErrorsGrow(t *testing.T) {
	s := voter()
	s.Disk.Errors = 1
	first := stateDirWarnings(s)
	if s.Disk.Errors = 2; len(first) != 1 || !reflect.DeepEqual(stateDirWarnings(s), first) {
		t.Errorf("got %v after %v", stateDirWarnings(s), first)
	}
}

// TestDataThatCannotBeArchivedSaysWhy: the disk is neither full nor read-only where a
// mount point is in the way.
func TestDataThatCannotBeArchivedSaysWhy(t *testing.T) {
	s := stopped()
	s.Disk.Intent, s.Disk.Fixed, s.Failed = Intent{Do: IntentArchive}, "/var/lib/muster/etcd is a mount point",
		"device or resource busy"
	if a := Decide(s); a.Do != ArchiveData || !strings.HasSuffix(a.Why, s.Disk.Fixed) || a.Hint.Cause != "disk/fixed" ||
		strings.Contains(a.Hint.String(), "full") {
		t.Errorf("%s: %s; %s", a.Do, a.Why, a.Hint.String())
	}
}
