package bootstrap

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"muster/internal/problem"
)

// Seat is a learner that the leader added for one life of one board. The leader's badge shows the member and the life,
// and no other board may start that member.
type Seat struct {
	Member string `json:"Member" badge:"m"` // hex
	Board  string `json:"Board"`
	Life   string `json:"Life" badge:"l"`
}

// Timeouts of a learner.
const (
	// A learner is removed after this long without progress, if: the board it was added for is unknown; its board is
	// gone; its etcd does not start; its log does not grow; it is receiving or opening a snapshot. Syncing one to a slow
	// card shows no progress, and a learner of an older version shows none at all (2 GiB at 100 Mbit/s take 3 min).
	stallUnclaimed = 5 * time.Second
	stallGone      = 10 * time.Second
	stallStart     = 30 * time.Second
	stallLog       = time.Minute
	stallSnapshot  = 10 * time.Minute
)

// reconcileSeats runs on the leader and returns the next membership change, or false if none is needed. It makes one
// change at a time, and none while a voter is down, except to remove that voter.
func reconcileSeats(s State) (Action, bool) {
	if s.Etcd.Progress == nil || s.Want.Voters < 1 {
		return Action{}, false
	}
	if m, board := reflashed(s); m != nil {
		if a, ok := remove(s, Reflashed, m, fmt.Sprintf("board %s came back with an empty disk. Removing its old "+
			"member %s", board, m.ID)); ok {
			return a, true
		}
	}
	if a, ok := unseatExpelled(s); ok {
		return a, true
	}
	if l := learner(s); l != nil {
		return reconcileLearner(s, l), true
	}
	if a, ok := unseatFlapping(s); ok {
		return a, true
	}
	switch m := overdueVoter(s); {
	case m == nil:
	case len(standbys(s)) == 0:
		if a, ok := handOver(s, m); ok {
			return a, true
		}
	case lowChurn(s, boardOf(s, m.ID)):
		if a, ok := replace(s, m); ok {
			return a, true
		}
	}
	low, high := voterBounds(s)
	switch voters := s.Cluster.voters(); {
	case voters > max(high, minVoters) && targetStable(s):
		return surplus(s, max(high, minVoters))
	case voters < low:
		return add(s, low)
	}
	return better(s)
}

// Offer returns the seat that this board publishes as leader. The offer is withdrawn once the learner has received
// entries, so that an old image of its disk cannot take the seat again.
func Offer(s State) Seat {
	if s.Learning.Member == s.Seat.Member && s.Learning.Match > 0 {
		return Seat{}
	}
	return s.Seat
}

// reconcileLearner completes the membership change in progress: it promotes or removes the learner.
func reconcileLearner(s State, l *Member) Action {
	p, voters := progress(s, l.ID), s.Cluster.voters()
	low, high := voterBounds(s)
	wait := Action{Do: Wait, Row: SeatPromote, WaitsFor: []string{nameOf(s, l)}, Again: recheckInterval,
		Why: fmt.Sprintf("learner %s %s", nameOf(s, l), s.CatchingUp[l.ID].CatchUp)}
	if why := stalled(s, l); why != "" {
		if a, ok := remove(s, SeatStalled, l, fmt.Sprintf("removing learner %s, because %s", nameOf(s, l), why)); ok {
			a.Board = boardOf(s, l.ID)
			return a
		}
	}
	if !p.InSync || !p.Active || s.copies(l.ID) {
		return wait
	}
	moves := takesOver(s, l)
	if memberPeer(s, l.ID) == nil && s.outdoneLong() && seated(s) && len(silent(s, "")) == 0 {
		// Raft can be faster than gossip, and only the badge shows whether this learner takes over a seat.
		wait.Why = fmt.Sprintf("learner %s is in sync. Waiting for its agent to confirm that it has joined", nameOf(s, l))
		return wait
	}
	if voters >= high && targetStable(s) && !moves {
		if a, ok := remove(s, SeatSurplus, l, fmt.Sprintf("removing learner %s, because the cluster already has "+
			"enough voters",
			nameOf(s, l))); ok {
			return a
		}
	}
	switch {
	case causesRefusals(s, s.possibleNeed(), memberMemory(s, l.ID)):
		wait.Why = fmt.Sprintf("learner %s is in sync. Checking that it has enough memory for the data before promoting it",
			nameOf(s, l))
		return wait
	case voters >= low && !moves && len(silent(s, "")) == 0:
		wait.Why = fmt.Sprintf("learner %s is in sync. If it is still needed, it will be promoted once `voters` is "+
			"the same in all profiles", nameOf(s, l))
		return wait
	case restarts(s, l.ID):
		wait.Why = fmt.Sprintf("learner %s is in sync, but its etcd needs to restart before it becomes a voter. The "+
			"restart is automatic", nameOf(s, l))
		return wait
	case len(silent(s, "")) == 0:
		return Action{Do: Promote, Row: SeatPromote, Why: fmt.Sprintf("learner %s is in sync. Promoting it to voter",
			nameOf(s, l)),
			Target: l.ID, Members: s.Cluster.Members, Again: recheckInterval}
	default:
		if m := overdueVoter(s); m != nil && lowChurn(s, boardOf(s, m.ID)) {
			if a, ok := replace(s, m); ok {
				return a
			}
		}
	}
	wait.Why = fmt.Sprintf("learner %s is in sync, but will not be promoted until all voters respond. The promotion "+
		"is then automatic", nameOf(s, l))
	wait.WaitsFor = silent(s, "")
	return wait
}

// restarts reports whether a member's board has a restart pending.
func restarts(s State, member string) bool {
	p := memberPeer(s, member)
	return p != nil && p.Alive && p.Restarts
}

// stalled returns why a learner must be removed, or "".
func stalled(s State, l *Member) string {
	p, idle := progress(s, l.ID), s.Now.Sub(s.Learning.Since)
	if s.Learning.Member != l.ID {
		return ""
	}
	// A busy link or card makes a learner miss heartbeats now and then.
	unheard := s.Now.Sub(later(s.Learning.Since, s.Learning.Heard))
	host, known := hostOf(s, l.ID)
	board := peerByID(s.Peers, host.Board)
	claimed := board != nil && board.Alive && board.Member == l.ID
	switch {
	case known && board != nil && board.Alive && !claimed && !s.doubled(host.Board) && board.Life != host.Life:
		return "its board's disk was replaced or erased"
	case known && board != nil && board.Alive && !claimed && !s.doubled(host.Board) && !p.Active &&
		board.PeerURL != l.PeerURL:
		return "its board's address has changed"
	case causesRefusals(s, s.seatNeed(), memberMemory(s, l.ID)):
		return "its board has too little memory for the data"
	case s.catchesUp(l.ID) && s.Learning.Copies < maxCopies:
		return ""
	case !known && !l.Started && !p.Active && idle >= stallUnclaimed:
		return "it does not belong to any known board"
	case !p.Active && (board == nil || !board.Alive) && unheard >= stallGone:
		return "its board is offline"
	case !p.Active && unheard >= stallStart:
		return "its etcd did not start"
	case p.Active && !p.InSync && !p.Snapshot && idle >= stallLog:
		return "it is not catching up"
	case p.Active && !p.InSync && idle >= stallSnapshot:
		return "it did not receive the leader's snapshot in time"
	}
	return ""
}

// remove removes a member if that is safe. A responsive member is removed only while all voters respond. A silent one
// is removed once the responsive voters are a quorum of the rest: their number stays the same, and the quorum size does
// not grow.
func remove(s State, row Row, m *Member, say string) (Action, bool) {
	rest, well := 0, 0
	for _, o := range s.Cluster.Members {
		if o.Learner || o.ID == m.ID {
			continue
		}
		rest++
		if o.ID == s.Disk.Member || progress(s, o.ID).Active {
			well++
		}
	}
	if m.ID == s.Disk.Member || !reported(s, m.ID) || well <= rest/2 || well < rest && progress(s, m.ID).Active {
		return Action{}, false
	}
	return Action{Do: Remove, Row: row, Why: say, Target: m.ID, Members: s.Cluster.Members,
		Again: recheckInterval}, true
}

// surplus removes a voter after `voters` was lowered in all profiles, or after a better board got a seat. It never
// removes the leader. A voter that has been silent for a minute is removed first.
func surplus(s State, seats int) (Action, bool) {
	var spare *Member
	var worst Peer
	for i, m := range s.Cluster.Members {
		if m.Learner || m.ID == s.Disk.Member {
			continue
		}
		board, _ := boardOfVoter(s, m.ID)
		if spare == nil || s.goesBefore(m, board, *spare, worst) {
			spare, worst = &s.Cluster.Members[i], board
		}
	}
	if spare == nil || !progress(s, spare.ID).Active && !lasts(s.Silent[spare.ID], s.Now, churnWindow) {
		// The voter may only be restarting. It would lose its seat and then win it back from a worse board.
		return Action{}, false
	}
	taken := seatsTaken(s.Cluster.voters(), seats)
	if len(silent(s, "")) == 0 && s.leaderGoesFirst(worst) {
		// Otherwise a better voter would be removed instead of the leader, and then be added again.
		next, ok := successor(s)
		return Action{Do: Transfer, Row: SeatBetter, Target: next.ID, Members: s.Cluster.Members,
			Again: recheckInterval,
			Why:   taken + ". Transferring leadership so that " + s.Self.Name + " can be removed as a voter"}, ok
	}
	return remove(s, SeatSurplus, spare, taken+". Removing voter "+nameOf(s, spare))
}

// goesBefore reports whether voter m loses its seat before voter other; a and b are their boards. The voter that has
// been silent longer goes first, else the worse board, else m, whose ID is higher.
func (s State) goesBefore(m Member, a Peer, other Member, b Peer) bool {
	answers, answersToo := progress(s, m.ID).Active, progress(s, other.ID).Active
	switch since, sinceToo := s.Silent[m.ID], s.Silent[other.ID]; {
	case answers != answersToo:
		return !answers
	case !answers:
		return !since.IsZero() && (sinceToo.IsZero() || since.Before(sinceToo))
	}
	return s.worse(a, b) >= 0
}

// add gives a free seat to a standby. Four voters tolerate no more failures than three, so the cluster grows through an
// even count only if a second standby is ready.
func add(s State, seats int) (Action, bool) {
	able, voters := standbys(s), s.Cluster.voters()
	if len(able) == 0 || len(silent(s, "")) > 0 {
		return Action{}, false
	}
	if (voters+1)%2 == 0 && voters+1 < seats && len(able) < 2 {
		return Action{}, false
	}
	p := able[0]
	return Action{Do: Add, Row: SeatAdd, Why: fmt.Sprintf("%s. Adding %s, first as a learner, once all voters have "+
		"been connected for 5s", seatsTaken(voters, seats), p.Name),
		Board: p.ID, Life: p.Life, PeerURL: p.PeerURL, Members: s.Cluster.Members, Again: recheckInterval}, true
}

// Back-off for a board that failed to take a seat: restFirst, doubling with each failure up to restMax.
const (
	restFirst = time.Minute
	restMax   = 30 * time.Minute
)

// standbys returns the boards that could take a seat, the best candidate first.
func standbys(s State) []Peer { return largeEnough(s, standbysOfAnySize(s)) }

// largeEnough drops the boards whose seat would, or might, make the cluster refuse writes.
func largeEnough(s State, boards []Peer) []Peer {
	need := s.possibleNeed()
	return slices.DeleteFunc(boards, func(p Peer) bool { return tooSmall(s, p) || causesRefusals(s, need, p.MemoryMiB) })
}

func standbysOfAnySize(s State) []Peer {
	if s.Etcd.Downgrading {
		return nil
	}
	var able []Peer
	goes, epochs := overdueVoter(s), s.memberEpochs()
	cluster := clusterEtcd(s, goes)
	for _, p := range s.Peers {
		// A member that is about to be removed may still be listed at the standby's address.
		taken := slices.ContainsFunc(s.Cluster.Members,
			func(m Member) bool { return m.PeerURL == p.PeerURL && (goes == nil || m.ID != goes.ID) })
		ours := p.Plan == "" || s.Plan == nil || ownPlan(s, p.Plan)
		// Members with and without TLS do not reach each other.
		ours = ours && (s.Self.PeerURL == "" || tlsOf(p.PeerURL) == tlsOf(s.Self.PeerURL))
		if p.Alive && p.Role == "standby" && !p.Data && p.Life != "" && p.PeerURL != "" && !taken && ours &&
			p.Vote != VoteNever && !resting(s, p.ID) && s.Secret.follows(p.ID) && understood(p.Epoch, epochs) &&
			cluster.admits(p.Etcd) {
			able = append(able, p)
		}
	}
	sortStandbys(s, rankingOf(s).vacated(""), able)
	return able
}

// sortStandbys passes over a board with tight memory, because a seat would not move there either.
func sortStandbys(s State, r ranking, able []Peer) {
	slices.SortStableFunc(able, func(a, b Peer) int {
		return cmp.Or(trueLast(r.small(a), r.small(b)), trueLast(s.flaps(a.ID), s.flaps(b.ID)),
			s.Tried[a.ID].At.Compare(s.Tried[b.ID].At), cmp.Compare(r.fit(a), r.fit(b)), r.suited(a, b))
	})
}

// ownPlan reports whether digest belongs to this board's plan. The first release drops the plan's ballot. A board that
// got its plan from that release can recognise the full plan's digest only on the badges of its cluster's members.
func ownPlan(s State, digest string) bool {
	if digest == s.Plan.Digest() || digest == s.Plan.WithoutBallot().Digest() {
		return true
	}
	return s.Plan.Ballot.IsZero() && slices.ContainsFunc(s.Peers, func(p Peer) bool {
		return p.Plan == digest && p.runs() && p.Cluster == ownCluster(s)
	})
}

// resting reports whether a board is in back-off after failing to take a seat. Without it, a card that is too small or
// a port that is taken would cause an endless loop.
func resting(s State, board string) bool {
	t := s.Tried[board]
	return t.Times > 0 && s.Now.Sub(t.At) < min(restFirst<<min(t.Times-1, 10), restMax)
}

// openSeats describes, on the leader, the membership changes that are pending and what they wait for.
func openSeats(s State) string {
	if !s.Etcd.Leader || !s.Cluster.known(s.Now) || downgrading(s) { // its warning says why seats wait
		return ""
	}
	text := laggingVoters(s)
	for _, p := range s.Peers {
		if s.shownTwice(p) {
			text += fmt.Sprintf(". Two boards are using, or recently used, the board ID %s (%s), probably because a "+
				"disk was copied, so their reports are ignored",
				p.ID, p.Name)
		}
	}
	for i := range s.Cluster.Members {
		if what, after := missedVoter(s, &s.Cluster.Members[i]); what != "" {
			switch text += nextSentence(what); {
			case after == 0:
			case len(standbys(s)) == 0:
				text += ", and " + noStandby
			case keepsSeat(s, s.Cluster.Members[i].ID) != "":
				text += ", but cannot be replaced yet: " + keepsSeat(s, s.Cluster.Members[i].ID)
			default:
				text += fmt.Sprintf(", and a standby will replace it once that reaches %s", shortDuration(after))
			}
			return text
		}
	}
	return text + freeSeats(s)
}

// freeSeats explains why the number of voters differs from the profile.
func freeSeats(s State) string {
	voters := s.Cluster.voters()
	low, high := voterBounds(s)
	seats := max(high, minVoters)
	for _, p := range s.Peers {
		if p.Alive && p.Role == "standby" && resting(s, p.ID) && voters < low {
			return fmt.Sprintf(". Standby %s failed to join the cluster %s, and will be tried again later", p.Name,
				times(s.Tried[p.ID].Times))
		}
	}
	switch {
	case voters < low:
		return fmt.Sprintf(". The profile asks for %d voters, but the cluster has only %d, so it needs more standbys. "+
			"Power on or add boards that may vote", low, voters)
	case voters > high && high < minVoters && voters <= minVoters:
		return fmt.Sprintf(". The profile sets `voters: %d`, but Muster does not shrink the cluster that far "+
			"automatically: %s", high, problem.VotersTooMany.Remedy())
	case voters > seats && !targetStable(s):
		return nextSentence(seatsTaken(voters, seats)) + ". One will be removed once all profiles have had the same " +
			"`voters` for a minute"
	}
	return ""
}
