package bootstrap

import (
	"fmt"
	"slices"
	"time"

	"muster/internal/problem"
)

// signDelay is how long a voter that stops answering may take to show in its gossip metadata that it defragments.
const signDelay = 5 * time.Second

// maintainsSpace reports whether this agent makes room for the cluster. Under CORRUPT etcd refuses to compact, and the
// files are evidence.
func maintainsSpace(s State) bool {
	return Healthy(s) && s.Etcd.Leader && s.Cluster.known(s.Now) && !s.Etcd.ShutOut &&
		s.Etcd.Alarms&AlarmCorrupt == 0
}

// leadersStep returns the next action of the leader's agent, for space or for seats. Maintenance runs in the background
// and seats can change under NOSPACE, so neither waits for the other.
func leadersStep(s State) (Action, bool) {
	room, needed := reclaimSpace(s)
	if needed && room.Do != Wait && room.Do != Hold {
		return room, true
	}
	if seat, open := reconcileVoters(s); open && (seat.Do != Wait || !needed) {
		return seat, true
	}
	return room, needed
}

// reclaimSpace returns the next step against a database that fills, or false if none is needed.
func reclaimSpace(s State) (Action, bool) {
	c := s.Maintenance
	switch {
	case !maintainsSpace(s):
		return Action{}, false
	case c.Doing.Row != "":
		return awaitMaintenance(c.Doing.Row, c.Doing.Why), true
	case s.Etcd.Alarms&AlarmSpace != 0:
		return resolveNoSpace(s), true
	case s.Want.SpaceByOrder:
		return Action{}, false
	}
	if revision := compactable(s); revision > 0 && !c.backsOff(s.Now) {
		return compactEarly(s, revision), true
	}
	if !reportsAreCurrent(s) {
		return Action{}, false
	}
	d, found := nextToDefragment(s, func(d Database) bool {
		// All members hold the same data, and the figure of one may lag.
		d.InUse = min(d.InUse, c.DatabaseReports.of(s.Disk.Member).InUse)
		return d.fragmented() && cannotAwaitRestart(s, d) && c.Defragmented[d.Member].mayRetry(s.Now)
	})
	if !found || defragmentRefusal(s, d.Member) != "" {
		return Action{}, false
	}
	return defragmentVoter(s, SpaceLoose, d), true
}

// compactEarly waits for all voters that run, so that no compaction queues behind another on a slow card.
func compactEarly(s State, revision int64) Action {
	cause := fmt.Sprintf("the database uses %s of its %s quota", mebibytes(s.Space.InUse), mebibytes(s.Space.Quota))
	if load := s.Etcd.Load; usageByCounts(s) > s.Space.InUse {
		// DeletedKeys is no number to show, because it counts a long name as several keys.
		cause = fmt.Sprintf("%d old revisions and the deleted keys are using up the members' memory", load.OldRevisions)
	}
	return Action{Do: Compact, Row: SpaceTight, Revision: revision, Recount: reachableVoters(s), Again: recheckInterval,
		Why: fmt.Sprintf("%s. Compacting the history before revision %d ahead of schedule", cause, revision)}
}

// cannotAwaitRestart reports whether a loose file is defragmented while its member runs. That pauses the member's
// clients but keeps its vote, so it is for clusters that a restart would stop. A voter that is gone may return, and is
// waited for until the file is nearly full. While a file has headroom, it is not worth a pause that can end a lease.
func cannotAwaitRestart(s State, d Database) bool {
	most := int64(smallCopy)
	if memberHasSign(s, d.Member, signHeadroom) {
		most = tinyCopy
	}
	return d.InUse <= most && (s.Cluster.voters() < minVoters || tooFewVotersLeft(s) && d.reaches(clearAlarmPercent))
}

// toRecount returns the members whose bytes in use decide the next step under NOSPACE: this one, and the voters whose
// disks seem too small for a copy.
func toRecount(s State) (members []string) {
	for _, m := range s.Cluster.Members {
		if m.ID == s.Disk.Member || !m.Learner && memberLacksDisk(s, m.ID) {
			members = append(members, m.ID)
		}
	}
	return members
}

// backsOff reports whether a compaction or a clearing of alarms has just failed.
func (c Maintenance) backsOff(now time.Time) bool {
	return c.Last.Failures > 0 && !c.Last.mayRetry(now)
}

func awaitMaintenance(row Row, why string) Action {
	return Action{Do: Wait, Row: row, Why: why, WaitsFor: []string{"etcd"}, Again: time.Second}
}

// resolveNoSpace returns the next step from NOSPACE back to writes: compact all history, defragment each large file
// once, clear the alarms. It goes by the sizes of the files alone, because the bytes in use are stale while nothing is
// written.
//
// Only voters that answer count. One that returns with a full file raises the alarm again, and is defragmented then.
func resolveNoSpace(s State) Action {
	c, v := s.Maintenance, s.Maintenance.DatabaseReports
	const full = "the database has reached its quota. "
	wait := func(why string) Action {
		a := awaitMaintenance(SpaceFull, full+why)
		a.Again = recheckInterval
		return a
	}
	switch {
	case !reportsAreCurrent(s) || len(v.Alarmed) == 0:
		return wait("Checking the database size on each member. No action is needed yet")
	case c.backsOff(s.Now):
		return wait("Muster is trying to restore writes automatically, so check the agent's log only if this " +
			"persists. Retrying the last step, which failed: " + c.Last.Failure)
	}
	over := overQuota(v)
	needsRound := len(over) > 0 || slices.ContainsFunc(v.Databases, func(d Database) bool {
		return d.reaches(TightPercent) && slices.Contains(v.Alarmed, d.Member)
	})
	revision := v.of(s.Disk.Member).Revision
	compact := Action{Do: Compact, Row: SpaceFull, Revision: revision, Recount: toRecount(s), Again: recheckInterval,
		Why: fmt.Sprintf("%sCompacting all history before revision %d to reclaim space. No action is needed yet", full, revision)}
	if !s.Want.SpaceByOrder && c.Round.IsZero() && needsRound {
		return compact
	}
	// All members hold the same data, so one file that does not shrink spares the others their rewrite.
	if d, found := nextInRound(s); found && !liveDataFills(s) && !s.Want.SpaceByOrder {
		if why := defragmentRefusal(s, d.Member); why != "" {
			return wait("The leader will defragment " + memberName(s, d.Member) +
				" automatically to reclaim space, but is waiting because " + why)
		}
		return defragmentVoter(s, SpaceFull, d)
	}
	switch {
	case len(over) == 0:
		return Action{Do: ClearSpace, Row: SpaceFull, Alarmed: v.Alarmed, Again: recheckInterval,
			Why: "every reachable member is below the quota. Clearing the NOSPACE alarm so that writes can resume"}
	case s.Want.SpaceByOrder:
		return hold(SpaceFull, full+"Space is not reclaimed automatically, because the profile sets `heal.space: order`", spaceByHand(s))
	case revision > c.Compacted:
		if slices.ContainsFunc(over, func(d Database) bool { return !c.Defragmented[d.Member].mayRetry(s.Now) }) {
			return wait("Keys were deleted, and their space will be reclaimed within a minute")
		}
		return compact
	}
	if d, found := unshrunk(s); found {
		return hold(SpaceFull, fmt.Sprintf("live data fills the quota: %s uses %s of %s even with all history compacted",
			memberName(s, d.Member), mebibytes(d.Size), mebibytes(d.Quota)), spaceRemedies(s))
	}
	for _, d := range over {
		name := memberName(s, d.Member)
		if memberLacksDisk(s, d.Member) {
			return hold(SpaceFull, full+"Member "+name+" has too little free disk space to defragment",
				freeDisk([]string{name}))
		}
		if failure := c.Defragmented[d.Member].Failure; failure != "" {
			return wait("Defragmenting " + name + " failed: " + failure).advise(problem.DefragRetried.Remedy(name))
		}
	}
	return wait("The leader will continue to reclaim space shortly. It is waiting because the member list has just changed")
}

// overQuota returns the databases that leave too little room to clear NOSPACE.
func overQuota(v DatabaseReports) []Database {
	return slices.DeleteFunc(slices.Clone(v.Databases), func(d Database) bool { return !d.reaches(clearAlarmPercent) })
}

// unshrunk returns a file that is still too large after all history was compacted and the file was defragmented.
func unshrunk(s State) (Database, bool) {
	c := s.Maintenance
	for _, d := range overQuota(c.DatabaseReports) {
		if last := c.Defragmented[d.Member]; !c.Round.IsZero() && last.Ended.After(c.Round) && last.Failures == 0 {
			return d, true
		}
	}
	return Database{}, false
}

func liveDataFills(s State) bool {
	_, found := unshrunk(s)
	return found
}

// nextInRound returns the next file to defragment after the compaction under NOSPACE.
func nextInRound(s State) (Database, bool) {
	c := s.Maintenance
	return nextToDefragment(s, func(d Database) bool {
		last := c.Defragmented[d.Member]
		return !c.Round.IsZero() && d.reaches(TightPercent) &&
			(!last.Ended.After(c.Round) || last.Failures > 0 && last.mayRetry(s.Now))
	})
}

// nextToDefragment returns a voter whose database report shows that it needs defragmenting and has room on its disk.
// The leader goes last: its agent cannot go on while its own member is busy.
func nextToDefragment(s State, needs func(Database) bool) (next Database, found bool) {
	for _, d := range s.Maintenance.DatabaseReports.Databases {
		m := findMember(s.Cluster.Members, d.Member)
		if m != nil && !m.Learner && needs(d) && !memberLacksDisk(s, d.Member) && !lostMember(s, d.Member) &&
			(!found || next.Member == s.Disk.Member) {
			next, found = d, true
		}
	}
	return next, found
}

func memberLacksDisk(s State, member string) bool { return memberHasSign(s, member, SignCramped) }

// memberHasSign reports whether a member's board publishes the given flag.
func memberHasSign(s State, member string, sign SpaceSigns) bool {
	if member == s.Disk.Member {
		return spaceSigns(s)&sign != 0
	}
	return slices.ContainsFunc(peersWithSign(s, sign), func(p Peer) bool { return p.Member == member })
}

// defragmentRefusal returns why a voter may not be defragmented now, or "". Another one may be busy at the request of
// the owner or of the previous leader. A voter that is down is no obstacle, because a busy member still votes.
func defragmentRefusal(s State, member string) string {
	if s.Space.Defragmenting {
		return s.Self.Name + " is defragmenting"
	}
	for i, m := range s.Cluster.Members {
		name, p := nameOf(s, &s.Cluster.Members[i]), memberPeer(s, m.ID)
		lacking, unanswered := s.Upkeep.Unreported[m.ID]
		switch raft := progress(s, m.ID); {
		case member == s.Disk.Member && raft.Snapshot && raft.Active:
			// The old file cannot be closed while it is read, and the leader would answer nobody until then.
			return "the leader is sending its database to " + name
		case m.Learner:
		case p != nil && p.Alive && p.Space&SignDefragmenting != 0:
			return name + " is defragmenting"
		case unanswered && mayRun(s, m.ID) && !lasts(lacking, s.Now, signDelay):
			return name + " has not responded yet to the database size check and may be defragmenting. This wait " +
				"lasts only a few seconds"
		}
	}
	return ""
}

// defragmentVoter returns the next step for a running voter's file. The leader hands over first, and leaves its file to
// the next one: while it is busy, leases run out that their holders cannot renew.
func defragmentVoter(s State, row Row, d Database) Action {
	if d.Member != s.Disk.Member || lasts(s.Upkeep.HandOver, s.Now, handOverLimit) {
		return defragment(s, row, d)
	}
	for _, m := range s.Cluster.Members {
		// The followers went first, so their files show how much there is to copy. One that is still tight would be
		// defragmented again by its own agent, which would hand leadership back.
		if file := s.Maintenance.DatabaseReports.of(m.ID); canLead(s, m) && file.Size > tinyCopy && !file.reaches(TightPercent) {
			return Action{Do: Transfer, Row: row, Target: m.ID, Members: s.Cluster.Members, Again: recheckInterval,
				Why: "this board's database will be defragmented next. Transferring leadership to " + nameOf(s, &m)}
		}
	}
	return defragment(s, row, d)
}

func defragment(s State, row Row, d Database) Action {
	return Action{Do: Defragment, Row: row, Target: d.Member, Again: recheckInterval,
		Why: fmt.Sprintf("defragmenting the database on %s to free up space (file size %s, quota %s)",
			memberName(s, d.Member), mebibytes(d.Size), mebibytes(d.Quota))}
}

// learnersStep lets a learner defragment its own file, which would otherwise raise NOSPACE for the whole cluster. etcd
// takes no such request for a learner from outside. It has no clients and no vote, so it waits for nobody.
func learnersStep(s State, row Row) Action {
	d := s.Space
	if d.fragmented() && !d.lacksDisk() && !d.Defragmenting && !s.Want.SpaceByOrder &&
		s.Etcd.Alarms&AlarmCorrupt == 0 && s.Maintenance.Defragmented[s.Disk.Member].mayRetry(s.Now) {
		d.Member = s.Disk.Member
		return defragment(s, SpaceLoose, d.Database)
	}
	return runsWithQuorum(row, "learner", "")
}

// busyDefragmenting explains a member that does not answer because it rewrites its file.
func busyDefragmenting(s State) Action {
	row := SpaceLoose
	if s.Warns("alarm/space") {
		row = SpaceFull
	}
	return awaitMaintenance(row, "etcd is defragmenting its database, and will not respond to clients until it has "+
		"finished. No action is needed")
}

// mebibytes formats a size for the owner.
func mebibytes(bytes int64) string { return fmt.Sprintf("%.1f MiB", float64(bytes)/(1<<20)) }
