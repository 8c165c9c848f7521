package bootstrap

import (
	"muster/internal/problem"
)

// orYield offers `agent yield` after a milder remedy.
func orYield(milder problem.Remedy) problem.Remedy { return milder.Then(problem.GiveUpData.Remedy()) }

// archiveData moves the data directory into the archive, after stopping etcd.
func archiveData(s State, row Row, say string) Action {
	switch s.Etcd.Proc {
	case ProcUnknown:
		return Action{Do: Wait, Row: row, Why: say + ". Checking whether etcd is still running"}
	case ProcStarting, ProcRunning:
		return Action{Do: Stop, Row: row, Why: say}
	}
	if staysOut(s) && s.Disk.Hardware == MatchSame {
		return Action{Do: ArchiveData, Row: Leave, Why: say + ". Moving the data to the archive, which completes " +
			"leaving the cluster", Leaves: true,
			Cause: row}
	}
	return Action{Do: ArchiveData, Row: row, Why: say + ". Moving any data to the archive and continuing as an empty board",
		Cause: row}
}

const awaitsQuorumRead = ". Within a minute, Muster will either fix this automatically or show the next step in " +
	"the status"

// archiveIf archives the data once a live quorum or the owner has confirmed that it is obsolete. Otherwise the board
// waits quorumReadWait for the quorum, and then holds.
func archiveIf(s State, row Row, confirmed bool, say string, hint problem.Remedy) Action {
	if confirmed {
		return archiveData(s, row, say)
	}
	if s.Request != RequestYield && !s.Here.IsZero() && s.Now.Sub(s.Here) < quorumReadWait {
		return Action{Do: Wait, Row: row, Why: say + awaitsQuorumRead,
			WaitsFor: []string{"cluster"}, Again: recheckInterval}
	}
	return awaitYield(s, row, say, hint)
}

// awaitYield holds until the owner runs `agent yield`, and then archives the data.
func awaitYield(s State, row Row, say string, hint problem.Remedy) Action {
	if s.Request == RequestYield {
		return archiveData(s, row, say)
	}
	return hold(row, say, hint)
}
