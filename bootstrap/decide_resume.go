package bootstrap

import (
	"fmt"

	"muster/internal/problem"
)

// resume finishes the operation that the previous agent began.
func resume(s State) Action {
	switch s.Disk.Intent.Do {
	case IntentFound:
		return resumeFound(s)
	case IntentJoin:
		return resumeJoin(s)
	case IntentRecover:
		return continueRecovery(s)
	case IntentArchive:
		return archiveData(s, Resume, "resuming the interrupted archiving of this board's data")
	}
	return hold(Resume, fmt.Sprintf("the step %q was interrupted, and this version of Muster cannot resume it",
		s.Disk.Intent.Do),
		problem.StepUnknown.Remedy())
}

// resumeFound repeats a founder's first start. That is safe, because a member without a log has answered nobody.
func resumeFound(s State) Action {
	if s.Disk.State == DiskMember {
		return decideMember(s)
	}
	switch {
	case s.Plan == nil || s.Plan.Digest() != s.Disk.Intent.Plan:
		return awaitYield(s, Resume,
			"etcd's first start was interrupted, and the bootstrap plan is no longer on this board. etcd cannot "+
				"start without that list of initial members",
			orYield(problem.PlanMissing.Remedy()))
	case !planNamesMe(s):
		return archiveIf(s, Resume, quorumWithoutMe(s),
			"etcd's first start was interrupted, and the bootstrap plan does not list this installation of the board "+
				"as an initial member",
			unjudgedRemedy(s))
	}
	a := startFounder(s, Resume, "etcd's first start was interrupted, and is being retried")
	a.Clear = a.Do == Start && s.Disk.State != DiskEmpty
	return a
}

// resumeJoin repeats a joining member's first start if the seat still exists. The intent proves that the seat was
// offered to this life.
func resumeJoin(s State) Action {
	if s.Disk.State == DiskMember {
		return decideMember(s)
	}
	if s.Etcd.Proc == ProcStarting || s.Etcd.Proc == ProcRunning {
		return etcdStatus(s, startedAs(s, JoinSeated), seatedWhy)
	}
	if s.Self.PeerURL == "" {
		return noAddress(s)
	}
	if !s.Cluster.known(s.Now) {
		// The cluster that gave the seat may have been replaced. The new quorum then says that the seat is gone.
		if a, ok := checkOtherPlan(s); ok {
			return a
		}
		return Action{Do: Wait, Row: Resume, Why: "this board was interrupted while joining the cluster. Waiting for " +
			"a quorum to confirm that it is still in the member list",
			WaitsFor: []string{"cluster"}}.advise(problem.OtherVotersOff.Remedy())
	}
	m := findMember(s.Cluster.Members, s.Disk.Intent.Member)
	if m == nil || m.Started || m.PeerURL != s.Self.PeerURL {
		return archiveData(s, Resume, "this board was interrupted while joining the cluster, and its entry in the "+
			"member list is no longer valid")
	}
	a := join(s, m, Resume)
	a.Clear = a.Do == Start && s.Disk.State != DiskEmpty
	return a
}

// unfinished reports whether the data directory is left over from a first start by this board that never created a log.
// Such a member has answered nobody.
func unfinished(d Disk) bool {
	if d.Intent.Do != IntentFound && d.Intent.Do != IntentJoin {
		// The intent is stored before a first start, so without it the files came from somewhere else.
		return false
	}
	if d.Born {
		// The member has had a log, so a missing one means that data was lost.
		return false
	}
	// An interrupted first start may leave an unreadable database, which looks like damage.
	return d.State == DiskUnborn || d.State == DiskDamaged && d.Unlogged
}
