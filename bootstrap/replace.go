package bootstrap

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

const (
	// silentFactor is how many times replace_after a voter whose board is on may not
	// vote: its agent, or a person who reads why it does not, may still mend it, and to
	// set its data aside costs more than to take a dead board's seat.
	silentFactor = 2
	// reportSilenceAfter is how long a voter may be silent before that is told: it may restart.
	reportSilenceAfter = 10 * time.Second
	// absenceTTL is how long what a steward said of a voter counts without a steward
	// that says so: from one leader to the next it is a few elections.
	absenceTTL = 3 * time.Minute
	// maxMissed bounds the minutes that are believed.
	maxMissed = 1 << 20
	// A steward that may be blind hands leadership over once in handAgain, and goes on
	// trying for handing: the voter that is asked may not be able to lead.
	handOverInterval = 10 * time.Minute
	handOverWindow   = 5 * time.Second
)

// LongestMissing is the voter that this board, as the steward, misses for the longest, for its
// badge; the zero value if it misses nobody.
func LongestMissing(s State) Missed {
	if !s.isLeader() {
		return Missed{}
	}
	longest, worst := Missed{}, time.Duration(-1)
	for _, m := range s.Cluster.Members {
		if at := s.Unseen[m.ID]; !m.Learner && !at.IsZero() && s.Now.Sub(at) > worst {
			worst = s.Now.Sub(at)
			longest = Missed{Member: m.ID, Minutes: int(worst / time.Minute)}
		}
		if at := s.Silent[m.ID]; !at.IsZero() && s.Now.Sub(at)/silentFactor > worst {
			worst = s.Now.Sub(at) / silentFactor
			longest = Missed{Member: m.ID, Minutes: int(s.Now.Sub(at) / time.Minute), Silent: true}
		}
	}
	return longest
}

// watchHeard keeps what the stewards of this board's cluster say that they miss, this
// board among them, until a board shows that the voter is back.
func (s State) watchHeard(prev State) State {
	heard := map[string]Absence{}
	for id, a := range prev.Heard {
		if s.Now.Sub(a.Said) < absenceTTL {
			heard[id] = a
		}
	}
	if prev.Unseen != nil {
		heard = map[string]Absence{}
		for id, at := range prev.Unseen {
			heard[id] = Absence{Unseen: at, Said: prev.Now}
		}
		for id, at := range prev.Silent {
			heard[id] = Absence{heard[id].Unseen, at, prev.Now}
		}
	}
	for _, p := range s.Peers {
		m := p.Missed
		ours := p.Alive && p.Healthy && p.Cluster != "" && p.Cluster == ownCluster(s)
		if !ours || m.Member == "" || m.Minutes < 0 || m.Minutes > maxMissed {
			continue
		}
		a, at := heard[m.Member], s.Now.Add(-time.Duration(m.Minutes)*time.Minute)
		if m.Silent {
			a.Silent = mergeAbsence(a.Silent, at)
		} else {
			a.Unseen = mergeAbsence(a.Unseen, at)
		}
		a.Said = s.Now
		heard[m.Member] = a
	}
	for _, p := range s.Peers {
		if a, ok := heard[p.Member]; ok && p.Alive {
			if a.Unseen = (time.Time{}); p.Healthy {
				// Its etcd has a leader: whatever it was silent for is over.
				a.Silent = time.Time{}
			}
			heard[p.Member] = a
		}
	}
	if s.Heard = heard; len(heard) == 0 {
		s.Heard = nil
	}
	return s
}

// mergeAbsence joins what was known of an absence with what a badge says, which is up to a
// minute too late, and some seconds old. What is much later is another absence.
func mergeAbsence(known, told time.Time) time.Time {
	if known.IsZero() || told.Before(known) || told.Sub(known) > 2*time.Minute {
		return told
	}
	return known
}

// overdueVoter is a voter whose seat is free: unseen for as long as all profiles allow, or with
// its board on and silent for longer.
func overdueVoter(s State) *Member {
	for i, m := range s.Cluster.Members {
		if !m.Learner && overdue(s, m.ID) {
			return &s.Cluster.Members[i]
		}
	}
	return nil
}

// missedVoter says of a voter for how long it is missed, or "", and after how long it loses
// its seat for that.
func missedVoter(s State, m *Member) (text string, after time.Duration) {
	after = replaceAfter(s)
	unseen, silent := s.Unseen[m.ID], s.Silent[m.ID]
	switch dueSilent := after > 0 && lasts(silent, s.Now, silentFactor*after) && !lasts(unseen, s.Now, after); {
	case m.Learner:
		return "", 0
	case !unseen.IsZero() && !dueSilent:
		return fmt.Sprintf("voter %s has been unseen for %s", nameOf(s, m), s.Now.Sub(unseen).Round(time.Second)), after
	case lasts(silent, s.Now, reportSilenceAfter):
		on := ""
		if unseen.IsZero() && !s.doubled(boardOf(s, m.ID)) {
			on = " though its board is on"
		}
		text = fmt.Sprintf("voter %s has not voted for %s%s", nameOf(s, m), s.Now.Sub(silent).Round(time.Second), on)
		return text, silentFactor * after
	}
	return "", 0
}

// NotVoting says of each voter whose board is on, and which raft does not hear, for how long that is so. Only the
// leader's board knows.
func NotVoting(s State) []string {
	var all []string
	for i, m := range s.Cluster.Members {
		if text, _ := missedVoter(s, &s.Cluster.Members[i]); text != "" && s.Unseen[m.ID].IsZero() {
			all = append(all, text)
		}
	}
	return all
}

// handOver gives leadership to a voter whose board this one does not see, where a seat
// waits for a standby and this board may be the one that sees none: boards of voters
// that answer are missing in its gossip, as many as are there.
func handOver(s State, m *Member) (Action, bool) {
	there, hidden := 0, (*Member)(nil)
	missed := 0
	for i, o := range s.Cluster.Members {
		p := memberPeer(s, o.ID)
		switch {
		case o.Learner || o.ID == s.Disk.Member || !progress(s, o.ID).Active:
		case p != nil && p.Alive:
			there++
		default:
			missed++
			hidden = cmp.Or(hidden, &s.Cluster.Members[i])
		}
	}
	if hidden == nil || missed < there ||
		!s.handingOver() && !s.Handed.IsZero() && s.Now.Sub(s.Handed) < handOverInterval {
		return Action{}, false
	}
	text, _ := missedVoter(s, m)
	return Action{Do: Transfer, Row: SeatReplace, Target: hidden.ID, Members: s.Cluster.Members, Again: recheckInterval,
		Why: fmt.Sprintf("%s, and this board sees no standby. Member %[2]s answers though its board is not "+
			"seen: leadership goes to %[2]s, which may see more", text, nameOf(s, hidden))}, true
}

// handingOver reports whether this board has just begun to hand leadership over.
func (s State) handingOver() bool { return !s.Handed.IsZero() && s.Now.Sub(s.Handed) < handOverWindow }

// watchSeats notes since when each member is unseen or silent, from where replace_after counts; shows says what counts
// as seen.
func (s State) watchSeats(prev State) State {
	s.Moves = nil
	for _, m := range prev.Moves {
		if s.Now.Sub(m.At) < churnWindow {
			s.Moves = append(s.Moves, m)
		}
	}
	if !prev.Now.IsZero() {
		lived := map[string]bool{}
		for _, p := range prev.Peers {
			lived[p.ID] = p.Alive
		}
		for _, p := range s.Peers {
			if p.Alive != lived[p.ID] {
				s.Moves = append(s.Moves, Move{p.ID, s.Now})
			}
		}
	}
	if !s.Etcd.Leader || s.Etcd.Progress == nil || s.Cluster.AsOf.IsZero() {
		s.Unseen, s.Silent, s.Learning = nil, nil, Learning{}
		return s
	}
	unseen, silent := map[string]time.Time{}, map[string]time.Time{}
	learning := Learning{}
	for _, m := range s.Cluster.Members {
		heard := Absence{}
		if prev.Unseen == nil {
			// It goes on where the steward before it was. Later it knows better by itself.
			heard = s.Heard[m.ID]
		}
		if !memberSeen(s, m) {
			unseen[m.ID] = since(cmp.Or(prev.Unseen[m.ID], heard.Unseen), s.Now, true)
		}
		if !m.Learner && m.ID != s.Disk.Member && reported(s, m.ID) && !progress(s, m.ID).Active {
			silent[m.ID] = since(cmp.Or(prev.Silent[m.ID], heard.Silent), s.Now, true)
		}
		if m.Learner {
			learning = prev.Learning.follow(s, m)
		}
	}
	s.Unseen, s.Silent, s.Learning = unseen, silent, learning
	return s
}

// replace takes the seat of a dead voter: it goes first, because etcd v3.7.3
// adds nobody while a voter is down (server/etcdserver/util.go).
func replace(s State, m *Member) (Action, bool) {
	if noReplacement(s) != "" {
		return Action{}, false
	}
	text, _ := missedVoter(s, m)
	return remove(s, SeatReplace, m, text+"; it loses its seat to a standby")
}

// noReplacement says why no other board could get the seat of a voter that does not answer, or "". Such a voter keeps
// its seat: it may return, and without it the cluster would stay smaller for good.
//
// The conditions are those of add and tendLearner, applied to the member list as it will be after the removal. One
// is left out: add may wait for a second standby where the count would be even. Four voters of which one is dead
// survive no further failure, three do.
func noReplacement(s State) string {
	if _, high := voterBounds(s); s.Cluster.voters() > max(high, minVoters) && targetStable(s) {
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
	host, known := hostOf(s, member)
	p := peerByID(s.Peers, host.Board)
	if known && p != nil && p.Alive && p.Life != "" && p.Life != host.Life && p.Member != member &&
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
