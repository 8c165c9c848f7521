package bootstrap

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/internal/problem"
)

// corruptPatience is how long the CORRUPT alarm may stand before a board that cannot resolve it holds.
const corruptPatience = 20 * time.Second

// corruptAlarm warns on every board of the fleet while etcd's CORRUPT alarm is active.
func corruptAlarm(s State) []problem.Problem {
	active, member := activeAlarms(s)
	if active&AlarmCorrupt == 0 {
		return nil
	}
	return Warn(problem.CorruptAlarm.Found("etcd has raised the CORRUPT alarm" + raisedFor(s, member) +
		": members have different data, and etcd refuses all writes"))
}

func hasCorruptAlarm(e Etcd) bool { return e.Proc == ProcRunning && e.Alarms&AlarmCorrupt != 0 }

// inHashMinority reports whether this board has read that a majority of the voters agrees on another hash than its
// member's.
func inHashMinority(s State) bool {
	return s.Comparison.recent(s.Now) && slices.Contains(s.Comparison.verdict().Odd, s.Disk.Member)
}

// decideCorrupt handles data that a majority of the voters contradicts, by the agent's comparison or by etcd's after
// its start. The member stops at once, so that it serves no wrong values and the alarm can be cleared. The leader's
// agent then replaces it like any member whose board is back with an empty disk.
func decideCorrupt(s State) Action {
	say := "this board's data differs from the data on a majority of the voters"
	if inHashMinority(s) {
		say += " (" + describeHashes(s) + ")"
	} else {
		say += ": " + s.Etcd.LastWords
	}
	if s.Etcd.Proc != ProcStopped && s.Etcd.Proc != ProcBackoff {
		return archiveData(s, Corrupt, say)
	}
	if by, _ := winningFork(s); len(by) > 0 {
		// The other side of a fork has other hashes too, and its row reports the lost writes.
		a, _ := checkFork(s, Corrupt)
		return a
	}
	switch {
	case quorumWithoutMe(s):
		return archiveData(s, Corrupt, say)
	case s.Request != RequestYield && s.Now.Sub(s.Etcd.Ended) < corruptPatience:
		return Action{Do: Wait, Row: Corrupt, Why: say + awaitsQuorumRead,
			WaitsFor: []string{"cluster"}, Again: recheckInterval}
	}
	return awaitYield(s, Corrupt, say, unjudgedRemedy(s))
}

// underAlarm handles a running member, not known to be odd, while the CORRUPT alarm is active. No seat changes
// meanwhile: a new member copies the leader's data, and would give the leader's side a second vote.
func underAlarm(s State) Action {
	const say = "etcd has raised the CORRUPT alarm"
	c := s.Comparison
	sameMembers := slices.EqualFunc(c.Members, s.Cluster.Members,
		func(a, b Member) bool { return a.ID == b.ID && a.Learner == b.Learner })
	if !c.recent(s.Now) || c.AsOf.Before(s.Alarmed) || !s.Cluster.known(s.Now) || !sameMembers {
		return Action{Do: Wait, Row: Corrupt, Why: say + ". Comparing the members' data",
			WaitsFor: []string{"hashes"}, Again: recheckInterval}
	}
	t := c.verdict()
	if t.Agree == nil {
		return awaitCorruptRepair(s,
			say+", and there is no majority of voters with the same data hash ("+describeHashes(s)+")",
			problem.ChooseData.Remedy(),
			"a majority")
	}
	if slices.Contains(t.Agree, s.Disk.Member) && c.contradictedOnce(s.Disk.Member, s.Etcd.LedBy) &&
		slices.Contains(t.Agree, s.Etcd.LedBy) {
		// The leader would raise the alarm again every minute. etcd keeps a compaction's hash only in memory.
		return Action{Do: RestartEtcd, Row: Corrupt, Why: say + " for history that has since been compacted. This " +
			"board's data matches the majority, so etcd is restarting to discard the outdated hash"}
	}
	if names := stillServing(s, t); len(names) > 0 {
		return awaitCorruptRepair(s, fmt.Sprintf(
			"%s. A majority of the voters have the same data (%s). The alarm stays "+
				"active until etcd on %s stops or reports the same hash", say, describeHashes(s), someOf(names)),
			problem.MemberDiffers.Remedy(someOf(names)).At(s.idsOf(names...)...), names...)
	}
	if !s.Etcd.Leader {
		return Action{Do: Wait, Row: Corrupt, Why: say + ". A majority of the voters have the same data, so the " +
			"leader will clear the alarm",
			WaitsFor: []string{"the leader"}, Again: recheckInterval}
	}
	return Action{Do: ClearCorrupt, Row: Corrupt, Target: s.Etcd.AlarmOf, Members: s.Cluster.Members,
		Again: recheckInterval, Why: say + raisedFor(s, s.Etcd.AlarmOf) +
			". A majority of the voters have the same data (" + describeHashes(s) +
			") and no member with different data is running. Clearing the alarm"}
}

// stillServing names the members that keep the alarm from being cleared: they may be running, and are not known to
// agree with the majority. A learner serves no clients, so only a contradicting one counts. A member that is off
// compares its data when it starts.
func stillServing(s State, t Tally) []string {
	var names []string
	for i, m := range s.Cluster.Members {
		agrees := slices.Contains(t.Agree, m.ID) && !s.Comparison.contradictedOnce(m.ID, s.Etcd.LedBy)
		// Raft takes seconds to miss a member. A board that shows a new life has archived that member for good.
		if agrees || m.Learner && !slices.Contains(t.Odd, m.ID) || lostMember(s, m.ID) {
			continue
		}
		if memberRuns(s, m.ID) || s.Etcd.Leader && !hasProgress(s, m.ID) {
			names = append(names, nameOf(s, &s.Cluster.Members[i]))
		}
	}
	return names
}

// memberRuns reports whether a member is known to run and be reachable. The leader asks raft; other boards use gossip
// metadata. Without a leader no etcd is healthy, so running is then enough.
func memberRuns(s State, member string) bool {
	if member == s.Disk.Member {
		return s.Etcd.Proc == ProcRunning && !s.Disk.Hangs
	}
	if s.Etcd.Leader && hasProgress(s, member) {
		return progress(s, member).Active
	}
	leaderless := s.Etcd.Proc == ProcRunning && s.Etcd.Quorum == QuorumLost || s.Warns("quorum")
	for _, p := range s.Peers {
		if p.Member == member && p.Cluster == ownCluster(s) {
			return p.runs() && p.State != DiskHangs && (p.Healthy || leaderless)
		}
	}
	return false
}

// awaitCorruptRepair waits for corruptPatience, because a voter may only be restarting, and then blocks the board.
func awaitCorruptRepair(s State, say string, hint problem.Remedy, waitsFor ...string) Action {
	a := Action{Do: Wait, Row: Corrupt, Why: say, WaitsFor: waitsFor, Again: recheckInterval}.advise(hint)
	if lasts(s.Alarmed, s.Now, corruptPatience) {
		a.Do, a.Again = Hold, time.Second
	}
	return a
}

// describeHashes describes the comparison: which members have which hash, and which did not answer.
func describeHashes(s State) string {
	c := s.Comparison
	hashes := c.Present
	if len(c.verdict().Odd) > 0 && !CountHashes(c.Present, c.Members).Differ {
		hashes = c.Past
	}
	var sides, silent []string
	for i, h := range hashes {
		if slices.ContainsFunc(hashes[:i], h.equals) {
			continue
		}
		var names []string
		for _, o := range hashes {
			if m := findMember(c.Members, o.Member); m != nil && h.equals(o) {
				names = append(names, nameOf(s, m))
			}
		}
		sides = append(sides, fmt.Sprintf("%s: hash %d at revision %d", strings.Join(names, ", "), h.Sum, h.Revision))
	}
	for i, m := range c.Members {
		if !slices.ContainsFunc(hashes, func(h Hash) bool { return h.Member == m.ID }) {
			silent = append(silent, fmt.Sprintf("%s, member %s: no response", nameOf(s, &c.Members[i]), m.ID))
		}
	}
	return strings.Join(append(sides, silent...), "; ")
}
