package bootstrap

import (
	"fmt"

	"muster/internal/problem"
)

// noDisk holds a board whose state directory is in memory. Existing data is not started either: the next power cut
// would erase it, or roll it back to the disk below the overlay.
func noDisk(s State) Action {
	say := fmt.Sprintf("the state directory is in RAM (%s) and would be erased by a power cut, so this board will "+
		"not create or join a cluster", s.Disk.Memory)
	if s.Disk.State == DiskMember {
		say += ". etcd will not be started from the existing data"
	}
	if s.Plan == nil && !s.Disk.Born && (s.Disk.State == DiskEmpty || s.Disk.State == DiskUnborn) {
		return hold(NoDisk, say, problem.StateInMemory.Remedy())
	}
	// An empty disk would hide the data, and boards that all follow such advice would create a second cluster.
	return hold(NoDisk, say, problem.DataInMemory.Remedy())
}

// holdUnmovableDir blocks an empty board whose data directory cannot be renamed, and so could never be archived.
func holdUnmovableDir(s State) Action {
	return hold(NoDisk, s.Disk.Fixed+". Data cannot be moved from there to the archive, so this board will not "+
		"create or join a cluster", problem.MakeDirectoryPlain.Remedy())
}

// decideUnreadable blocks a board whose data directory cannot be read, for example because it is a link.
func decideUnreadable(s State) Action {
	why, remedy := "the data directory cannot be read: "+orUnknown(s.Disk.Why), problem.DataUnreadable.Remedy()
	switch {
	case s.Disk.Fixed != "":
		why, remedy = why+", and "+s.Disk.Fixed, problem.MakeDirectoryPlain.Remedy()
	case s.Disk.ownLogFails() && s.Disk.Intent.Do == IntentArchive:
		return resume(s)
	case s.Disk.ownLogFails():
		return awaitYield(s, Damaged, why, problem.LogUnreadable.Remedy())
	}
	return hold(Damaged, why, remedy)
}

// ownLogFails reports whether the data is this board's own, and has a bad sector in its log. A loose cable gives the
// same error, so only the owner may give such data up, and a quorum may not.
func (d Disk) ownLogFails() bool {
	return d.BadSector && d.Hardware == MatchSame && d.Signature == MatchSame
}

// stateDirWarnings warns of problems with the state directory that do not stop the board.
func stateDirWarnings(s State) []problem.Problem {
	var all []problem.Problem
	if s.Disk.Memory != "" && s.Want.AcceptsLoss {
		all = append(all, problem.DiskMemory.Found(fmt.Sprintf("the state directory is in RAM (%s), which the "+
			"profile allows with `accept_data_loss`. A power cut erases all data on this board. Boards that lose "+
			"their data at the same time create a new, empty cluster", s.Disk.Memory)))
	}
	if s.Disk.Fixed != "" && s.Row != NoDisk {
		all = append(all, problem.DiskFixed.Found(s.Disk.Fixed+". Muster will not be able to move data from there to "+
			"the archive when it needs to").
			Because(problem.MakeDirectoryPlain.Remedy()))
	}
	if s.Disk.Errors > 0 {
		// Omit the error count. It may grow constantly, and each new text is logged and written to this same disk.
		all = append(all, problem.DiskErrors.Found("the kernel reported errors in the file system that stores this "+
			"board's data"))
	}
	return Warn(all...)
}

// inMemory reports whether a power cut would empty the state directory and the profile does not accept that. Founding
// needs durable promises: boards that lose theirs together found a second cluster without noticing.
func inMemory(w Want, d Disk) bool { return d.Memory != "" && !w.AcceptsLoss }
