package bootstrap

import (
	"fmt"
	"strings"

	"muster/internal/plain"
	"muster/internal/problem"
)

// Seat is a learner that the leader added for one life of one board. The leader's gossip metadata shows the member and
// the life, and no other board may start that member.
type Seat struct {
	Member string `json:"Member" gossip:"m"` // hex
	Board  string `json:"Board"`
	Life   string `json:"Life" gossip:"l"`
}

// reconcileVoters runs on the leader and returns the next membership change, or false if none is needed. It makes one
// change at a time, and none while a voter is down, except to remove that voter.
func reconcileVoters(s State) (Action, bool) {
	if s.Etcd.Progress == nil || s.Want.Voters < 1 {
		return Action{}, false
	}
	if m, board := reflashed(s); m != nil {
		if a, ok := removeMember(s, Reflashed, m,
			fmt.Sprintf("board %s came back with an empty disk. Removing its old "+
				"member %s", board, m.ID)); ok {
			return a, true
		}
	}
	if a, ok := removeExpelled(s); ok {
		return a, true
	}
	if l := learner(s); l != nil {
		return reconcileLearner(s, l), true
	}
	if a, ok := removeFlapping(s); ok {
		return a, true
	}
	switch m := overdueVoter(s); {
	case m == nil:
	case len(standbys(s)) == 0:
		if a, ok := transferIfIsolated(s, m); ok {
			return a, true
		}
	case lowChurn(s, boardOf(s, m.ID)):
		if a, ok := replaceVoter(s, m); ok {
			return a, true
		}
	}
	low, high := voterBounds(s)
	switch voters := s.Cluster.voters(); {
	case voters > max(high, minVoters) && targetStable(s):
		return removeSurplus(s, max(high, minVoters))
	case voters < low:
		return addLearner(s, low)
	}
	return moveToBetterBoard(s)
}

// Offer returns the seat that this board publishes as leader. The offer is withdrawn once the learner has received
// entries, so that an old image of its disk cannot take the seat again.
func Offer(s State) Seat {
	if s.Learning.Member == s.Seat.Member && s.Learning.Match > 0 {
		return Seat{}
	}
	return s.Seat
}

// removeMember removes a member if that is safe.
func removeMember(s State, row Row, m *Member, say string) (Action, bool) {
	if m.ID == s.Disk.Member {
		// A leader never removes itself. It transfers leadership, and the next leader decides.
		return Action{}, false
	}
	if !hasProgress(s, m.ID) {
		// Raft reports nothing about this member, and unknown does not mean silent.
		return Action{}, false
	}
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
	if well <= rest/2 {
		// The responsive voters must be a quorum of those that remain. That is enough to remove a silent member,
		// because their number stays the same and the size of a quorum does not grow.
		return Action{}, false
	}
	if well < rest && progress(s, m.ID).Active {
		// A responsive member is removed only while all voters respond, because the cluster may need it until then.
		return Action{}, false
	}
	return Action{Do: Remove, Row: row, Why: say, Target: m.ID, Members: s.Cluster.Members,
		Again: recheckInterval}, true
}

// removeSurplus removes a voter after `voters` was lowered in all profiles, or after a better board was promoted. It
// never removes the leader. A voter that has been silent for a minute is removed first.
func removeSurplus(s State, seats int) (Action, bool) {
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
	taken := voterCountClause(s.Cluster.voters(), seats)
	if len(unheardVoters(s, "")) == 0 && s.leaderGoesFirst(worst) {
		// Otherwise a better voter would be removed instead of the leader, and then be added again.
		next, ok := nextLeader(s)
		return Action{Do: Transfer, Row: SeatBetter, Target: next.ID, Members: s.Cluster.Members,
			Again: recheckInterval,
			Why:   taken + ". Transferring leadership so that " + s.Self.Name + " can be removed as a voter"}, ok
	}
	return removeMember(s, SeatSurplus, spare, taken+". Removing voter "+nameOf(s, spare))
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

// needsSecondStandby reports whether adding a voter would leave the cluster at an even size. Four voters tolerate no
// more failures than three.
func needsSecondStandby(voters, wanted, standbys int) bool {
	return (voters+1)%2 == 0 && voters+1 < wanted && standbys < 2
}

// addLearner adds a standby because a voter is missing.
func addLearner(s State, seats int) (Action, bool) {
	able, voters := standbys(s), s.Cluster.voters()
	if len(able) == 0 || len(unheardVoters(s, "")) > 0 {
		return Action{}, false
	}
	if needsSecondStandby(voters, seats, len(able)) {
		return Action{}, false
	}
	p := able[0]
	return Action{Do: Add, Row: SeatAdd, Why: fmt.Sprintf("%s. Adding %s, first as a learner, once all voters have "+
		"been connected for 5s", voterCountClause(voters, seats), p.Name),
		Board: p.ID, Life: p.Life, PeerURL: p.PeerURL, Members: s.Cluster.Members, Again: recheckInterval}, true
}

// pendingChangesText describes, on the leader, the membership changes that are pending and what they wait for.
func pendingChangesText(s State) string {
	if !s.Etcd.Leader || !s.Cluster.known(s.Now) || downgrading(s) { // its warning says why seats wait
		return ""
	}
	var text strings.Builder
	text.WriteString(laggingVoters(s))
	for _, p := range s.Peers {
		if s.shownTwice(p) {
			text.WriteString(fmt.Sprintf(". Two boards are using, or recently used, the board ID %s (%s), probably because a "+
				"disk was copied, so their reports are ignored",
				p.ID, p.Name))
		}
	}
	for i := range s.Cluster.Members {
		if what, after := missedVoter(s, &s.Cluster.Members[i]); what != "" {
			switch text.WriteString(nextSentence(what)); {
			case after == 0:
			case len(standbys(s)) == 0:
				text.WriteString(", and " + noStandby)
			case whyNotReplaced(s, s.Cluster.Members[i].ID) != "":
				text.WriteString(", but cannot be replaced yet: " + whyNotReplaced(s, s.Cluster.Members[i].ID))
			default:
				text.WriteString(fmt.Sprintf(", and a standby will replace it once that reaches %s", plain.Duration(after)))
			}
			return text.String()
		}
	}
	return text.String() + voterCountText(s)
}

// voterCountText explains why the number of voters differs from the profile.
func voterCountText(s State) string {
	voters := s.Cluster.voters()
	low, high := voterBounds(s)
	seats := max(high, minVoters)
	for _, p := range s.Peers {
		if p.Alive && p.Role == "standby" && inJoinBackoff(s, p.ID) && voters < low {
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
		return nextSentence(voterCountClause(voters, seats)) +
			". One will be removed once all profiles have had the same " +
			"`voters` for a minute"
	}
	return ""
}
