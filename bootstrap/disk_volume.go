package bootstrap

import (
	"fmt"
	"slices"

	"muster/internal/problem"
)

// Volume is the file system of the state directory. The zero value means unknown.
type Volume struct {
	Size int64 `json:"Size"` // bytes
	Free int64 `json:"Free"` // bytes, without those reserved for root
	// Full says that it has no room even for the agent's own files, and Lacks what it is short of.
	Full     bool     `json:"Full,omitempty"`
	Lacks    Shortage `json:"Lacks,omitempty"`
	ReadOnly bool     `json:"ReadOnly,omitempty"`
}

const (
	// logRoom is for the log files that etcd adds before it deletes old ones. It exits if it cannot allocate the next.
	logRoom = 64 << 20
	// These reserves, on top of what etcd needs, give the owner time to act. A small disk gets a share of its size
	// instead, or it would never be without the warning.
	brokenReserve, brokenShare = 192 << 20, 32
	weakReserve, weakShare     = 448 << 20, 16
	// roomStep rounds the limits, so that the warning's text does not follow every change of the database.
	roomStep = 8 << 20
)

// volumeWarning warns of a disk that takes no writes or soon will not. The board's state shows that only once etcd has
// ended, and an idle board may write nothing for hours.
func volumeWarning(s State) []problem.Problem {
	d := s.Disk
	switch {
	case d.Hangs, s.Row == DiskFull, s.Row == DiskReadOnly, s.Row == DiskHangs:
		return nil
	case d.Volume.ReadOnly, d.Unwritable == FaultReadOnly, d.Unwritable == FaultIO:
		return Warn(problem.DiskReadOnly.Found("the disk that stores this board's data is read-only or failing"))
	case d.Volume.Full:
		return Warn(fullVolume(d.Volume.Lacks))
	case d.Unwritable == FaultFull:
		return Warn(fullVolume(d.Shortage))
	}
	return Warn(lowVolume(s))
}

func fullVolume(lacks Shortage) problem.Problem {
	fault, remedy := lacks.explained()
	return problem.DiskFull.Found("the disk that stores this board's data " + fault).Because(remedy)
}

// lowVolume compares the free space with what etcd needs: its next log files, and a second copy of the database for a
// defragmentation or for a snapshot from the leader.
func lowVolume(s State) problem.Problem {
	v := s.Disk.Volume
	if v.Size == 0 {
		return problem.Problem{}
	}
	database := max(s.Space.InUse, s.Etcd.InUse)
	broken := logRoom + min(brokenReserve, v.Size/brokenShare)
	if !s.Space.Defragmenting { // else the copy is on the disk already
		broken += database
	}
	weak := logRoom + min(weakReserve, v.Size/weakShare) + 2*database
	// A grade ends only somewhat above the limit at which it began, so that it does not flap. s.Warnings are still the
	// last ones.
	end := func(limit int64) int64 { return (limit/roomStep + 2) * roomStep }
	below := func(limit int64, grades ...problem.Grade) bool {
		had := slices.ContainsFunc(s.Warnings, func(w problem.Problem) bool {
			return w.ID == problem.DiskLow.ID && slices.Contains(grades, w.Grade)
		})
		return v.Free < limit || had && v.Free < end(limit)
	}
	const fault = "the disk that stores this board's data has less than %d MiB free"
	switch {
	case below(broken, problem.Broken):
		return problem.DiskLow.Found(fmt.Sprintf(fault+", so etcd will soon be unable to write to it", end(broken)>>20)).
			Because(problem.DiskNearlyFull.Remedy())
	case below(weak, problem.Broken, problem.Weak):
		return problem.DiskLow.Found(fmt.Sprintf(fault, end(weak)>>20))
	}
	return problem.Problem{}
}
