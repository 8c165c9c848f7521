package bootstrap

import (
	"cmp"
	"slices"
	"strings"

	"muster/internal/problem"
	"muster/internal/quote"
)

// snapshotRemedy says how to go on from a snapshot when no living board has data. It returns no remedy where such an
// order would be refused.
func snapshotRemedy(s State) problem.Remedy {
	s.Gone = nil
	s.Gone = mayHoldData(s)
	if s.Plan == nil || s.Disk.State != DiskEmpty || clusterSeen(s) || restoreRefusal(s).ID != "" {
		return problem.Remedy{}
	}
	snapshot, where, newest := "FILE", "with a snapshot that you saved", int64(0)
	if k := newestKept(s); k.Name != "" {
		snapshot, where, newest = k.Name, "on "+BoardNames(s)[s.Self.ID], k.Revision
	}
	keeper, find := s.Self.ID, problem.Remedy{}
	for _, p := range s.Peers {
		if p.Alive && p.Snapshot > newest {
			snapshot, where, newest = "SNAPSHOT", "on "+peerName(s, p), p.Snapshot
			keeper, find = p.ID, problem.FindSnapshot.Remedy(peerName(s, p))
		}
	}
	if r, found := usableRescue(s); found {
		snapshot, where = quote.Shell(r.Snapshot), "on "+r.Name
		keeper, find = r.Board, problem.Remedy{}
	}
	if len(s.Gone) == 0 {
		return problem.RecoverFromSnapshot.Remedy(snapshot, where).Then(find).At(keeper).After(powerOnRescuer(s))
	}
	arguments := snapshot
	for _, name := range s.Gone {
		arguments += " --gone " + quote.Shell(name)
	}
	return problem.RecoverFromSnapshotWithout.Remedy(someOf(s.Gone), arguments, where).Then(find).At(keeper).
		After(powerOnRescuer(s))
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
		return problem.OrderRefused.Found("this board's data is damaged, and no other online board has usable data").
			Because(damageRemedy(s))
	case s.Disk.ownLogFails() && !slices.ContainsFunc(holders(s), usable):
		return problem.OrderRefused.Found("this board's raft log cannot be read, and no other online board has usable data").
			Because(problem.LogUnreadable.Remedy())
	case s.Secret.Left: // the voters are out of sight, not lost
		return problem.OrderRefused.Found(lacks + ", and did not receive the fleet's new secret").
			Because(problem.SecretLost.Remedy())
	case on != nil:
		next := append(whole, on...)[0] // a board with damaged data would only refuse in turn
		return problem.SourceElsewhere.Refuses(lacks, strings.Join(on, ", "), next).At(s.idsOf(next)...)
	case gone != nil:
		return goneIsOn(gone)
	}
	return problem.OrderRefused.Found(lacks + ", and neither does any other online board").
		Because(problem.SourceOff.Remedy().Then(cmp.Or(snapshotRemedy(s), problem.SourceSnapshot.Remedy())))
}
