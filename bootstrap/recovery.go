package bootstrap

import (
	"fmt"
	"slices"
	"time"

	"muster/bootstrap/founding"
	"muster/internal/problem"
)

// RecoverRefusal returns why this board must not make a new cluster from its data now, or "". Only the owner knows that
// a board which is off, or a replaced disk, will never return. The board checks everything else itself, and refuses
// while the old cluster works or still could.
func RecoverRefusal(s State) string { return recoverProblem(s).Text() }

func recoverProblem(s State) problem.Problem {
	if s.From != "" {
		return restoreRefusal(s)
	}
	e := tallyVoters(s)
	off, here := recoveryBlockers(s)
	switch {
	case s.Disk.State != DiskMember || s.Disk.Cluster == "":
		return noDataRefusal(s)
	case successorMayBeNewer(s):
		return laterGenerationRefusal(s)
	case s.Etcd.Proc != ProcRunning:
		return problem.SourceIdle.Refuses("etcd is not running on this board, and a recovery from the board's " +
			"data needs it")
	case lacksData(s.Etcd.Learner, s.Disk.Log):
		return problem.RequestRefused.Found("this board is a learner and has not received the cluster's data yet. " +
			"Recover from a voter or a snapshot instead")
	case s.Self.PeerURL == "":
		return problem.RequestRefused.Found(noAddressWhy)
	case s.Etcd.Quorum == QuorumHeld:
		return problem.QuorumWorks.Refuses("the cluster has a quorum")
	case s.Cluster.known(s.Now):
		return problem.QuorumLately.Refuses(fmt.Sprintf("the cluster still had a quorum %s ago",
			s.Now.Sub(s.Cluster.AsOf).Round(time.Second)))
	case healthySeen(s):
		// Gossip shows the last metadata of a board without power until it gives the board up.
		return problem.QuorumLately.Refuses("this board cannot reach a quorum, but another member still had a leader " +
			"when it last reported")
	case !lasts(s.Leaderless, s.Now, lostAfter):
		return problem.QuorumLately.Refuses("the cluster may still elect a leader")
	case e.voters > 1 && e.on > e.voters/2:
		why := fmt.Sprintf("%d of %d voters are online with their data, which is enough for a quorum",
			e.on, e.voters)
		if len(e.idle) > 0 {
			why = fmt.Sprintf("%d of %d voters are online and may still form a quorum, although etcd is not running on %s",
				e.on, e.voters, someOf(e.idle))
		}
		return problem.VotersSuffice.Refuses(why)
	case len(here) > 0 && !slices.ContainsFunc(holders(s), func(p Peer) bool {
		return s.declaredGone(p.ID, p.Name, peerName(s, p))
	}):
		return goneIsOn(here).Because(problem.GoneLately.Remedy())
	case len(here) > 0:
		return goneIsOn(here)
	case len(off) > 0:
		return mayHaveNewer(s, off)
	}
	return newerDataRefusal(s)
}

// laterGenerationRefusal explains why successorMayBeNewer forbids a recovery.
func laterGenerationRefusal(s State) problem.Problem {
	if superseded(s) {
		return problem.GenerationEarlier.Refuses("this board's data is from before the cluster was last recovered or " +
			"restored")
	}
	return problem.GenerationLater.Refuses("the cluster has already been recovered or restored, and the newer " +
		"cluster is on " + peerName(s, *peerWithOtherData(s, clusterID(s.Plan))))
}

// LostForGood reports whether this board's cluster can never have a quorum again: all voters' boards are on, most of
// them without their data, and the cluster has been leaderless for replace_after.
func LostForGood(s State) bool {
	if !Survives(s) {
		return false
	}
	if s.Founding.Rival != nil {
		// The fleet has another cluster, so the local data may belong to a former one.
		return false
	}
	if s.Etcd.Proc != ProcRunning {
		// Only a running member can observe that there is no leader, and a recovery from its data needs it too.
		return false
	}
	if witnessedAsRemoved(s) {
		// The cluster has gone on without this member, so the member list here is out of date.
		return false
	}
	e := tallyVoters(s)
	if !e.lostForGood() {
		// Enough voters may still have their data to form a quorum.
		return false
	}
	if e.on+len(e.blank) != e.voters {
		// A voter that is offline may have newer data, and only the operator can declare it gone.
		return false
	}
	if off, _ := recoveryBlockers(s); len(off) > 0 {
		// The same holds for a learner, whose promotion this member may have missed.
		return false
	}
	after := replaceAfter(s)
	if after <= 0 {
		// A profile says that voters are never replaced automatically.
		return false
	}
	return lasts(s.Leaderless, s.Now, after)
}

// witnessedAsRemoved reports whether a witness knows that the cluster has gone on without this board's member.
func witnessedAsRemoved(s State) bool {
	return slices.ContainsFunc(s.WitnessAnswers, func(r WitnessAnswer) bool {
		return slices.ContainsFunc(r.MemberHosts, func(o MemberHost) bool { return o.Member == s.Disk.Member && o.Removed })
	})
}

// Survives reports whether a new cluster may be made from the local data: it belongs to the fleet's present cluster, as
// far as this board knows, and that cluster has no known quorum.
func Survives(s State) bool {
	if s.Disk.State != DiskMember {
		return false
	}
	if s.Plan == nil || s.Disk.Cluster != clusterID(s.Plan) {
		// Raft terms restart in each generation, so another cluster's log cannot be ranked against the survivors' logs.
		return false
	}
	if successorMayBeNewer(s) {
		// The cluster has been recovered already, and its successor may have later writes.
		return false
	}
	// A cluster that has a quorum, or had one a moment ago, needs no recovery.
	return s.Etcd.Quorum != QuorumHeld && !s.Cluster.known(s.Now)
}

// newerDataRefusal refuses if any other source may have newer data than this board.
func newerDataRefusal(s State) problem.Problem {
	if s.Chosen {
		return problem.Problem{}
	}
	unranked := unrankedHolders(s)
	if _, known := s.Survivors[s.Self.ID]; !known {
		unranked = holders(s)
	}
	if len(unranked) > 0 {
		p := unranked[0]
		return problem.SourceUnranked.Refuses(peerName(s, p) + " also has data, and Muster cannot tell whether it " +
			"is newer").On(p.ID)
	}
	return newerSourceRefusal(s, memberSource(s, s.Self.ID))
}

const noAddressWhy = "this board has no IP address, so it cannot check what data the other boards have"

// mayHaveNewer begins its remedy with any sign that these boards are on, because --gone would then make a second
// cluster.
func mayHaveNewer(s State, boards []string) problem.Problem {
	sign := hiddenClue(s)
	if s.Self.Lacks != "" {
		sign = s.Self.offNetwork()
	}
	return problem.RequestRefused.Found(someOf(boards) + " may have newer data, which the recovered cluster would lack").
		Because(sign.Then(problem.HoldersMayReturn.Remedy()))
}

func goneIsOn(boards []string) problem.Problem {
	return problem.GoneIsOn.Refuses("--gone is only for lost boards, but these are online or were a moment " +
		"ago: " + someOf(boards))
}

func (s State) declaredGone(names ...string) bool {
	return slices.ContainsFunc(s.Gone, func(g string) bool { return slices.Contains(names, g) })
}

// recoveryBlockers names the members' boards that block a recovery. Those in off are off, not declared gone, and may
// return with data. Those in here were declared gone but are on, or were a moment ago. A learner counts once it has
// started, because it may have become a voter and acknowledged writes since this board last heard from the leader.
func recoveryBlockers(s State) (off, here []string) {
	for _, m := range storedMembers(s) {
		host, known := hostOf(s, m.ID)
		if m.Learner && !m.Started {
			continue
		}
		if m.ID == s.Disk.Member || known && lostDisk(s, host) {
			continue
		}
		p, name := peerByID(s.Peers, host.Board), nameOf(s, &m)
		declared := s.declaredGone(name, host.Board, m.Name)
		switch {
		case declared && p != nil && (p.Alive || s.Now.Sub(p.Since) < churnWindow):
			here = append(here, name)
		case !declared && (p == nil || !p.Alive):
			off = append(off, name)
		}
	}
	return off, here
}

// holders returns the other living boards that hold data of this board's cluster.
func holders(s State) (list []Peer) {
	for _, p := range s.Peers {
		if !p.Alive || !p.Data {
			continue
		}
		if lacksData(p.Role == "learner", p.Log) {
			// A learner has a data directory before it has received anything.
			continue
		}
		if s.Disk.Cluster != "" && p.Cluster != s.Disk.Cluster {
			// The data is another cluster's. If this board's disk names no cluster, the data of any cluster counts.
			continue
		}
		list = append(list, p)
	}
	return list
}

func dataHolders(s State) (names []string) {
	for _, p := range holders(s) {
		names = append(names, peerName(s, p))
	}
	return names
}

// continueRecovery returns the next step of a recovery. The old data is untouched until the new data is complete, and
// the recovery is cancelled if the old cluster answers.
func continueRecovery(s State) Action {
	if s.Disk.Intent.From != "" {
		return continueRestore(s)
	}
	if s.Cluster.known(s.Now) {
		return Action{Do: Pledge, Row: Recover, Why: "the cluster has a quorum again, so the recovery is cancelled",
			Again: recheckInterval}
	}
	if by := otherRecoverer(s); by != "" {
		return Action{Do: Pledge, Row: Recover, Why: by + " is already creating the new cluster, so the recovery on " +
			"this board is cancelled",
			Again: recheckInterval}
	}
	say := recoverWhy(s.Disk.Intent.From)
	switch {
	case s.Self.PeerURL == "":
		return noAddress(s)
	case !lasts(s.Here, s.Now, lostAfter):
		// After a power cut the other voters may return with their data.
		return Action{Do: Wait, Row: Recover, Why: say + ". Checking first whether the old cluster is still running",
			WaitsFor: []string{"cluster"}, Again: recheckInterval}
	}
	a := archiveData(s, Recover, say)
	if a.Do == ArchiveData {
		a.Why, a.Remake = say, true
	}
	return a
}

// otherRecoverer names another board that is making or has made a new cluster, or returns "". If two boards got the
// request at the same time, the lower ID continues.
func otherRecoverer(s State) string {
	for _, p := range s.Peers {
		made := hasSuccessor(s) && p.Healthy && p.Cluster == clusterID(s.Founding.Rival)
		if p.Alive && (made || p.State == Recover && p.ID < s.Self.ID) {
			return peerName(s, p)
		}
	}
	return ""
}

func recoverWhy(snapshot string) string {
	if snapshot != "" {
		return "as requested, this board is creating a new cluster from snapshot " + snapshot
	}
	return "as requested, this board is creating a new cluster from its data"
}

// NextPlan returns the plan of the cluster that a recovery creates. Former names the present cluster and WrittenOff its
// voters, so that the other boards leave it for the new one.
func NextPlan(s State, f founding.Founder, token string) founding.Plan {
	next := founding.Plan{Cluster: s.Want.Cluster, Generation: 2, Token: token, Founders: []founding.Founder{f},
		WrittenOff: writesOff(s)}
	if s.Plan != nil {
		next.Generation, next.Heartbeat, next.Former = s.Plan.Generation+1, s.Plan.Heartbeat, s.Plan.Former
	}
	next.Former = append(slices.Clip(next.Former), ownCluster(s))
	return next
}

// RecoversByProfile reports whether this board requests a recovery in the owner's name (`heal.recover: proven`). Every
// surviving board does, and the board with the newest source carries it out once.
func RecoversByProfile(s State) bool { return s.Want.RecoverProven && LostForGood(s) }
