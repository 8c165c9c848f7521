package bootstrap

import (
	"cmp"
	"fmt"
	"time"
)

const (
	// silentFactor is how many times replace_after a voter whose board is on may not
	// vote: its agent, or a person who reads why it does not, may still mend it, and to
	// set its data aside costs more than to take a dead board's seat.
	silentFactor = 2
	// quietly is how long a voter may be silent before that is told: it may restart.
	quietly = 10 * time.Second
	// heardLasts is how long what a steward said of a voter counts without a steward
	// that says so: from one leader to the next it is a few elections.
	heardLasts = 3 * time.Minute
	// maxMissed bounds the minutes that are believed.
	maxMissed = 1 << 20
	// A steward that may be blind hands leadership over once in handAgain, and goes on
	// trying for handing: the voter that is asked may not be able to lead.
	handAgain = 10 * time.Minute
	handing   = 5 * time.Second
)

// LongestMissing is the voter that this board, as the steward, misses for the longest, for its
// badge; the zero value if it misses nobody.
func LongestMissing(s State) Missed {
	if !s.steers() {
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
		if s.Now.Sub(a.Said) < heardLasts {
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
			a.Silent = goesOn(a.Silent, at)
		} else {
			a.Unseen = goesOn(a.Unseen, at)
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

// goesOn joins what was known of an absence with what a badge says, which is up to a
// minute too late, and some seconds old. What is much later is another absence.
func goesOn(known, told time.Time) time.Time {
	if known.IsZero() || told.Before(known) || told.Sub(known) > 2*time.Minute {
		return told
	}
	return known
}

// due is a voter whose seat is free: unseen for as long as all profiles allow, or with
// its board on and silent for longer.
func due(s State) *Member {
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
	case lasts(silent, s.Now, quietly):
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
	if hidden == nil || missed < there || !s.hands() && !s.Handed.IsZero() && s.Now.Sub(s.Handed) < handAgain {
		return Action{}, false
	}
	text, _ := missedVoter(s, m)
	return Action{Do: Transfer, Row: SeatReplace, Target: hidden.ID, Members: s.Cluster.Members, Again: tend,
		Why: fmt.Sprintf("%s, and this board sees no standby. Member %[2]s answers though its board is not "+
			"seen: leadership goes to %[2]s, which may see more", text, nameOf(s, hidden))}, true
}

// hands reports whether this board has just begun to hand leadership over.
func (s State) hands() bool { return !s.Handed.IsZero() && s.Now.Sub(s.Handed) < handing }

// watchSeats notes since when each member is unseen or silent, from where replace_after counts; shows says what counts
// as seen.
func (s State) watchSeats(prev State) State {
	s.Moves = nil
	for _, m := range prev.Moves {
		if s.Now.Sub(m.At) < steady {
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
		if !shows(s, m) {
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

// follow notes when a learner came further: a new member, a longer log, or the
// first sign of life.
func (l Learning) follow(s State, m Member) Learning {
	p := progress(s, m.ID)
	if l.Member != m.ID || p.Match > l.Match {
		return Learning{Member: m.ID, Match: p.Match, Since: s.Now}
	}
	return l
}
