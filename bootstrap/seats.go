package bootstrap

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Seat is a place as a learner that the steward gave to one board in one life.
// The steward shows member and life on its badge; nobody else may start it.
type Seat struct {
	Member string `json:"Member" badge:"m"` // hex
	Board  string `json:"Board"`
	Life   string `json:"Life" badge:"l"`
}

// Timing of the steward.
const (
	// A learner gives up its seat after this long without coming further: if
	// nobody knows for whom it was added, if its board is gone, if its etcd does
	// not start, if its log does not grow, and if it is being sent a snapshot, of
	// which raft sees nothing before the end (2 GiB at 100 Mbit/s take 3 min).
	stallUnclaimed = 5 * time.Second
	stallGone      = 10 * time.Second
	stallStart     = 30 * time.Second
	stallLog       = time.Minute
	stallSnapshot  = 10 * time.Minute
)

// reconcileSeats decides, beside the leader, for the seats of the whole fleet: one
// change at a time, never while the cluster is not whole but for the very member
// that is replaced. It is false while there is nothing to do.
func reconcileSeats(s State) (Action, bool) {
	if s.Etcd.Progress == nil || s.Want.Voters < 1 {
		return Action{}, false
	}
	if m, board := reflashed(s); m != nil {
		if a, ok := remove(s, Reflashed, m, fmt.Sprintf("board %s came back with an empty disk; its old member %s "+
			"is removed", board, m.ID)); ok {
			return a, true
		}
	}
	if a, ok := unseatExpelled(s); ok {
		return a, true
	}
	if l := learner(s); l != nil {
		return reconcileLearner(s, l), true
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

// Offer is the seat that this board shows as steward: once its member has been seen, the
// board that took it needs the badge no more, and an older image of its disk must not take
// it again.
func Offer(s State) Seat {
	if s.Learning.Member == s.Seat.Member && s.Learning.Match > 0 {
		return Seat{}
	}
	return s.Seat
}

// reconcileLearner brings the one open change to its end: the learner becomes a
// voter, or gives up its seat.
func reconcileLearner(s State, l *Member) Action {
	p, voters := progress(s, l.ID), s.Cluster.voters()
	low, high := voterBounds(s)
	wait := Action{Do: Wait, Row: SeatPromote, Why: fmt.Sprintf("learner %s catches up", nameOf(s, l)),
		WaitsFor: []string{nameOf(s, l)}, Again: recheckInterval}
	if why := stalled(s, l); why != "" {
		if a, ok := remove(s, SeatStalled, l, fmt.Sprintf("learner %s gives up its seat: %s", nameOf(s, l), why)); ok {
			a.Board = boardOf(s, l.ID)
			return a
		}
	}
	if !p.InSync || !p.Active {
		return wait
	}
	moves := takesOver(s, l)
	if memberPeer(s, l.ID) == nil && s.outdoneLong() && seated(s) && len(silent(s, "")) == 0 {
		// Raft can be faster than gossip, and only the badge tells whether this learner takes over a seat.
		wait.Why = fmt.Sprintf("learner %s is in sync; gossip does not show it as a member yet", nameOf(s, l))
		return wait
	}
	if voters >= high && targetStable(s) && !moves {
		if a, ok := remove(s, SeatSurplus, l, fmt.Sprintf("learner %s is not needed: all %d seats are taken",
			nameOf(s, l), high)); ok {
			return a
		}
	}
	switch {
	case voters >= low && !moves && len(silent(s, "")) == 0:
		wait.Why = fmt.Sprintf("learner %s is in sync; it gets a vote, if it is still needed, once `voters` is "+
			"the same in all profiles", nameOf(s, l))
		return wait
	case restarts(s, l.ID):
		wait.Why = fmt.Sprintf("learner %s is in sync, and has to restart before it becomes a voter", nameOf(s, l))
		return wait
	case len(silent(s, "")) == 0:
		return Action{Do: Promote, Row: SeatPromote, Why: fmt.Sprintf("learner %s is in sync and becomes a voter",
			nameOf(s, l)),
			Target: l.ID, Members: s.Cluster.Members, Again: recheckInterval}
	default:
		if m := overdueVoter(s); m != nil && lowChurn(s, boardOf(s, m.ID)) {
			if a, ok := replace(s, m); ok {
				return a
			}
		}
	}
	wait.Why = fmt.Sprintf("learner %s is in sync; not all voters answer, so nothing is changed", nameOf(s, l))
	wait.WaitsFor = silent(s, "")
	return wait
}

// restarts reports whether a member's board shows the wish to restart.
func restarts(s State, member string) bool {
	p := memberPeer(s, member)
	return p != nil && p.Alive && p.Restarts
}

// stalled says why a learner is given up, or "".
func stalled(s State, l *Member) string {
	p, idle := progress(s, l.ID), s.Now.Sub(s.Learning.Since)
	if s.Learning.Member != l.ID {
		return ""
	}
	host, known := hostOf(s, l.ID)
	board := peerByID(s.Peers, host.Board)
	claimed := board != nil && board.Alive && board.Member == l.ID
	switch {
	case known && board != nil && board.Alive && !claimed && !s.doubled(host.Board) && board.Life != host.Life:
		return "its board has another disk by now"
	case known && board != nil && board.Alive && !claimed && !s.doubled(host.Board) && !p.Active &&
		board.PeerURL != l.PeerURL:
		return "its board is at another address by now"
	case !known && !l.Started && !p.Active && idle >= stallUnclaimed:
		return "nobody knows for which board it was added"
	case !p.Active && (board == nil || !board.Alive) && idle >= stallGone:
		return "its board is not there"
	case !p.Active && idle >= stallStart:
		return "its etcd does not start"
	case p.Active && !p.InSync && !p.Snapshot && idle >= stallLog:
		return "it does not catch up"
	case p.Active && !p.InSync && idle >= stallSnapshot:
		return "it does not get its snapshot"
	}
	return ""
}

// remove takes a member out. One that answers goes only while all voters do. One
// that is silent goes as soon as those that answer are a quorum of the rest: they
// become no fewer, and what they have to be does not rise.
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

// surplus takes a seat away after `voters` was lowered in all profiles, or after another board got one that suits it
// better, but never from the leader. A voter that has not answered for a minute is the first to lose one.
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
		// One that only restarts would lose its seat, and get it back from a board that suits it less.
		return Action{}, false
	}
	taken := fmt.Sprintf("%d of %d seats are taken", s.Cluster.voters(), seats)
	if len(silent(s, "")) == 0 && s.leaderGoesFirst(worst) {
		// A better voter would go in the leader's place, and be added again.
		next, ok := successor(s)
		return Action{Do: Transfer, Row: SeatBetter, Target: next.ID, Members: s.Cluster.Members,
			Again: recheckInterval,
			Why:   taken + "; " + s.Self.Name + " gives up its own once another voter leads"}, ok
	}
	return remove(s, SeatSurplus, spare, taken+"; voter "+nameOf(s, spare)+" gives up its own")
}

// goesBefore says which of two voters is the first to lose a seat: the one that has been silent for longer, else the
// one that suits its seat less, else m, whose ID is higher. a and b are their boards.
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

// add gives a free seat to a standby. Four voters survive no more
// failures than three, so an even number is passed through only if a second standby is ready.
func add(s State, seats int) (Action, bool) {
	able, voters := standbys(s), s.Cluster.voters()
	if len(able) == 0 || len(silent(s, "")) > 0 {
		return Action{}, false
	}
	if (voters+1)%2 == 0 && voters+1 < seats && len(able) < 2 {
		return Action{}, false
	}
	p := able[0]
	return Action{Do: Add, Row: SeatAdd, Why: fmt.Sprintf("%d of %d seats are taken; %s gets one, as a learner "+
		"first, when all voters have been connected for 5 s", voters, seats, p.Name),
		Board: p.ID, Life: p.Life, PeerURL: p.PeerURL, Members: s.Cluster.Members, Again: recheckInterval}, true
}

// follow notes when a learner came further: a new member, a longer log, or the
// first sign of life.
func (l Learning) follow(s State, m Member) Learning {
	p := progress(s, m.ID)
	if l.Member != m.ID || p.Match > l.Match {
		return Learning{Member: m.ID, Match: p.Match, Since: s.Now}
	}
	return l
}

// A board that gave up its seat rests for restFirst, then twice as long each
// time, at most restMost.
const (
	restFirst = time.Minute
	restMax   = 30 * time.Minute
)

// standbys are the boards that could take a seat, best candidate first.
func standbys(s State) []Peer {
	var able []Peer
	goes, epochs := overdueVoter(s), s.memberEpochs()
	cluster := clusterEtcd(s, goes)
	for _, p := range s.Peers {
		// A member that is about to lose its seat may be listed where the standby is by now.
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
	slices.SortStableFunc(able, func(a, b Peer) int {
		return cmp.Or(s.Tried[a.ID].At.Compare(s.Tried[b.ID].At), suited(a, b), cmp.Compare(a.ID, b.ID))
	})
	return able
}

// ownPlan reports whether a digest is that of this board's plan. The first release drops the plan's ballot, and a board
// that has its plan from there knows the whole plan's digest only from the members of its cluster.
func ownPlan(s State, digest string) bool {
	if digest == s.Plan.Digest() || digest == s.Plan.WithoutBallot().Digest() {
		return true
	}
	return s.Plan.Ballot.IsZero() && slices.ContainsFunc(s.Peers, func(p Peer) bool {
		return p.Plan == digest && p.runs() && p.Cluster == ownCluster(s)
	})
}

// resting reports whether a board gave up a seat too short a time ago to be given one
// again: a card that is too small, or a port that is taken, would go in circles.
func resting(s State, board string) bool {
	t := s.Tried[board]
	return t.Times > 0 && s.Now.Sub(t.At) < min(restFirst<<min(t.Times-1, 10), restMax)
}

// openSeats says what the leader's board waits for among the seats.
func openSeats(s State) string {
	if !s.Etcd.Leader || !s.Cluster.known(s.Now) {
		return ""
	}
	text := ""
	for _, p := range s.Peers {
		if s.shownTwice(p) {
			text += fmt.Sprintf("; two boards show, or lately showed, the ID %s (%s), so it is not judged by gossip",
				p.ID, p.Name)
		}
	}
	for i := range s.Cluster.Members {
		if what, after := missedVoter(s, &s.Cluster.Members[i]); what != "" {
			switch text += "; " + what; {
			case after == 0:
			case len(standbys(s)) == 0:
				text += ", and " + noStandby
			case keepsSeat(s, s.Cluster.Members[i].ID) != "":
				text += ", and keeps its seat: " + keepsSeat(s, s.Cluster.Members[i].ID)
			default:
				text += fmt.Sprintf(", and loses its seat after %s", after)
			}
			return text
		}
	}
	return text + freeSeats(s)
}

// freeSeats says why the seats that are taken are not as many as are asked for.
func freeSeats(s State) string {
	voters := s.Cluster.voters()
	low, high := voterBounds(s)
	seats := max(high, minVoters)
	for _, p := range s.Peers {
		if p.Alive && p.Role == "standby" && resting(s, p.ID) && voters < low {
			return fmt.Sprintf("; %s was given a seat %s and could not take it; it will be retried later", p.Name,
				times(s.Tried[p.ID].Times))
		}
	}
	switch {
	case voters < low:
		return fmt.Sprintf("; %d of %d seats are taken, and more standbys are needed", voters, low)
	case voters > high && high < minVoters && voters <= minVoters:
		return fmt.Sprintf("; the profile asks for `voters: %d`: to get there, run `agent leave` on the boards that "+
			"should give up their seats", high)
	case voters > seats && !targetStable(s):
		return fmt.Sprintf("; %d of %d seats are taken, and one is given up once all profiles have asked for no more "+
			"for a minute", voters, seats)
	}
	return ""
}
