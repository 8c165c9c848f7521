package bootstrap

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/bootstrap/founding"
	"muster/internal/problem"
	"muster/internal/quote"
)

// A restore makes a new cluster from a snapshot, on request. A snapshot file beside the profile has the same effect
// (recovery_restore_file.go).

// snapshotRefusal returns why the snapshot s.From must not become the new cluster: it is missing, or of another fleet.
func snapshotRefusal(s State) problem.Problem {
	if s.From == "" || s.Plan == nil || ClusterWorks(s) {
		return problem.Problem{}
	}
	k, found := requestedSnapshot(s)
	switch {
	case !found:
		return problem.SnapshotNotKept.Refuses("this board has no snapshot named " + s.From)
	case !k.Readable:
		return problem.RequestRefused.Found("the metadata of snapshot " + k.Name + " cannot be read, so Muster " +
			"cannot tell which cluster it belongs to. Choose another snapshot")
	case k.Cluster != "" && k.Cluster != clusterID(s.Plan) && !slices.Contains(s.Plan.Former, k.Cluster):
		return problem.RequestRefused.Found(k.Name + " is a snapshot of cluster " + k.Cluster + ", which does not " +
			"belong to this fleet. Choose another snapshot")
	}
	return problem.Problem{}
}

func requestedSnapshot(s State) (k KeptSnapshot, found bool) {
	i := slices.IndexFunc(s.Kept, func(k KeptSnapshot) bool { return k.Name == s.From })
	if i < 0 {
		return KeptSnapshot{}, false
	}
	return s.Kept[i], true
}

// restoreRefusal is RecoverRefusal for a snapshot. Either the cluster works and may be replaced, or it cannot regain
// its quorum and all of its remaining data has been ranked.
func restoreRefusal(s State) problem.Problem {
	_, ranked := s.Survivors[s.Self.ID]
	switch {
	case s.Self.PeerURL == "":
		return problem.RequestRefused.Found(noAddressWhy)
	case s.Unnamed && clusterSeen(s):
		return problem.QuorumLately.Refuses("the cluster still had a leader a moment ago")
	case clusterSeen(s):
		return replaceRefusal(s)
	case s.Disk.State == DiskEmpty && s.Disk.Born:
		return problem.OwnDataMissing.Refuses("this board had cluster data, which is now missing")
	case restoredByHand(s):
		return problem.RequestRefused.Found(anotherClusterWhy(s, ownCluster(s))).Because(restoredRemedy(s))
	case hasOwnData(s) && (!ranked || !Survives(s)):
		return problem.OwnDataUnranked.Refuses("this board still has cluster data, and Muster cannot tell whether it " +
			"is newer than the snapshot")
	}
	if unranked := unrankedHolders(s); len(unranked) > 0 {
		return problem.OtherDataUnranked.Refuses(peerName(s, unranked[0]) + " still has cluster data, and Muster " +
			"cannot tell whether it is newer than the snapshot").On(unranked[0].ID)
	}
	if hasSurvivors(s) {
		if refusal := survivorsRefusal(s); refusal.ID != "" {
			return refusal
		}
	}
	switch off := mayHoldData(s); {
	case len(off) > 0 && s.Unnamed && !hasSurvivors(s):
		return noDataRefusal(s)
	case len(off) > 0:
		return mayHaveNewer(s, off)
	case !s.Unnamed:
		return problem.Problem{}
	case successorMayBeNewer(s):
		return laterGenerationRefusal(s)
	}
	k, _ := requestedSnapshot(s)
	return newerSourceRefusal(s, namedSnapshotSource(s, s.Self.ID, k))
}

// hasSurvivors reports whether an online board has data that a snapshot would replace.
func hasSurvivors(s State) bool { return hasOwnData(s) || len(holders(s)) > 0 }

// survivorsRefusal refuses a snapshot while the online members may still get a quorum.
func survivorsRefusal(s State) problem.Problem {
	var lately []string
	for _, p := range s.Peers {
		name := peerName(s, p)
		if !p.Data || p.Cluster != ownCluster(s) || !s.declaredGone(p.ID, p.Name, name) {
			continue
		}
		if p.Alive {
			return goneIsOn([]string{name})
		}
		if s.Now.Sub(p.Since) < churnWindow {
			lately = append(lately, name)
		}
	}
	if len(lately) > 0 {
		return goneIsOn(lately).Because(problem.GoneLately.Remedy())
	}
	if !quorumIsOn(s) {
		return problem.Problem{}
	}
	others := dataHolders(s)
	switch {
	case voterCount(ReportedMembers(s)) != 1:
		return problem.VotersSuffice.Refuses("enough voters for a quorum are online with their data")
	case len(others) > 0:
		// It would not leave its cluster for the new one, because it is a majority by itself.
		return problem.OnlyVoterIsOn.Refuses("the only voter is online with its data", others[0],
			quote.Shell(others[0])).At(s.idsOf(others[0])...)
	case !lasts(s.Leaderless, s.Now, lostAfter):
		return problem.QuorumLately.Refuses("the cluster may still elect a leader")
	}
	return problem.Problem{}
}

// replaceRefusal refuses if a snapshot must not replace a cluster that has worked lately. Only s.Written comes from a
// read that was made for this request.
func replaceRefusal(s State) problem.Problem {
	other := peerWithOtherData(s, ownCluster(s))
	switch {
	case s.Plan == nil || s.Disk.Intent.Do != "" || s.Disk.State != DiskEmpty && s.Disk.State != DiskMember:
		return problem.NoPlaceYet.Refuses("the cluster was working recently, and this board is not currently a " +
			"working member or standby of it")
	case other != nil:
		return problem.OtherClusterNewer.Refuses(fmt.Sprintf("%s has data of another cluster (%s), which may be "+
			"newer than the snapshot", peerName(s, *other), other.Cluster)).On(other.ID)
	case s.Replace, s.Written == KeysNone:
		return problem.Problem{}
	case s.Written == KeysUnknown:
		return problem.WritesUnknown.Refuses("the cluster was working recently, but did not respond when asked " +
			"whether clients have written to it")
	}
	return problem.ClusterWritten.Refuses("the cluster has a quorum and clients have written to it")
}

// mayHoldData names the boards that are off, may have data of the fleet's cluster, and were not declared gone.
func mayHoldData(s State) (off []string) {
	add := func(board, name string) {
		if !s.declaredGone(board, name) && !slices.Contains(off, name) {
			off = append(off, name)
		}
	}
	for _, p := range s.Peers {
		switch {
		case p.Alive:
		case s.Plan == nil && p.Data:
			// Without a plan this board does not know the members, so any board that last showed data counts.
			add(p.ID, peerName(s, p))
		case awaitsRestore(s) && p.Life == s.Plan.Restorer:
			// That board may have created the cluster from its file before it went offline.
			add(p.ID, peerName(s, p))
		}
	}
	if s.Plan == nil || awaitsRestore(s) {
		return off
	}
	for _, o := range memberHosts(s) {
		p := peerByID(s.Peers, o.Board)
		name := s.nameByID(o.Board)
		if p != nil {
			name = peerName(s, *p) // boards may share a host name
		}
		if o.Board != s.Self.ID && !lostDisk(s, o) && (p == nil || !p.Alive) {
			add(o.Board, name)
		}
	}
	return off
}

// ClusterWorks reports whether a quorum of the fleet's cluster has answered, or a member reports a leader.
func ClusterWorks(s State) bool { return clusterSeen(s) }

// beginRecovery stores the intent to recover, so that it survives a power cut.
func beginRecovery(s State, from string, displaces bool) Action {
	in := Intent{Do: IntentRecover, Cluster: ownCluster(s), From: from, Displaces: displaces, Gone: s.Disk.Intent.Gone}
	if s.Request == RequestRecover {
		in.Gone = strings.Join(s.Gone, " ")
		in.OverSurvivors = from != "" && !clusterSeen(s) && hasSurvivors(s)
	}
	return Action{Do: Pledge, Row: Recover, Why: recoverWhy(from), Again: recheckInterval, Intent: in}
}

// cancelRestore clears the stored intent to restore.
func cancelRestore(why string) Action {
	return Action{Do: Pledge, Row: Recover, Why: why + ", so this board will not create a new cluster",
		Again: recheckInterval}
}

// continueRestore returns the next step in making a new cluster from a snapshot.
func continueRestore(s State) Action {
	in := s.Disk.Intent
	say := recoverWhy(in.From)
	if by := otherRecoverer(s); by != "" {
		return cancelRestore(by + " is already creating the new cluster")
	}
	switch p := peerWithOtherData(s, ownCluster(s)); {
	case s.Self.PeerURL == "":
		return noAddress(s)
	case p != nil && (p.Healthy || hasSuccessor(s)):
		return cancelRestore(fmt.Sprintf("%s already belongs to cluster %s", peerName(s, *p), p.Cluster))
	case in.FromFile() && s.RestoreFile.Path != in.From:
		return cancelRestore(in.From + " was removed")
	case in.FromFile() && s.RestoreFile.Revision == 0:
		return ownFileNotReady(s, Recover)
	}
	if !in.Displaces {
		if a, open := fenceIfEmpty(s, say); open {
			return a
		}
	}
	a := archiveData(s, Recover, say)
	if a.Do == ArchiveData {
		a.Why, a.Remake = say, true
	}
	return a
}

// fenceIfEmpty ensures that the restore loses no write that the request has not accounted for: either there is no other
// data, or it was ranked and has no quorum, or the cluster is empty and fenced. It returns false once the restore can
// proceed. A cluster may appear at any time, because other boards may have been founding one when the request arrived.
func fenceIfEmpty(s State, say string) (Action, bool) {
	wait := Action{Do: Wait, Row: Recover, WaitsFor: []string{"cluster"}, Again: recheckInterval}
	ranked := s.Disk.Intent.OverSurvivors
	own := !ranked && s.Disk.State == DiskMember && !lacksData(s.Etcd.Learner, s.Disk.Log)
	switch c := s.Cluster; {
	case c.known(s.Now) && ranked:
		return cancelRestore("the cluster has a quorum again"), true
	case c.known(s.Now) && c.Keys == KeysSome:
		return cancelRestore("the cluster has a quorum and clients have written to it"), true
	case c.known(s.Now) && c.Keys == KeysNone && c.Fenced:
		return beginRecovery(s, s.Disk.Intent.From, true), true
	case c.known(s.Now) && c.Keys == KeysNone:
		return Action{Do: Fence, Row: Recover, Why: say + ". Blocking writes to the current, empty cluster first",
			Members: c.Members, Again: recheckInterval}, true
	case own && s.Etcd.Proc != ProcRunning:
		// After a power cut the quorum may need this member.
		return decideMember(s), true
	case own, clusterSeen(s), !ranked && dataHolders(s) != nil:
		wait.Why = say + ". Waiting for a quorum to confirm that the current cluster is empty"
		return wait.advise(problem.RestoreAwaitsQuorum.Remedy()), true
	case !lasts(s.Here, s.Now, lostAfter):
		wait.Why = say + ". Checking first whether the old cluster is still running"
		return wait, true
	}
	return Action{}, false
}

// AsksForKeys reports whether the agent must read if the cluster has ever taken a write, and if it is fenced.
func AsksForKeys(s State) (keys, fence bool) {
	fence = s.Disk.Intent.From != "" && !s.Disk.Intent.Displaces
	return fence || mayRestoreLate(s), fence
}

// noCluster is the placeholder in Plan.Former for an unknown predecessor, and keeps Plan.WrittenOff from being empty.
// No cluster and no member has this ID.
const noCluster = "0"

// RestoredPlan is NextPlan for a restore. The fleet may have lost its history, so the snapshot supplies it: generation
// is the snapshot's plus one, and clusters are the IDs that the snapshot names.
func RestoredPlan(s State, f founding.Founder, token string, generation uint64, clusters []string) founding.Plan {
	next := NextPlan(s, f, token)
	next.Generation, next.Displaces = max(next.Generation, generation), s.Disk.Intent.Displaces
	if s.Disk.Intent.FromFile() {
		// No command has told those clusters to give way, and one of them may still work somewhere.
		clusters = nil
	}
	known := slices.DeleteFunc(next.Former, func(id string) bool { return id == "" })
	next.Former = append(slices.DeleteFunc(slices.Clone(clusters),
		func(id string) bool { return slices.Contains(known, id) }), known...)
	if len(next.Former) == 0 {
		next.Former = []string{noCluster}
	}
	return next
}

// displaces reports whether the plan's cluster replaces the given cluster even if that one works.
func displaces(p *founding.Plan, cluster string) bool {
	return p != nil && p.Displaces && len(p.Former) > 0 && p.Former[len(p.Former)-1] == cluster
}

// displaced reports whether this board's cluster must give way to another working cluster, whatever its own state: a
// snapshot was restored over it, or its plan only awaited a restore.
func displaced(s State) bool {
	if s.Plan == nil || s.Founding.Rival == nil {
		return false
	}
	mine, theirs := clusterID(s.Plan), clusterID(s.Founding.Rival)
	if !displaces(s.Founding.Rival, mine) && !awaitsRestore(s) {
		// The other cluster may be only the test of a backup, which the real one must not give way to.
		return false
	}
	if s.Disk.State == DiskMember && s.Disk.Cluster != mine {
		// The data on this disk does not belong to the cluster that is being replaced.
		return false
	}
	// A cluster is given up only for one that works.
	return slices.ContainsFunc(s.Peers, func(p Peer) bool { return p.Alive && p.Healthy && p.Cluster == theirs })
}

// leaveDisplaced archives the data of a displaced cluster once a quorum of the new one has answered.
func leaveDisplaced(s State) Action {
	theirs := clusterID(s.Founding.Rival)
	say := fmt.Sprintf("cluster %s was replaced by cluster %s, which was restored from a snapshot", s.Disk.Cluster, theirs)
	if !s.Other.known(s.Now) || s.Other.ID != theirs {
		return Action{Do: Wait, Row: StaleData, Why: say + ". Waiting for the new cluster to respond",
			WaitsFor: []string{"cluster"}, Again: recheckInterval}
	}
	a := archiveData(s, StaleData, say)
	if a.Do == ArchiveData {
		a.Plan = s.Founding.Rival
	}
	return a
}

// awaitDisplacedPeer handles a member of the restored cluster while board p still runs in the replaced one.
func awaitDisplacedPeer(s State, p *Peer) Action {
	return Action{Do: Wait, Row: startedAs(s, Restart), WaitsFor: []string{p.Name}, Again: time.Second,
		Why: fmt.Sprintf("etcd is running in the restored cluster, but %s has not left the old cluster %s yet",
			peerName(s, *p), p.Cluster)}.advise(problem.RestoreAwaitsFollower.Remedy().At(p.ID))
}

// recoveringPeer returns a board in row recover, preferably a living one; else nil.
func recoveringPeer(s State) (found *Peer) {
	for i, p := range s.Peers {
		if p.State == Recover && (found == nil || p.Alive) {
			found = &s.Peers[i]
		}
	}
	return found
}

// fencedForRestore explains that writes are blocked because another board is restoring a snapshot over this empty
// cluster.
func fencedForRestore(s State) (Action, bool) {
	p := recoveringPeer(s)
	if p == nil {
		return Action{}, false
	}
	a := Action{Do: Wait, Row: startedAs(s, Restart), WaitsFor: []string{p.Name}, Again: time.Second,
		Why: "writes are blocked: " + peerName(s, *p) +
			" is replacing this empty cluster with one restored from a snapshot"}
	if !p.Alive {
		a = a.advise(problem.RestorerOffBehindFence.Remedy())
	}
	return a, true
}

// FromFile reports whether the intent restores the file beside the profile. The names of stored snapshots contain no
// slash.
func (in Intent) FromFile() bool { return strings.Contains(in.From, "/") }
