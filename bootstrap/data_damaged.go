package bootstrap

import (
	"slices"
	"strings"
	"time"

	"muster/internal/problem"
)

// decideDamaged handles data that etcd cannot use. The data is archived only if the other voters hold the quorum.
func decideDamaged(s State, why string) Action {
	return archiveIf(s, Damaged, quorumWithoutMe(s), "the data directory is damaged ("+orUnknown(why)+")", damageRemedy(s))
}

// damageRemedy is for damaged data that no quorum of the other voters replaces.
func damageRemedy(s State) problem.Remedy {
	switch {
	case tallyVoters(s).voters == 1 && singleVoter(s):
		return problem.OnlyVoterDamaged.Remedy()
	case otherVotersOn(s):
		return problem.VotersDamaged.Remedy()
	}
	return orYield(problem.DataUnjudged.Remedy())
}

// otherVotersOn reports whether other voters are known, and none of their boards is off.
func otherVotersOn(s State) bool {
	if e := tallyVoters(s); e.voters > 0 {
		return e.voters > 1 && e.off == 0
	}
	// The member list has gone with the data.
	other := func(o MemberHost) bool { return o.Board != s.Self.ID && !o.Removed }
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

// decideDataMissing handles a board whose member has run before and whose data is gone.
func decideDataMissing(s State) Action {
	return archiveIf(s, Damaged, quorumWithoutMe(s),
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

// holdConflictingLog blocks a board whose log has committed entries that the other members lack, until the operator has
// chosen a side.
func holdConflictingLog(s State) Action {
	a := awaitYield(s, Damaged, "this board's raft log has committed entries that the other members do not have. One "+
		"side has lost writes, and this board may have the correct data. etcd reported: "+s.Etcd.LastWords,
		orYield(problem.LogsConflict.Remedy(logPositions(s))))
	a.Again = max(s.Etcd.RetryAt.Sub(s.Now), time.Millisecond)
	return a
}
