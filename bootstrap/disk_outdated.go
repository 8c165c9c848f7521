package bootstrap

import (
	"fmt"
	"slices"
	"time"

	"muster/internal/plain"
	"muster/internal/problem"
)

// A rolled-back disk has lost entries that its member acknowledged, and perhaps a vote: an image was written back, the
// disk lied about fsync, or a virtual machine reverted to a snapshot. The disk itself does not show this. Other boards
// act as witnesses: they store each member's last published log position (MemberHost.Log), and a newly started agent
// asks them before its member votes again.

const (
	// witnessWait is how long a board waits for witnesses. After a mains cut identical boards return within seconds of
	// each other. A member whose partner is gone for good waits this long at every start, so it is kept short.
	witnessWait = time.Minute
	// bootSpread is how far apart boards start that are switched on together. Until then none is missed.
	bootSpread = 10 * time.Second
	// maxAsked bounds how many boards are asked at a time. Boards with data are asked first.
	maxAsked = 8
)

// mayBeOutdated reports whether the disk may be outdated, so that the board has to ask witnesses before it starts etcd.
func (s State) mayBeOutdated() bool {
	if s.Disk.Watched {
		// This agent has created the board's incarnation or run its member, so the disk cannot have been rolled back.
		return false
	}
	if s.Self.Life == "" || s.Self.PeerURL == "" {
		// The check applies only once the board has an incarnation and an address.
		return false
	}
	if s.Disk.Hardware != MatchSame {
		// The board first has to settle whether the disk is its own.
		return false
	}
	if s.Disk.State == DiskMember {
		return true
	}
	// An empty board that is not in the plan begins a new incarnation instead of asking.
	return s.Plan != nil && planNamesMe(s)
}

// Unasked lists the boards that must be asked what they remember of this board, and have not answered yet.
func Unasked(s State) []string {
	if boards := historyUnasked(s); len(boards) > 0 || !s.mayBeOutdated() {
		return boards
	}
	answered := make(map[string]bool, len(s.WitnessAnswers))
	for _, r := range s.WitnessAnswers {
		answered[r.Board] = true
	}
	var first, then []string
	for _, p := range s.Peers {
		switch {
		case !p.Alive, answered[p.ID]:
		case p.Data || p.Member != "":
			first = append(first, p.ID)
		default:
			then = append(then, p.ID)
		}
	}
	all := append(first, then...)
	return all[:min(len(all), maxAsked)]
}

// checkOutdatedDisk compares the local log with the positions that witnesses remember. It returns false if the data can
// be trusted.
func checkOutdatedDisk(s State, row Row) (Action, bool) {
	if !s.mayBeOutdated() {
		return Action{}, false
	}
	members := knownMembers(s)
	if o, by := furthest(s); o.Log.Beyond(s.Disk.Log) && !singleVoter(s) {
		if s.duplicated(s.Self.ID) {
			return awaitDuplicateGone(s, outdatedWhy(s, o, by)), true
		}
		return archiveIf(s, DiskOlder, quorumWithoutMe(s), outdatedWhy(s, o, by),
			byVoters(s, orYield(problem.LogOlder.Remedy()), problem.LogOlderVotersOn.Remedy())), true
	}
	if s.Want.WitnessRequired && !enoughVoterWitnesses(s, members) {
		return awaitWitness(s, row, members), true
	}
	if witnessWaitLeft(s) <= 0 {
		return Action{}, false
	}
	if superseded(s) {
		// Two boards with old data could form a quorum and revive the old cluster.
		return Action{Do: Wait, Row: StaleData, WaitsFor: []string{"cluster"}, Again: recheckInterval,
			Why: "this board's data is from before the cluster was last recovered or restored. Waiting for the " +
				"current cluster to respond"}.
			advise(problem.LogSuperseded.Remedy(witnessWaitLeft(s).Round(time.Second).String())), true
	}
	if enoughWitnesses(s, members) && allHeard(s) {
		return Action{}, false
	}
	return askOthers(s, row, members), true
}

// knownMembers returns the stored member list plus the peers that show a member of this cluster. An old image may list
// fewer voters, and would then need too few witnesses.
func knownMembers(s State) []Member {
	members := slices.Clone(storedMembers(s))
	for _, p := range s.Peers {
		if p.Member != "" && p.Cluster == s.Disk.Cluster && findMember(members, p.Member) == nil {
			members = append(members, Member{ID: p.Member, Name: p.Name})
		}
	}
	return members
}

// witnessWaitLeft returns how much longer this board waits for witnesses.
func witnessWaitLeft(s State) time.Duration {
	if s.Inquiring.IsZero() {
		return witnessWait
	}
	return witnessWait - s.Now.Sub(s.Inquiring)
}

// onlyVoterOutdatedWarning warns of the lost writes of a single voter whose disk was rolled back.
func onlyVoterOutdatedWarning(s State) []problem.Problem {
	o, by := furthest(s)
	if !s.Disk.Log.known() || !o.Log.Beyond(s.Disk.Log) || !singleVoter(s) {
		return nil
	}
	return Warn(problem.DiskRolledBack.Found(outdatedWhy(s, o, by)))
}

// allHeard reports whether every living board has answered or timed out. One of them may remember more
// than the witnesses that already suffice.
func allHeard(s State) bool {
	return !slices.ContainsFunc(s.Peers, func(p Peer) bool {
		return p.Alive && s.Now.Sub(later(p.Since, s.Inquiring)) < discoveryWait && answerOf(s, p.ID) == nil
	})
}

// outdatedWhy describes a rollback: the position that a witness remembers, and the local one.
func outdatedWhy(s State, o MemberHost, by string) string {
	return fmt.Sprintf("this board's disk is outdated: %s saw its raft log reach entry %d of term %d, but the log "+
		"now ends at entry %d of term %d. Probably an old disk image was restored, or the disk lost writes that it "+
		"had confirmed",
		by, o.Log.Index, o.Log.Term, s.Disk.Log.Index, s.Disk.Log.Term)
}

// askOthers waits for witnesses.
func askOthers(s State, row Row, members []Member) Action {
	a := Action{Do: Wait, Row: row, WaitsFor: missingWitnesses(s, members), Again: recheckInterval,
		Why: "asking the other boards whether this board's disk is outdated, before starting etcd"}
	missing := "the other boards"
	if len(a.WaitsFor) > 0 {
		missing = someOf(a.WaitsFor)
	} else {
		a.WaitsFor = []string{"boards"}
	}
	if othersMayStart(s) {
		return a
	}
	return a.advise(problem.WitnessAwaited.Remedy(missing, witnessWaitLeft(s).Round(time.Second).String()).
		At(s.idsOf(a.WaitsFor...)...))
}

// othersMayStart reports whether it is too early to ask the owner for the silent boards.
func othersMayStart(s State) bool { return witnessWait-witnessWaitLeft(s) < bootSpread }

// enoughVoterWitnesses reports whether enough boards have answered for a start under `heal.witness: required`. Only
// voters count, because a standby that was off has stale knowledge. A majority of voters without this one has every
// committed entry.
func enoughVoterWitnesses(s State, members []Member) bool {
	voters := voterCount(members)
	if voters < 2 {
		return enoughWitnesses(s, members)
	}
	return quorumWithoutMe(s) || voters-1-len(missingWitnesses(s, members)) >= min(voters/2+1, voters-1)
}

// awaitWitness is askOthers without a time limit.
func awaitWitness(s State, row Row, members []Member) Action {
	a := askOthers(s, row, members)
	if !othersMayStart(s) {
		a = a.advise(problem.WitnessRequired.Remedy(someOf(a.WaitsFor)))
	}
	if witnessWaitLeft(s) <= 0 {
		a.Do = Hold
	}
	return a
}

// furthest returns the furthest remembered position of this board's member, and the witness's name.
func furthest(s State) (most MemberHost, by string) {
	for _, r := range s.WitnessAnswers {
		for _, o := range r.MemberHosts {
			if o.Member == "" || o.Member != s.Disk.Member {
				continue
			}
			if !sameHistory(s, o.Log) {
				// A position across a fork does not show that this disk has lost anything.
				continue
			}
			if by == "" || o.Log.Beyond(most.Log) {
				most = MemberHost{Member: o.Member, Log: most.Log.Max(o.Log)}
				by = s.nameByID(r.Board)
			}
		}
	}
	return most, by
}

// enoughWitnesses reports whether enough witnesses have answered for the member to start. Any of these suffices:
//
//  1. A quorum answers without this board.
//  2. A witness's present agent has seen the member run, and so has seen it until it stopped.
//  3. So many witnesses remember the member that it cannot have committed anything with the silent boards alone.
//  4. All voters' boards have answered, so nobody is left to wait for. One may have lost its disk, and after a power
//     cut during founding none has seen another run.
func enoughWitnesses(s State, members []Member) bool {
	if quorumWithoutMe(s) {
		return true
	}
	remember := 0
	for _, r := range s.WitnessAnswers {
		if slices.Contains(r.Saw, s.Disk.Member) {
			return true
		}
		if slices.ContainsFunc(r.MemberHosts, func(o MemberHost) bool { return o.Member == s.Disk.Member }) {
			remember++
		}
	}
	if voterCount(members) > 1 && len(missingWitnesses(s, members)) == 0 {
		return true
	}
	others := 0
	if voterCount(members) < 2 && s.Want.Voters > 1 {
		others = 1 // the cluster may have grown since
	}
	for _, m := range members {
		if !m.Learner && m.ID != s.Disk.Member {
			others++
		}
	}
	return remember >= min(voterCount(members)/2+1, others)
}

// missingWitnesses names the voters whose boards have not answered as witnesses.
func missingWitnesses(s State, members []Member) []string {
	var names []string
	for i, m := range members {
		answered := slices.ContainsFunc(s.WitnessAnswers, func(r WitnessAnswer) bool { return r.Board == boardOf(s, m.ID) })
		if !m.Learner && m.ID != s.Disk.Member && !answered {
			names = append(names, nameOf(s, &members[i]))
		}
	}
	return names
}

// earlierMember returns a member that a witness saw this board start in its present life, and the witness's name.
func earlierMember(s State) (o MemberHost, by string) {
	for _, r := range s.WitnessAnswers {
		for _, o := range r.MemberHosts {
			if o.Life == s.Self.Life {
				return o, s.nameByID(r.Board)
			}
		}
	}
	return MemberHost{}, ""
}

// checkOutdatedEmptyDisk handles an empty board whose disk predates a member or a promise that other boards know of.
// The board begins a new incarnation, in which it has promised and started nothing.
func checkOutdatedEmptyDisk(s State) (Action, bool) {
	if s.Disk.Watched || s.Disk.State == DiskMember || s.Disk.Born {
		return Action{}, false
	}
	say := ""
	switch o, by := earlierMember(s); {
	case o.Member != "":
		say = fmt.Sprintf("this board's disk is outdated: %s saw this board run etcd member %s, but the disk has no "+
			"record of it", by, o.Member)
	case s.Founding.Forgot && s.Disk.State == DiskEmpty:
		say = "this board's disk is outdated: this board took part in creating the cluster, but the disk has no record of it"
	default:
		return Action{}, false
	}
	switch {
	case s.Shadow != "":
		return awaitDuplicateCheck(s, DiskOlder), true
	case s.duplicated(s.Self.ID):
		return awaitDuplicateGone(s, say), true
	}
	return archiveData(s, DiskOlder, say), true
}

// awaitDuplicateGone waits until no duplicate has been seen for duplicateWindow, because the witnesses may remember the
// duplicate.
func awaitDuplicateGone(s State, say string) Action {
	return Action{Do: Wait, Row: DiskOlder, WaitsFor: []string{"the other board"},
		Why: say + ". However, another board recently used the same board ID, so this may be a false alarm",
	}.advise(problem.TwinRemembered.Remedy(plain.Duration(duplicateWindow)))
}

// askFounders delays a founder's first start until the other founders confirm that it has not run before. An agent that
// created the board's life itself needs no confirmation.
func askFounders(s State, row Row) (Action, bool) {
	if !s.mayBeOutdated() {
		return Action{}, false
	}
	answered := 0
	for _, f := range s.Plan.Founders {
		if slices.ContainsFunc(s.WitnessAnswers, func(r WitnessAnswer) bool { return r.Board == f.Board }) {
			answered++
		}
	}
	members := planMembers(s.Plan)
	// A quorum lists a member as started only some time after peers have seen it run.
	enough := s.Cluster.known(s.Now) || answered >= min(len(members)/2+1, len(members)-1)
	if enough && allHeard(s) || witnessWaitLeft(s) <= 0 && !s.Want.WitnessRequired {
		return Action{}, false
	}
	a := askOthers(s, row, members)
	if s.Want.WitnessRequired {
		a = awaitWitness(s, row, members)
	}
	a.Why = agreedWhy + ". Asking the other initial members whether etcd has run on this board before"
	return a, true
}
