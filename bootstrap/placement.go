package bootstrap

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Vote is what a board's own profile says of a seat for it.
type Vote int

// The values of Vote, the most wanted last.
const (
	VoteAny    Vote = iota // nothing; or it is not known
	VoteNever              // never_vote names it
	VoteRather             // voters_prefer names it
)

// Which boards vote. All boards of a fleet have the same software, but not the same card, power supply or network.

// rank puts what profiles say in order: boards with the lowest worth vote first.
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
	// SlowDisk is the time in ms for 99 of 100 synced writes from which a disk counts as slow. etcd asks for 10, and
	// few cards have that.
	SlowDisk = 100
	// fasterFactor is how many times faster another board's disk must be to be worth a change of the membership. Two
	// measures of one card may differ by half.
	fasterFactor = 4
)

// slowness is the longer of the two times on a disk, in ms; 0: not known.
func (m Measures) slowness() int { return max(m.Sync, m.Used) }

// grade puts disks into classes, so that those that hardly differ count as equal. What is not known counts as fast.
func (m Measures) grade() int {
	switch ms := m.slowness(); {
	case ms < SlowDisk:
		return 0
	case ms < fasterFactor*SlowDisk:
		return 1
	}
	return 2
}

// suited compares two boards: it is below 0 if the first one should rather have a seat.
func suited(a, b Peer) int {
	return cmp.Or(cmp.Compare(a.Vote.rank(), b.Vote.rank()), cmp.Compare(a.diskGrade(), b.diskGrade()))
}

// diskGrade is the class of a board's disk; one with errors is the last choice, however fast it is.
func (p Peer) diskGrade() int {
	if p.Failing {
		return 3
	}
	return p.Measures.grade()
}

// Suited are the IDs of this board and of all others, those first that should rather be founders.
func Suited(s State) []string {
	all := append(slices.Clone(s.Peers), ownPeer(s))
	slices.SortStableFunc(all, func(a, b Peer) int { return cmp.Or(suited(a, b), cmp.Compare(a.ID, b.ID)) })
	ids := make([]string, len(all))
	for i, p := range all {
		ids[i] = p.ID
	}
	return ids
}

// ownPeer is this board as suited wants it.
func ownPeer(s State) Peer {
	return Peer{ID: s.Self.ID, Name: s.Self.Name, Member: s.Disk.Member, Vote: s.Want.Vote, Measures: s.Pacing.Own,
		Failing: s.Disk.Errors > 0, Alive: true}
}

// boardOfVoter is the living board of a member, this one included; false if it is not seen.
func boardOfVoter(s State, member string) (Peer, bool) {
	if member == s.Disk.Member {
		return ownPeer(s), true
	}
	if p := memberPeer(s, member); p != nil && p.Alive {
		return *p, true
	}
	return Peer{}, false
}

// betterAfter is how long the disks must say that another board suits a seat better. A night of backups is no reason,
// and a seat that has moved can move again only a day later.
const betterAfter = 24 * time.Hour

// better moves a seat to a board that suits it far more. That board learns first and then votes beside all others; only
// then one of them has a seat too many, and goes. So the cluster bears as many failures as before at any moment.
func better(s State) (Action, bool) {
	m, to, byWord := outdone(s)
	if m == nil || s.Outdone.Member != m.ID || s.Outdone.ByWord != byWord || !s.outdoneLong() ||
		!seated(s) || !targetStable(s) || !lowChurn(s, "") || len(silent(s, "")) > 0 || len(restarting(s)) > 0 {
		return Action{}, false
	}
	why := fmt.Sprintf("%s has a far faster disk than %s, and gets a seat", to.Name, nameOf(s, m))
	if v, _ := boardOfVoter(s, m.ID); v.Failing && !to.Failing {
		why = fmt.Sprintf("the disk of %s has errors, and %s gets its seat", nameOf(s, m), to.Name)
	}
	if byWord {
		why = fmt.Sprintf("by the profile %s should vote rather than %s, and gets a seat", to.Name, nameOf(s, m))
	}
	if m.ID != s.Disk.Member {
		return Action{Do: Add, Row: SeatBetter, Why: why, Board: to.ID, Life: to.Life, PeerURL: to.PeerURL,
			Members: s.Cluster.Members, Again: recheckInterval}, true
	}
	// A leader is not removed. The next one sees the same, and decides.
	next, ok := successor(s)
	if !ok {
		return Action{}, false
	}
	return Action{Do: Transfer, Row: SeatBetter, Target: next.ID, Members: s.Cluster.Members, Again: recheckInterval,
		Why: why + " once another voter leads"}, true
}

// outdone finds the voter that suits its seat least, and the first of the standbys that should have it.
func outdone(s State) (voter *Member, to Peer, byWord bool) {
	var worst Peer
	able, differ := standbys(s), len(preferOthers(s)) > 0
	for i, m := range s.Cluster.Members {
		v, seen := boardOfVoter(s, m.ID)
		if !seen || m.Learner || voter != nil && s.worse(v, worst) <= 0 {
			continue
		}
		for _, p := range able {
			if word, ok := outdoes(s, p, v); ok && !(word && differ) {
				voter, worst, to, byWord = &s.Cluster.Members[i], v, p, word
				break
			}
		}
	}
	return voter, to, byWord
}

// outdoes reports whether a board should have the seat of a voter, by the word of their profiles or by their disks.
// Times on disks are compared only with those that were measured alike: before etcd ran there, or under the same log.
func outdoes(s State, p, voter Peer) (byWord, ok bool) {
	if a, b := p.Vote.rank(), voter.Vote.rank(); a != b {
		return true, a < b
	}
	here, there := p.Measures, voter.Measures
	far := func(slow, fast int) bool { return fast > 0 && slow >= SlowDisk && slow >= fasterFactor*fast }
	if p.Failing != voter.Failing {
		// One error is no reason for a disk that is far slower, or that nobody has measured.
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

// watchSuited notes since when a voter is outdone. Every voter counts, or each change of leadership would restart the
// count.
func (s State) watchSuited(prev State) State {
	s.Outdone = prev.Outdone
	if prev.Etcd.Leader && !s.Etcd.Leader && s.Outdone.Member == s.Disk.Member && s.outdoneLong() {
		// It has left the matter to the next leader, which may take its own seat for the worst. The two would hand
		// leadership back and forth for ever.
		s.Outdone = Outdone{}
	}
	votes := s.Etcd.Proc == ProcRunning && !s.Etcd.Learner
	if votes && !s.Cluster.known(s.Now) {
		return s // the list is late, and says nothing new
	}
	_, high := voterBounds(s)
	if moving := learner(s) != nil || s.Cluster.voters() > max(high, minVoters); votes && moving && s.outdoneLong() {
		return s // no other voter is to lose its seat instead
	}
	m, _, byWord := outdone(s)
	switch {
	case !votes || s.Cluster.voters() < minVoters:
		s.Outdone = Outdone{}
	case m == nil:
		if !s.outdoneAsLastSeen() {
			s.Outdone = Outdone{}
		}
	case !byWord && s.outdoneButOff():
		// Were the next worst one noted meanwhile, the day of each would end with every reboot.
	case s.Outdone.Member != m.ID || s.Outdone.ByWord != byWord:
		s.Outdone = Outdone{m.ID, byWord, s.Now}
	}
	return s
}

// outdoneButOff reports whether the disks would still speak against the same voter if no board were off. A better
// board is waited for only until the day is over: it may be gone for good.
func (s State) outdoneButOff() bool {
	if !s.outdoneAsLastSeen() {
		return false
	}
	voter, seen := boardOfVoter(s, s.Outdone.Member)
	return !seen || !s.outdoneLong() && !slices.ContainsFunc(standbys(s), func(p Peer) bool {
		_, ok := outdoes(s, p, voter)
		return ok
	})
}

// outdoneAsLastSeen reports whether the disks may still speak against the same voter, though its board or the better
// one is off just now. A voter with a failing card may well reboot every day.
func (s State) outdoneAsLastSeen() bool {
	if s.Outdone.ByWord || !s.Cluster.lists(s.Outdone.Member) {
		return false
	}
	voter, seen := boardOfVoter(s, s.Outdone.Member)
	return !seen || slices.ContainsFunc(s.Peers, func(p Peer) bool {
		byWord, ok := outdoes(s, p, voter)
		return ok && !byWord && p.Member == ""
	})
}

// outdoneLong reports whether a voter has been outdone for so long that its seat moves.
func (s State) outdoneLong() bool {
	after := betterAfter
	if s.Outdone.ByWord {
		after = churnWindow
	}
	return lasts(s.Outdone.Since, s.Now, after)
}

// worse compares two voters: it is above 0 if the first one suits its seat less. Which one has been outdone for long
// counts for more than what was measured last: another may be slower for a night. Of two that are equally bad it stays
// the same one, or neither would ever be outdone for long.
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
	return cmp.Or(cmp.Compare(a.Vote.rank(), b.Vote.rank()), long, cmp.Compare(a.diskGrade(), b.diskGrade()), same,
		cmp.Compare(a.Measures.slowness(), b.Measures.slowness()))
}

// leaderGoesFirst reports whether this board's seat, and not that of the worst other voter, is the one too many. Disks
// count only by the day that watchSuited ends with a hand-over: a full badge leaves their figures out, so two leaders
// could each take itself for the worse one for ever.
func (s State) leaderGoesFirst(worst Peer) bool {
	return s.Want.Vote.rank() > worst.Vote.rank() || s.Outdone.Member == s.Disk.Member && s.outdoneLong()
}

// votesAnyway warns of this board's vote where the profile forbids it and no standby is about to take it over.
func votesAnyway(s State) []Warning {
	_, high := voterBounds(s)
	moves := s.Outdone.Member != "" || learner(s) != nil || s.Cluster.voters() > max(high, minVoters)
	if s.Want.Vote != VoteNever || s.Etcd.Proc != ProcRunning || moves || !lasts(s.Here, s.Now, churnWindow) {
		return nil
	}
	return []Warning{{"never-vote", "this board votes against its profile", "the profile names this board under " +
		"`never_vote`, but its seat moves only with at least three voters, a standby that may vote and the same " +
		"profile everywhere; provide those, or take this board off the list"}}
}

// seated reports whether all profiles ask for as many voters as there are. Below three they do not lead.
func seated(s State) bool {
	low, high := voterBounds(s)
	return low == high && s.Cluster.voters() == max(high, minVoters)
}

// takesOver reports whether a learner has its seat because it outdoes a voter.
func takesOver(s State, l *Member) bool {
	p := memberPeer(s, l.ID)
	differ := len(preferOthers(s)) > 0
	return p != nil && seated(s) && slices.ContainsFunc(s.Cluster.Members, func(m Member) bool {
		v, seen := boardOfVoter(s, m.ID)
		if !seen || m.Learner {
			return false
		}
		word, ok := outdoes(s, *p, v)
		return ok && !(word && differ)
	})
}
