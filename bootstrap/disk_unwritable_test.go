package bootstrap

import (
	"reflect"
	"testing"
	"time"

	"muster/internal/problem"
)

// diskWriteRows are the cases of a disk that takes no writes.
func diskWriteRows() []row {
	refuses := func(f Fault) func(*State) {
		return func(s *State) { s.Disk.Unwritable, s.Disk.WriteError = f, "write board.json" }
	}
	hangs := func(s *State) { s.Disk.Hangs = true }
	return []row{
		{"disk/full with data", stopped, refuses(FaultFull), Wait, "the disk is full: write board.json"},
		{"disk/full without a profile", empty, func(s *State) { refuses(FaultFull)(s); s.Want = Want{} }, Wait, "full"},
		{"disk/full of files", stopped, func(s *State) { refuses(FaultFull)(s); s.Disk.Shortage = NoInodes }, Wait,
			"the disk has no inodes left"},
		{"disk/full for etcd by a quota", stopped, func(s *State) {
			s.Etcd, s.Disk.Shortage = Etcd{Proc: ProcBackoff, Fault: FaultFull}, OverQuota
		}, Wait, "the disk has reached a quota"},
		{"disk/read-only with a seat", seatedBoard, refuses(FaultReadOnly), Wait, "the disk is read-only"},
		{"disk/read-only by errors", empty, refuses(FaultIO), Wait, "writes to the disk are failing"},
		{"restart a member goes on while its disk is full", voter, refuses(FaultFull), Wait, "etcd is running as a voter"},
		{"disk/hangs", voter, hangs, Wait, "the disk is not responding"},
		{"disk/hangs before the start", stopped, hangs, Wait, "the disk is not responding"},
		{"moved also while the disk hangs", voter,
			func(s *State) { hangs(s); s.Etcd.PeerURL = "https://10.9.9.9:2380" }, Stop, "this board moved"},
		{"lost-quorum because of other disks", voter, func(s *State) {
			s.Etcd.Quorum, s.Leaderless = QuorumLost, t0.Add(-time.Minute)
			s.peer("b").State, s.peer("c").State = DiskHangs, DiskFull
		}, Wait, "the disk of b is not responding, and the disk of c is full"},
	}
}

func TestEtcdOnADiskThatHangsIsNotKilled(t *testing.T) {
	s, a, _ := observeEvery(voter(), time.Hour, func(s *State, _ time.Duration) {
		s.Etcd.Quorum, s.Disk.Hangs = QuorumUnknown, true
	})
	if a.Do != Wait || a.Row != DiskHangs || Healthy(s) || FoundingRefusal(s) == "" {
		t.Errorf("got %s %s %q", a.Do, a.Row, a.Why)
	}
}

func TestAnotherBoardsDiskIsNamedAndNotItsPorts(t *testing.T) {
	stalled := func(row Row) State {
		s, _, _ := observeEvery(voter(), time.Minute, func(s *State, at time.Duration) {
			if s.Blocked = []Port{{s.peer("b").ID, peerPort(*s.peer("b")), LossLarge}}; at > 0 {
				s.peer("b").State = row
			}
		})
		return s
	}
	if s := stalled(Restart); !s.Warns("port/large") {
		t.Fatalf("a sound board: %v", s.Warnings)
	}
	want := []problem.Problem{{ID: "disk/peer", Brief: "the disk of b is not responding",
		Grade: "broken", Scope: "board", Board: "b", Fault: "the disk of b is not responding",
		Remedy: problem.DiskOfPeer.Found("it hangs").On("b").Remedy}}
	if s := stalled(DiskHangs); !reflect.DeepEqual(s.Warnings, want) {
		t.Errorf("got %v", s.Warnings)
	}
}
