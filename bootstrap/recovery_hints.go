package bootstrap

import (
	"cmp"
	"slices"
	"strings"

	"muster/internal/problem"
)

// snapshotRemedy says how to go on from a snapshot when no living board has data. It returns no remedy where such a
// request would be refused.
func snapshotRemedy(s State) problem.Remedy {
	s.Succession = Succession{}
	s.Gone = mayHoldData(s)
	if s.Plan == nil || s.Disk.State != DiskEmpty || clusterSeen(s) || restoreRefusal(s).ID != "" {
		return problem.Remedy{}
	}
	source, powerOn := newestOnline(s)
	snapshot, where, find := source.argument(), "on "+source.Name, problem.Remedy{}
	switch {
	case source.Kind == 0:
		snapshot, where = "FILE", "with a snapshot that you saved"
	case source.Snapshot == "":
		snapshot, find = "SNAPSHOT", problem.FindSnapshot.Remedy(source.Name)
	}
	remedy := problem.RecoverFromSnapshot.Remedy(snapshot, where)
	if len(s.Gone) > 0 {
		remedy = problem.RecoverFromSnapshotWithout.Remedy(someOf(s.Gone), snapshot+goneFlags(s.Gone), where)
	}
	return remedy.Then(find).At(cmp.Or(source.Board, s.Self.ID)).After(powerOn)
}

// newestOnline returns the newest source on an online board, or the zero value. If an offline board has a newer one, it
// also returns the step that must come before any recovery.
func newestOnline(s State) (online Source, powerOn problem.Remedy) {
	all := sources(s)
	online = newest(all, func(a Source) bool { return a.Online })
	offline := newest(all, func(a Source) bool { return !a.Online && (online.Kind == 0 || a.newerThan(online)) })
	return online, offline.powerOn()
}

// allDataLostRemedy names the newest snapshot, if the fleet knows of one.
func allDataLostRemedy(s State) problem.Remedy {
	s.Succession = Succession{}
	source, powerOn := newestOnline(s)
	if source.Snapshot == "" {
		return problem.AllDataGone.Remedy().After(powerOn)
	}
	return problem.SnapshotRemains.Remedy(source.argument(), source.Name).At(source.Board).After(powerOn)
}

// remainingDataRemedy is for a cluster that has survivors. It also explains why `heal.recover: proven` does not act
// while the newest snapshot is offline. Gossip has only the positions that the members have applied, which is enough
// for a hint.
func remainingDataRemedy(s State) problem.Remedy {
	s.Survivors = map[string]LogPosition{}
	if Survives(s) {
		s.Survivors[s.Self.ID] = s.Disk.Log
	}
	for _, p := range holders(s) {
		s.Survivors[p.ID] = p.Log
	}
	_, powerOn := newestOnline(s)
	return problem.RecoverFromRest.Remedy().After(powerOn)
}

// noDataRefusal tells a board without data where a recovery can start.
func noDataRefusal(s State) problem.Problem {
	const lacks = "this board has no cluster data"
	usable := func(p Peer) bool { return p.State != Damaged }
	var on, whole, gone []string
	for _, p := range holders(s) {
		name := peerName(s, p)
		if s.declaredGone(name, p.ID) {
			gone = append(gone, name) // gossip takes some seconds to give a board up
			continue
		}
		on = append(on, name)
		if usable(p) {
			whole = append(whole, name)
		}
	}
	switch {
	case s.Disk.State == DiskDamaged && !slices.ContainsFunc(holders(s), usable):
		return problem.RequestRefused.Found("this board's data is damaged, and no other online board has usable data").
			Because(damageRemedy(s))
	case s.Disk.ownLogFails() && !slices.ContainsFunc(holders(s), usable):
		return problem.RequestRefused.Found("this board's raft log cannot be read, and no other online board has usable data").
			Because(problem.LogUnreadable.Remedy())
	case s.Secret.Left: // the voters are out of sight, not lost
		return problem.RequestRefused.Found(lacks + ", and did not receive the fleet's new secret").
			Because(problem.SecretLost.Remedy())
	case on != nil:
		next := append(whole, on...)[0] // a board with damaged data would only refuse in turn
		return problem.SourceElsewhere.Refuses(lacks, strings.Join(on, ", "), next).At(s.idsOf(next)...)
	case gone != nil:
		return goneIsOn(gone)
	}
	return problem.RequestRefused.Found(lacks + ", and neither does any other online board").
		Because(problem.SourceOff.Remedy().Then(snapshotRemedy(s).Else(problem.SourceSnapshot.Remedy())))
}
