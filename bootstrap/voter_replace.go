package bootstrap

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

const (
	// silentFactor multiplies replace_after for a voter whose board is on but which does not vote. Its agent or a
	// person may still repair it, and archiving its data costs more than replacing a dead board.
	silentFactor = 2
	// reportSilenceAfter is how long a voter may be silent before that is reported. It may only be restarting.
	reportSilenceAfter = 10 * time.Second
	// A leader that may be cut off from gossip hands over at most once per handOverInterval. It retries for
	// handOverWindow, because the chosen voter may be unable to lead.
	handOverInterval = 10 * time.Minute
	handOverWindow   = 5 * time.Second
)

// LongestMissing returns, for the leader's gossip metadata, the voter that has been missing longest. It is zero if none
// is missing or this board does not lead.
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

// overdueVoter returns a voter that is due for replacement, or nil.
func overdueVoter(s State) *Member {
	for i, m := range s.Cluster.Members {
		if !m.Learner && overdue(s, m.ID) {
			return &s.Cluster.Members[i]
		}
	}
	return nil
}

// UntilSeatDue returns how long it is until time alone may let the leader replace a missing voter; 0: no such moment is
// ahead.
func UntilSeatDue(s State) (next time.Duration) {
	if len(s.Unseen) == 0 && len(s.Silent) == 0 {
		return 0
	}
	after := replaceAfter(s)
	ends := func(from time.Time, d time.Duration) {
		if left := from.Add(d).Sub(s.Now); after > 0 && left > 0 && (next == 0 || left < next) {
			next = left
		}
	}
	for _, from := range s.Unseen {
		ends(from, after)
	}
	for _, from := range s.Silent {
		ends(from, silentFactor*after)
	}
	if overdueVoter(s) != nil {
		for _, m := range s.Moves {
			ends(m.At, churnWindow)
		}
	}
	return next
}

// missedVoter describes how long a voter has been missing, or returns "". after is the absence at which it loses its
// seat.
func missedVoter(s State, m *Member) (text string, after time.Duration) {
	after = replaceAfter(s)
	unseen, silent := s.Unseen[m.ID], s.Silent[m.ID]
	switch dueSilent := after > 0 && lasts(silent, s.Now, silentFactor*after) && !lasts(unseen, s.Now, after); {
	case m.Learner:
		return "", 0
	case !unseen.IsZero() && !dueSilent:
		return fmt.Sprintf("voter %s has been offline for %s", nameOf(s, m), s.Now.Sub(unseen).Round(time.Second)), after
	case lasts(silent, s.Now, reportSilenceAfter):
		on := ""
		if unseen.IsZero() && !s.duplicated(boardOf(s, m.ID)) {
			on = " although its board is online"
		}
		text = fmt.Sprintf("voter %s has not responded to the leader for %s%s", nameOf(s, m),
			s.Now.Sub(silent).Round(time.Second), on)
		return text, silentFactor * after
	}
	return "", 0
}

// watchMembers tracks boards that come and go and, on the leader, since when each member is unseen (see memberSeen) or
// silent. replace_after counts from those times.
func (s State) watchMembers(prev State) State {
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
		s.Unseen, s.Silent = nil, nil
		s.Learning = Learning{}
		return s
	}
	unseen, silent := map[string]time.Time{}, map[string]time.Time{}
	learning := Learning{}
	for _, m := range s.Cluster.Members {
		heard := Absence{}
		if prev.Unseen == nil {
			// A new leader continues its predecessor's timers, and then relies on its own view.
			heard = s.Heard[m.ID]
		}
		if !memberSeen(s, m) {
			unseen[m.ID] = since(cmp.Or(prev.Unseen[m.ID], heard.Unseen), s.Now, true)
		}
		if silentToLeader(s, m) {
			silent[m.ID] = since(cmp.Or(prev.Silent[m.ID], heard.Silent), s.Now, true)
		}
		if m.Learner {
			learning = prev.Learning.follow(s, m)
		}
	}
	s.Unseen, s.Silent = unseen, silent
	s.Learning = learning
	return s
}

// silentToLeader reports whether a member is another voter that does not respond to this leader.
func silentToLeader(s State, m Member) bool {
	if m.Learner || m.ID == s.Disk.Member {
		// A learner has its own timeouts, and the leader does not have to respond to itself.
		return false
	}
	if !hasProgress(s, m.ID) {
		// Raft reports nothing about this member, and unknown does not mean silent.
		return false
	}
	if progress(s, m.ID).Active {
		return false
	}
	// Raft shows no progress while a member receives a database, so the member's own report counts.
	return !s.catchesUp(m.ID)
}

// replaceVoter removes a dead voter so that a standby can replace it. The removal comes first, because etcd v3.7.5 adds
// no member while a voter is down (server/etcdserver/util.go).
func replaceVoter(s State, m *Member) (Action, bool) {
	if noReplacement(s) != "" {
		return Action{}, false
	}
	text, _ := missedVoter(s, m)
	after := s
	after.Cluster.Members = slices.DeleteFunc(slices.Clone(s.Cluster.Members),
		func(o Member) bool { return o.ID == m.ID })
	if blocksWrites(s, *m) && len(standbys(after)) == 0 && learner(s) == nil {
		return removeMember(s, SeatReplace, m,
			text+". Removing it without a replacement, because its board has so little "+
				"memory that the cluster refuses writes")
	}
	return removeMember(s, SeatReplace, m, text+". Removing it so that a standby can replace it")
}

// blocksWrites reports whether the cluster refuses writes now because of a member's memory.
func blocksWrites(s State, m Member) bool {
	return s.presentNeed().fit(memberMemory(s, m.ID)) == fitNone
}

// noReplacement returns why no board could take the seat of an unresponsive voter, or "". Such a voter keeps its seat:
// it may return, and without it the cluster would stay smaller for good.
//
// The conditions are those of addLearner and reconcileLearner, applied to the member list after the removal. One is
// omitted: addLearner may wait for a second standby if the count would become even. Four voters of which one is dead
// tolerate no further failure, but three do.
func noReplacement(s State) string {
	if _, high := voterBounds(s); s.Cluster.voters() > max(high, minVoters) && targetStable(s) {
		return "" // the seat is surplus
	}
	if why := profileForbidsReplacement(s); why != "" {
		return why
	}
	// etcd adds no member while a voter is down, so all silent voters must be removed before the first replacement
	// joins.
	after, need := s, 0
	after.Cluster.Members = nil
	for i, m := range s.Cluster.Members {
		switch {
		case m.Learner || m.ID == s.Disk.Member || progress(s, m.ID).Active:
			after.Cluster.Members = append(after.Cluster.Members, m)
		case !overdue(s, m.ID) && reflashedBoard(s, m.ID) == nil:
			return "etcd cannot add a member while " + nameOf(s, &s.Cluster.Members[i]) + " is not responding"
		default:
			need++
		}
	}
	spares := len(standbys(after))
	if slices.ContainsFunc(s.Cluster.Members, func(m Member) bool { return blocksWrites(s, m) }) {
		// A silent voter that is as small as the standby causes the refusals, so it goes even if its seat stays empty.
		spares = len(largeEnough(s, standbysOfAnySize(after)))
	}
	if l := learner(s); l != nil && progress(s, l.ID).Active && progress(s, l.ID).InSync {
		spares++
	}
	switch {
	case spares == 0:
		return noStandby
	case spares < need:
		return fmt.Sprintf("replacing the failed voters needs %d standbys, but the fleet has only %d", need, spares)
	}
	return ""
}

// whyNotReplaced returns why a missing voter will not be replaced when it becomes overdue, or "".
func whyNotReplaced(s State, member string) string {
	if overdue(s, member) || reflashedBoard(s, member) != nil {
		return noReplacement(s)
	}
	return profileForbidsReplacement(s)
}

const noStandby = "no standby is available to replace it"

// profileForbidsReplacement returns a reason that names the boards whose profiles ask for fewer voters than there are,
// or "".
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
			boards = append(boards, peerName(s, p))
		}
	}
	return fmt.Sprintf("a replacement cannot be added while the profile on %s sets `voters: %d`", someOf(boards), low)
}

// overdue reports whether a voter has been unseen for the longest replace_after, or silent for silentFactor times that.
func overdue(s State, member string) bool {
	if s.Unseen[member].IsZero() && s.Silent[member].IsZero() {
		return false
	}
	after := replaceAfter(s)
	return after > 0 && (lasts(s.Unseen[member], s.Now, after) || lasts(s.Silent[member], s.Now, silentFactor*after))
}

// reflashedBoard returns a silent member's host if that board is alive with another disk; else nil.
func reflashedBoard(s State, member string) *Peer {
	host, known := hostOf(s, member)
	if !known {
		return nil
	}
	p := peerByID(s.Peers, host.Board)
	if p == nil || !p.Alive {
		// A board that is offline may still return with its data.
		return nil
	}
	if p.Life == "" || p.Life == host.Life {
		// Only a different incarnation shows that the board has started over, and an unknown one shows nothing.
		return nil
	}
	if p.Member == member {
		// The board says that it still has the member's data.
		return nil
	}
	if s.duplicated(p.ID) {
		// The other incarnation may belong to a second board with the same ID.
		return nil
	}
	if progress(s, member).Active {
		// The member responds in raft, so its data exists whatever gossip shows.
		return nil
	}
	return p
}

// reflashed returns a removable member whose data is gone, and its board's name.
func reflashed(s State) (*Member, string) {
	_, high := voterBounds(s)
	i := slices.IndexFunc(s.Cluster.Members, func(m Member) bool {
		p := reflashedBoard(s, m.ID)
		if p == nil {
			return false
		}
		if m.Learner || p.State == Leave {
			// Neither a learner nor a board that was asked to leave needs a replacement.
			return true
		}
		if s.Cluster.voters() > high {
			// No profile asks for this many voters.
			return true
		}
		// A removal is final, so any other voter is removed only if a replacement can follow.
		return noReplacement(s) == ""
	})
	if i < 0 {
		return nil, ""
	}
	return &s.Cluster.Members[i], reflashedBoard(s, s.Cluster.Members[i].ID).Name
}
