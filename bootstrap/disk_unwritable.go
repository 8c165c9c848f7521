package bootstrap

import (
	"fmt"
	"time"

	"muster/internal/problem"
)

// writable reports whether no fault is known that keeps the state directory from being written.
func (d Disk) writable() bool { return !d.Hangs && d.Unwritable == FaultNone }

// WriteFault returns a predicate for "the disk", such as "is full", if it is known to take no writes. Otherwise it
// returns "".
func (d Disk) WriteFault() (fault string) {
	switch {
	case d.Hangs:
		return "is not responding"
	case d.Volume.ReadOnly, d.Unwritable == FaultReadOnly, d.Unwritable == FaultIO:
		return "is read-only or failing"
	case d.Volume.Full:
		fault, _ = d.Volume.Lacks.explained()
	case d.Unwritable == FaultFull:
		fault, _ = d.Shortage.explained()
	}
	return fault
}

// onBadDisk replaces a decision while the disk takes no writes. A member that runs on a full disk goes on for as long
// as its preallocated files last, and one that has to be stopped is stopped.
func onBadDisk(s State, a Action) Action {
	runs := s.Etcd.Proc == ProcStarting || s.Etcd.Proc == ProcRunning
	if s.Disk.writable() || a.Do == Stop || runs && !s.Disk.Hangs {
		return a
	}
	a = Action{Do: Wait, WaitsFor: []string{"disk"}, Again: time.Second}
	switch {
	case s.Disk.Hangs:
		a.Row, a.Why = DiskHangs, "the disk is not responding: reads or writes in the state directory hang"
		return a.advise(problem.CardHangs.Remedy())
	case s.Disk.Unwritable == FaultFull:
		fault, _ := s.Disk.Shortage.Words()
		a.Row, a.Why = DiskFull, "the disk "+fault+": "+s.Disk.WriteError
		return a.advise(s.Disk.Shortage.Remedy())
	case s.Disk.Unwritable == FaultReadOnly:
		a.Row, a.Why = DiskReadOnly, "the disk is read-only ("+s.Disk.WriteError+")"
	default:
		a.Row, a.Why = DiskReadOnly, "writes to the disk are failing: "+s.Disk.WriteError
	}
	return a.advise(problem.CardReadOnly.Remedy().Then(problem.BoardContinues.Remedy()))
}

// badDisk says what is wrong with the disk of a living board, or "".
func badDisk(s State, p Peer) string {
	fault := ""
	switch {
	case !p.Alive:
		return ""
	case p.State == DiskFull:
		fault, _ = p.Shortage.Words()
	case p.State == DiskReadOnly:
		fault = "is read-only or failing"
	case p.State == DiskHangs:
		fault = "is not responding"
	default:
		return ""
	}
	return fmt.Sprintf("the disk of %s %s", peerName(s, p), fault)
}

// peerDisks warns of other boards whose disks take no writes.
func peerDisks(s State) []problem.Problem {
	var all []problem.Problem
	for _, p := range s.Peers {
		fault := badDisk(s, p)
		all = append(all, Warn(problem.DiskOfPeer.Found(fault).Briefly(fault).On(p.ID))...)
	}
	return all
}

// votersOnBadDisks describes the disks of other voters that take no writes, and names their boards.
func votersOnBadDisks(s State) (faults, boards []string) {
	for _, m := range storedMembers(s) {
		if p := memberPeer(s, m.ID); p != nil && !m.Learner && badDisk(s, *p) != "" {
			faults, boards = append(faults, badDisk(s, *p)), append(boards, peerName(s, *p))
		}
	}
	return faults, boards
}
