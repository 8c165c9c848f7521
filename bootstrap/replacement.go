package bootstrap

import (
	"fmt"
	"slices"
)

// noReplacement says why no other board could get the seat of a voter that does not answer, or "". Such a voter keeps
// its seat: it may return, and without it the cluster would stay smaller for good.
//
// The conditions are those of add and tendLearner, applied to the member list as it will be after the removal. One
// is left out: add may wait for a second standby where the count would be even. Four voters of which one is dead
// survive no further failure, three do.
func noReplacement(s State) string {
	if _, high := voterBounds(s); s.Cluster.voters() > max(high, fewest) && lowered(s) {
		return "" // the seat is surplus
	}
	if why := profileForbidsReplacement(s); why != "" {
		return why
	}
	// etcd adds nobody while a voter is down, so all silent voters must go before the first replacement comes.
	after, need := s, 0
	after.Cluster.Members = nil
	for i, m := range s.Cluster.Members {
		switch {
		case m.Learner || m.ID == s.Disk.Member || progress(s, m.ID).Active:
			after.Cluster.Members = append(after.Cluster.Members, m)
		case !overdue(s, m.ID) && reflashedBoard(s, m.ID) == nil:
			return "no board can be added while " + nameOf(s, &s.Cluster.Members[i]) + " does not answer"
		default:
			need++
		}
	}
	spares := len(standbys(after))
	if l := learner(s); l != nil && progress(s, l.ID).Active && progress(s, l.ID).InSync {
		spares++
	}
	switch {
	case spares == 0:
		return noStandby
	case spares < need:
		return fmt.Sprintf("a replacement needs %d standbys, not %d", need, spares)
	}
	return ""
}

// keepsSeat says why a voter that is missed will not be replaced when its time is up, or "".
func keepsSeat(s State, member string) string {
	if overdue(s, member) || reflashedBoard(s, member) != nil {
		return noReplacement(s)
	}
	return profileForbidsReplacement(s)
}

const noStandby = "no standby could take its seat"

// profileForbidsReplacement names the boards whose profiles ask for fewer voters than there are, or is "".
func profileForbidsReplacement(s State) string {
	low, _ := voterBounds(s)
	if s.Cluster.voters() <= low {
		return ""
	}
	var boards []string
	if s.Want.Voters == low {
		boards = append(boards, s.Self.Name)
	}
	for _, p := range s.Peers {
		if p.Alive && p.Voters == low {
			boards = append(boards, called(s, p))
		}
	}
	return fmt.Sprintf("no replacement may be added while the profile of %s says `voters: %d`", someOf(boards), low)
}

// overdue reports whether a voter has been missed for as long as all profiles allow.
func overdue(s State, member string) bool {
	if s.Unseen[member].IsZero() && s.Silent[member].IsZero() {
		return false
	}
	after := replaceAfter(s)
	return after > 0 && (lasts(s.Unseen[member], s.Now, after) || lasts(s.Silent[member], s.Now, silentFactor*after))
}

// reflashedBoard is the board that started a member and lives on with another disk, if raft does not hear of that
// member; else nil.
func reflashedBoard(s State, member string) *Peer {
	bearer, known := bearerOf(s, member)
	p := peerByID(s.Peers, bearer.Board)
	if known && p != nil && p.Alive && p.Life != "" && p.Life != bearer.Life && p.Member != member &&
		!s.doubled(p.ID) && !progress(s, member).Active {
		return p
	}
	return nil
}

// reflashed finds a member whose data is gone and which may be removed, and the name of its board. A voter needs no
// replacement if its board was told to leave, or if no profile asks for its seat.
func reflashed(s State) (*Member, string) {
	_, high := voterBounds(s)
	i := slices.IndexFunc(s.Cluster.Members, func(m Member) bool {
		p := reflashedBoard(s, m.ID)
		return p != nil && (m.Learner || p.State == Leave || s.Cluster.voters() > high || noReplacement(s) == "")
	})
	if i < 0 {
		return nil, ""
	}
	return &s.Cluster.Members[i], reflashedBoard(s, s.Cluster.Members[i].ID).Name
}
