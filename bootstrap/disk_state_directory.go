package bootstrap

import (
	"fmt"
	"slices"
	"strings"
	"time"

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
	return hold(NoDisk, say, problem.StateInMemory.Remedy())
}

// fixed holds a board without a member whose data directory cannot be renamed, and so could never be archived.
func fixed(s State) Action {
	return hold(NoDisk, s.Disk.Fixed+". Data cannot be moved from there to the archive, so this board will not "+
		"create or join a cluster", problem.MakeDirectoryPlain.Remedy())
}

// unreadable holds a board whose data directory cannot be read. A link in its place is one cause.
func unreadable(s State) Action {
	why, remedy := "the data directory cannot be read: "+orUnknown(s.Disk.Why), problem.DataUnreadable.Remedy()
	switch {
	case s.Disk.Fixed != "":
		why, remedy = why+", and "+s.Disk.Fixed, problem.MakeDirectoryPlain.Remedy()
	case s.Disk.ownLogFails() && s.Disk.Intent.Do == IntentSetAside:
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

// stateDirectory warns of problems with the state directory that do not stop the board.
func stateDirectory(s State) []Warning {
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

// damaged handles data that etcd cannot use. The data is archived only if the other voters hold the quorum.
func damaged(s State, why string) Action {
	return archiveIf(s, Damaged, withoutMe(s), "the data directory is damaged: "+orUnknown(why), damageRemedy(s))
}

// damageRemedy is for damaged data that no quorum of the other voters replaces.
func damageRemedy(s State) problem.Remedy {
	switch {
	case electorateOf(s).voters == 1 && singleVoter(s):
		return problem.OnlyVoterDamaged.Remedy()
	case otherVotersOn(s):
		return problem.VotersDamaged.Remedy()
	}
	return orYield(problem.DataUnjudged.Remedy())
}

// otherVotersOn reports whether other voters are known, and none of their boards is off.
func otherVotersOn(s State) bool {
	if e := electorateOf(s); e.voters > 0 {
		return e.voters > 1 && e.off == 0
	}
	// The member list has gone with the data.
	other := func(o Bearer) bool { return o.Board != s.Self.ID && !o.Removed }
	return slices.ContainsFunc(memberHosts(s), other) && len(missingHosts(s)) == 0
}

// byVoters chooses the remedy by whether there may be a voter to switch on.
func byVoters(s State, someOff, allOn problem.Remedy) problem.Remedy {
	if otherVotersOn(s) {
		return allOn
	}
	return someOff
}

func unjudgedRemedy(s State) problem.Remedy {
	return orYield(byVoters(s, problem.DataUnjudged.Remedy(), problem.VotersSilent.Remedy()))
}

func goneRemedy(s State) problem.Remedy {
	return byVoters(s, orYield(problem.DataGone.Remedy()), problem.DataGoneVotersOn.Remedy())
}

// lost handles a board whose member has run before and whose data is gone.
func lost(s State) Action {
	return archiveIf(s, Damaged, withoutMe(s),
		"etcd has run on this board before, but its data directory is missing", goneRemedy(s))
}

// logPositions lists the log position of each living member as term/entry. When members differ, only the owner can pick
// a side, and the positions show how much each choice would lose.
func logPositions(s State) string {
	parts := []string{"this board " + s.Disk.Log.String()}
	for _, p := range s.Peers {
		if p.Alive && p.Member != "" && s.Disk.Cluster != "" && p.Cluster == s.Disk.Cluster {
			parts = append(parts, p.Name+" "+p.Log.String())
		}
	}
	return strings.Join(parts, ", ")
}

// conflicting holds a log with committed entries that the other members lack, until the owner has chosen a side.
func conflicting(s State) Action {
	a := awaitYield(s, Damaged, "this board's raft log has committed entries that the other members do not have. One "+
		"side has lost writes, and this board may have the correct data. etcd reported: "+s.Etcd.LastWords,
		orYield(problem.LogsConflict.Remedy(logPositions(s))))
	a.Again = max(s.Etcd.RetryAt.Sub(s.Now), time.Millisecond)
	return a
}
