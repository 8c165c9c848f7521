package bootstrap

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"muster/internal/problem"
)

// Vote is the profile's preference for a board as a voter.
type Vote int

// The values of Vote.
const (
	VoteAny    Vote = iota // no preference, or unknown
	VoteNever              // listed under never_vote
	VoteRather             // listed under voters_prefer
)

// Placement decides which boards vote. All boards of a fleet run the same software, but their cards, power supplies and
// networks differ.

// rank orders the preferences: boards with the lowest rank get seats first.
func (v Vote) rank() int {
	switch v {
	case VoteRather:
		return 0
	case VoteNever:
		return 2
	}
	return 1
}

const (
	// SlowDisk is the 99th percentile of synced writes, in ms, from which a disk counts as slow. etcd recommends 10,
	// which few cards achieve.
	SlowDisk = 100
	// fasterFactor is how many times faster a disk must be to justify a membership change. Two measurements of one card
	// may differ by half.
	fasterFactor = 4
)

// slowness returns the higher of the two disk latencies, in ms; 0: unknown.
func (m Measures) slowness() int { return max(m.Sync, m.Used) }

// grade sorts disks into classes, so that similar disks count as equal. An unmeasured disk counts as fast.
func (m Measures) grade() int {
	switch ms := m.slowness(); {
	case ms < SlowDisk:
		return 0
	case ms < fasterFactor*SlowDisk:
		return 1
	}
	return 2
}

// unfit grades what speaks against a seat for a board, whatever its zone. 0 is nothing.
func (p Peer) unfit() int {
	if p.Vote == VoteNever {
		return 1
	}
	return 0
}

func (r ranking) fit(p Peer) fit { return r.need.fit(memoryOf(p, r.hosts)) }

// small reports whether a board cannot hold the data. That outranks all else, because every member applies every write.
func (r ranking) small(p Peer) bool { return r.fit(p) == fitNone }

// compare orders two boards for one seat by all but their disks. It is negative if a is the better one.
func (r ranking) compare(a, b Peer) int {
	return cmp.Or(trueLast(r.small(a), r.small(b)), r.byProfile(a, b))
}

// byProfile is compare without the memory.
func (r ranking) byProfile(a, b Peer) int {
	return cmp.Or(cmp.Compare(a.unfit(), b.unfit()), r.spread(a, b), cmp.Compare(a.Vote.rank(), b.Vote.rank()))
}

// compareWithDisks is compare, with ties decided by disk and then by ID.
func (r ranking) compareWithDisks(a, b Peer) int {
	return cmp.Or(r.compare(a, b), cmp.Compare(a.diskGrade(), b.diskGrade()), cmp.Compare(a.ID, b.ID))
}

// diskGrade returns the class of a board's disk. A disk with errors comes last, however fast it is.
func (p Peer) diskGrade() int {
	if p.Failing {
		return 3
	}
	return p.Measures.grade()
}

// Suited returns the IDs of all boards, including this one, the best founders first.
func Suited(s State) []string {
	all := append(slices.Clone(s.Peers), ownPeer(s))
	slices.SortStableFunc(all, ranking{}.compareWithDisks)
	interleave(s, all)
	ids := make([]string, len(all))
	for i, p := range all {
		ids[i] = p.ID
	}
	return ids
}

// ownPeer returns this board as a Peer, with the fields that placement compares.
func ownPeer(s State) Peer {
	return Peer{ID: s.Self.ID, Name: s.Self.Name, Member: s.Disk.Member, Vote: s.Want.Vote, Measures: s.TimingInputs.Own,
		Failing: s.Disk.Errors > 0, Preferences: s.Want.Preferences, Zone: s.Want.Zone, Alive: true,
		MemoryMiB: s.Self.Memory >> 20}
}

// boardOfVoter returns the living board of a member, which may be this board; false if the board is not seen.
func boardOfVoter(s State, member string) (Peer, bool) {
	if member == s.Disk.Member {
		return ownPeer(s), true
	}
	if p := memberPeer(s, member); p != nil && p.Alive {
		return *p, true
	}
	return Peer{}, false
}

// betterAfter is how long the disk measurements must favour another board before a seat moves. One night of backups
// moves no seat, and a seat moves at most once a day.
const betterAfter = 24 * time.Hour

// moveToBetterBoard replaces a voter with a much better board. That board joins and is promoted before the surplus
// voter is removed, so the fault tolerance never drops.
func moveToBetterBoard(s State) (Action, bool) {
	m, to, byWord := findBetterBoard(s)
	if m == nil || !moveIsDue(s, m, byWord) {
		return Action{}, false
	}
	why := fmt.Sprintf("%s has a much faster disk than %s, and will replace it as a voter", to.Name, nameOf(s, m))
	if v, _ := boardOfVoter(s, m.ID); v.Failing && !to.Failing {
		why = fmt.Sprintf("the disk of %s has errors, so %s will replace it as a voter", nameOf(s, m), to.Name)
	}
	if byWord {
		why = fmt.Sprintf("the profile prefers %s to %s, so %[1]s will take over as a voter", to.Name, nameOf(s, m))
	}
	if spreads(s, to, m) {
		why = fmt.Sprintf("%s will take over as a voter from %s, %s", to.Name, nameOf(s, m), forSpread)
	}
	if outgrown(s, m) {
		why = fmt.Sprintf("%s will take over as a voter from %s, %s", to.Name, nameOf(s, m), forMemory)
	}
	if m.ID != s.Disk.Member {
		return Action{Do: Add, Row: SeatBetter, Why: why, Board: to.ID, Life: to.Life, PeerURL: to.PeerURL,
			Members: s.Cluster.Members, Again: recheckInterval}, true
	}
	// A leader is never removed. The next leader sees the same facts, and moves the seat.
	next, ok := nextLeader(s)
	if !ok {
		return Action{}, false
	}
	return Action{Do: Transfer, Row: SeatBetter, Target: next.ID, Members: s.Cluster.Members, Again: recheckInterval,
		Why: why + ". Transferring leadership first"}, true
}

// moveIsDue reports whether the leader may begin to replace a working voter now. voter and byWord come from
// findBetterBoard.
func moveIsDue(s State, voter *Member, byWord bool) bool {
	if s.Outdone.Member != voter.ID || s.Outdone.ByWord != byWord {
		// The timer has been running for another voter, or for a reason that has another delay.
		return false
	}
	if !s.outdoneLong() {
		// The reason has to last, or voters would keep moving back and forth.
		return false
	}
	if !atTargetSize(s) || !targetStable(s) {
		// A move adds a voter and then removes the surplus one, so the number of voters has to be settled.
		return false
	}
	if !lowChurn(s, "") {
		// Several boards have just come or gone, as after a power cut, and the others need time to return.
		return false
	}
	if len(unheardVoters(s, "")) > 0 {
		// etcd does not add a member while a voter is down.
		return false
	}
	// The move also waits while any board has a restart pending.
	return len(restarting(s)) == 0
}

const forMemory = "which has too little memory for the data"

// outgrown reports whether a voter's board cannot hold the data.
func outgrown(s State, voter *Member) bool {
	return s.peakNeed().fit(memberMemory(s, voter.ID)) == fitNone
}

// findBetterBoard returns the worst voter that a standby should replace, and the best such standby. byWord is true if
// the profile or the memory is the reason, and false if the disks are. Disks go last, because they must wait for a day.
func findBetterBoard(s State) (voter *Member, to Peer, byWord bool) {
	var worst Peer
	able := standbys(s)
	r := rankingOf(s)
	differ := len(preferOthers(s)) > 0
	// goesFirst reports whether v should be replaced before the worst voter that was found so far.
	goesFirst := func(v Peer, word bool) bool {
		if voter == nil {
			return true
		}
		if word != byWord {
			// A move because of the profile or the memory must not wait a day behind one because of disks.
			return word
		}
		return s.worse(v, worst) > 0
	}
	for i, m := range s.Cluster.Members {
		v, seen := boardOfVoter(s, m.ID)
		if !seen || m.Learner {
			continue
		}
		if s.Want.Zones != "" {
			sortStandbys(s, r.vacated(v.ID), able)
		}
		for _, p := range able {
			if word, ok := r.outdoes(s, p, v); ok && (!word || !differ || r.small(v)) {
				if goesFirst(v, word) {
					voter, worst = &s.Cluster.Members[i], v
					to = p
					byWord = word
				}
				break
			}
		}
	}
	return voter, to, byWord
}

// outdoes reports whether p should take the seat of voter, because of the profile or the memory (byWord), or their
// disks. Latencies are compared only like with like: measured before etcd ran, or under the same log.
func (r ranking) outdoes(s State, p, voter Peer) (byWord, ok bool) {
	switch {
	case s.flaps(p.ID), p.OutOfMemory, p.Vote == VoteNever, r.small(p):
		return false, false
	case r.small(voter):
		return true, true
	case r.fit(p) == fitTight && voter.Vote != VoteNever && lowersCapacity(s, memoryOf(p, r.hosts)):
		return false, false // the seat would move back after little growth
	case r.partial:
		return false, false // any move might spoil the spread
	}
	if order := r.compare(p, voter); order != 0 {
		return true, order < 0
	}
	here, there := p.Measures, voter.Measures
	far := func(slow, fast int) bool { return fast > 0 && slow >= SlowDisk && slow >= fasterFactor*fast }
	if p.Failing != voter.Failing {
		// A single error does not justify moving to a disk that is far slower or unmeasured.
		return false, voter.Failing && here.slowness() > 0 && !far(here.slowness(), there.slowness())
	}
	if far(there.Sync, here.slowness()) {
		return false, true
	}
	return false, far(there.Used, here.slowness()) && slices.ContainsFunc(s.Cluster.Members, func(m Member) bool {
		o, seen := boardOfVoter(s, m.ID)
		return seen && !m.Learner && far(there.Used, o.Measures.Used)
	})
}

// watchPlacement tracks since when a voter has been outdone. Every voter tracks this, or each leader change would
// restart the timer.
func (s State) watchPlacement(prev State) State {
	s.Outdone = prev.Outdone
	if prev.Etcd.Leader && !s.Etcd.Leader && s.Outdone.Member == s.Disk.Member && s.outdoneLong() {
		// This board has handed over because of its own seat. The next leader may rate its own seat the worst, and
		// without this reset the two would pass leadership back and forth for ever.
		s.Outdone = Outdone{}
	}
	votes := s.Etcd.Proc == ProcRunning && !s.Etcd.Learner
	if votes && !s.Cluster.known(s.Now) {
		return s // the member list is stale
	}
	_, high := voterBounds(s)
	if moving := learner(s) != nil || s.Cluster.voters() > max(high, minVoters); votes && moving && s.outdoneLong() {
		return s // keep the choice while the seat moves
	}
	if !votes || s.Cluster.voters() < minVoters {
		s.Outdone = Outdone{}
		return s
	}
	switch m, _, byWord := findBetterBoard(s); {
	case m == nil:
		if !s.outdoneAsLastSeen() {
			s.Outdone = Outdone{}
		}
	case !byWord && s.outdoneButOff():
		// Keep the timer. Switching to the next worst voter would restart it at every reboot.
	case s.Outdone.Member != m.ID || s.Outdone.ByWord != byWord:
		s.Outdone = Outdone{m.ID, byWord, s.Now}
	}
	return s
}

// outdoneButOff reports whether the same voter would still be outdone on disk speed if no board were off. An absent
// better board counts only until betterAfter has passed, because it may be gone for good.
func (s State) outdoneButOff() bool {
	if !s.outdoneAsLastSeen() {
		return false
	}
	voter, seen := boardOfVoter(s, s.Outdone.Member)
	r := rankingOf(s)
	return !seen || !s.outdoneLong() && !slices.ContainsFunc(standbys(s), func(p Peer) bool {
		_, ok := r.outdoes(s, p, voter)
		return ok
	})
}

// outdoneAsLastSeen reports whether the same voter may still be outdone on disk speed, though its board or the better
// one is off just now. A voter with a failing card may reboot every day.
func (s State) outdoneAsLastSeen() bool {
	if s.Outdone.ByWord || !s.Cluster.lists(s.Outdone.Member) {
		return false
	}
	voter, seen := boardOfVoter(s, s.Outdone.Member)
	r := rankingOf(s)
	return !seen || slices.ContainsFunc(s.Peers, func(p Peer) bool {
		byWord, ok := r.outdoes(s, p, voter)
		return ok && !byWord && p.Member == ""
	})
}

// outdoneLong reports whether a standby has suited a seat better than a voter for long enough to get that seat.
func (s State) outdoneLong() bool {
	after := betterAfter
	if s.Outdone.ByWord {
		after = churnWindow
	}
	return lasts(s.Outdone.Since, s.Now, after)
}

// worse compares two voters, and is positive if a is the worse one. Having been outdone for long outweighs the latest
// measurement, because another voter may be slower for one night. A tie goes to the voter already tracked, or neither
// timer would ever expire.
func (s State) worse(a, b Peer) int {
	noted := func(p Peer) int {
		if p.Member != "" && p.Member == s.Outdone.Member {
			return 1
		}
		return 0
	}
	same, long := cmp.Compare(noted(a), noted(b)), 0
	if s.outdoneLong() {
		long = same
	}
	return cmp.Or(rankingOf(s).amongVoters().compare(a, b), long, cmp.Compare(a.diskGrade(), b.diskGrade()), same,
		cmp.Compare(a.Measures.slowness(), b.Measures.slowness()))
}

// leaderGoesFirst reports whether the surplus seat is the leader's own, not that of the worst other voter. Its disk and
// its memory count only through the timer of watchPlacement, which a hand-over resets. Full gossip metadata omits the
// disk figures, and each voter has its own peak of the data, so two leaders could otherwise each rate themselves worse
// for ever.
func (s State) leaderGoesFirst(worst Peer) bool {
	r := rankingOf(s).amongVoters()
	own := ownPeer(s)
	order := r.compare(own, worst)
	if order < 0 {
		// The leader's board suits better than the other one.
		return false
	}
	if order > 0 && r.byProfile(own, worst) > 0 {
		// The profile ranks the leader lower, which does not depend on what this board has measured.
		return true
	}
	// Otherwise only the disk or the memory can speak against the leader, and they count through the timer.
	return s.Outdone.Member == s.Disk.Member && s.outdoneLong()
}

// neverVoteWarning warns if this board votes although the profile forbids that, and no standby is about to replace it.
func neverVoteWarning(s State) []problem.Problem {
	_, high := voterBounds(s)
	moves := s.Outdone.Member != "" || learner(s) != nil || s.Cluster.voters() > max(high, minVoters)
	if s.Want.Vote != VoteNever || s.Etcd.Proc != ProcRunning || moves || !lasts(s.Here, s.Now, churnWindow) {
		return nil
	}
	return Warn(problem.VotesAnyway.Found("this board is still a voter although the profile lists it under " +
		"`never_vote`. Replacing it requires at least three voters, a standby that may vote, and the same profile on " +
		"all boards"))
}

// atTargetSize reports whether all profiles agree on `voters` and the cluster has that many. A value below three counts
// as three.
func atTargetSize(s State) bool {
	low, high := voterBounds(s)
	return low == high && s.Cluster.voters() == max(high, minVoters)
}

// takesOver reports whether a learner was added to take the seat of a worse voter.
func takesOver(s State, l *Member) bool {
	p := memberPeer(s, l.ID)
	r, differ := rankingOf(s), len(preferOthers(s)) > 0
	return p != nil && atTargetSize(s) && slices.ContainsFunc(s.Cluster.Members, func(m Member) bool {
		v, seen := boardOfVoter(s, m.ID)
		if !seen || m.Learner {
			return false
		}
		word, ok := r.outdoes(s, *p, v)
		return ok && (!word || !differ || r.small(v))
	})
}
