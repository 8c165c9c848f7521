package judge

import (
	"slices"
	"time"

	"muster/bootstrap"
)

func (j *Judge) add() {
	s, a := &j.s, &j.a
	voters := len(j.voters())
	j.rule(s.Etcd.Progress != nil && j.allVotersActive(""), "nobody is added while a voter does not answer")
	j.rule(!s.Etcd.Downgrading, "nobody is added while a downgrade is enabled")
	j.rule(!j.learning(), "one change at a time: nobody is added beside a learner")
	least, _ := j.voterBounds()
	moves := a.Row == bootstrap.SeatBetter
	j.rule(!moves || !j.flaps(a.Board), "no seat moves to a flapping board")
	for _, p := range s.Peers {
		if p.ID == a.Board {
			j.seatsByMemory(p)
		}
	}
	j.rule(voters < least && !moves || moves && j.moves(a.Board), "nobody is added beyond the seats of any profile, "+
		"but to take the seat of a voter that has long suited it less")
	i := slices.IndexFunc(j.standbys(""),
		func(p bootstrap.Peer) bool { return p.ID == a.Board && p.Life == a.Life && p.PeerURL == a.PeerURL })
	j.rule(a.Board != "" && i >= 0,
		"a seat goes only to a living standby without data, where it is, in its present life")
	j.rule(voters%2 == 0 || voters+1 == least || len(j.standbys("")) > 1 || moves,
		"an even number of voters is only passed through")
}

func (j *Judge) promote() {
	s := &j.s
	least, _ := j.voterBounds()
	m := j.member(j.a.Target)
	synced := slices.ContainsFunc(s.Etcd.Progress,
		func(p bootstrap.Progress) bool { return p.Member == j.a.Target && p.Active && p.InSync })
	j.rule(m != nil && m.Learner && synced, "only a learner that answers and is in sync becomes a voter")
	board := j.claimant(j.a.Target)
	j.rule(!j.refusesWith(j.memory(j.a.Target), true),
		"no learner that would make the cluster refuse writes gets a vote")
	moves := board != nil && len(j.voters()) == max(least, 3) && j.suitsMore(*board)
	j.rule(j.allVotersActive("") && (len(j.voters()) < least || moves),
		"nobody becomes a voter beyond the seats, or while a voter does not answer")
}

// moves: a seat moves, while all is well, only for what all profiles, or the disks, have said for long.
func (j *Judge) moves(board string) bool {
	s := &j.s
	least, most := j.voterBounds()
	i := slices.IndexFunc(s.Peers, func(p bootstrap.Peer) bool { return p.ID == board })
	return i >= 0 && least == most && len(j.voters()) == max(least, 3) && j.suitsMore(s.Peers[i]) &&
		j.outdoneLong()
}

func (j *Judge) outdoneLong() bool {
	s, long := &j.s, time.Minute
	if !s.Outdone.ByWord {
		long = 24 * time.Hour
	}
	return !s.Outdone.Since.IsZero() && s.Now.Sub(s.Outdone.Since) >= long
}

var mostWantedFirst = []bootstrap.Vote{bootstrap.VoteRather, bootstrap.VoteAny, bootstrap.VoteNever}

// leastWanted reports whether every other voter is wanted more than this board, by memory or by the profiles.
func (j *Judge) leastWanted() bool {
	return !slices.ContainsFunc(j.voters(), func(m bootstrap.Member) bool {
		p := j.claimant(m.ID)
		if small := j.small(j.memory(m.ID)); small != j.small(j.memory(j.s.Disk.Member)) {
			return small
		}
		if p != nil && unfit(*p) == unfit(*j.board(j.s.Disk.Member)) && j.spreadsBetterWithout(j.s.Disk.Member, m.ID) {
			return false
		}
		return m.ID != j.s.Disk.Member &&
			(p == nil || slices.Index(mostWantedFirst, p.Vote) >= slices.Index(mostWantedFirst, j.s.Want.Vote))
	})
}

// suitsMore reports whether a board is wanted more than a voter by all profiles, or has a disk that is four times as
// fast at least, or one without errors. The spread over zones outweighs all of that but `never_vote`, and the memory
// outweighs everything.
func (j *Judge) suitsMore(p bootstrap.Peer) bool {
	if j.small(p.MemoryMiB) || p.OutOfMemory {
		return false
	}
	wanted := func(p bootstrap.Peer) int { return slices.Index(mostWantedFirst, p.Vote) }
	alike := !slices.ContainsFunc(j.s.Peers, func(o bootstrap.Peer) bool {
		return o.Alive && o.Voters > 0 && o.Preferences != j.s.Want.Preferences
	})
	return slices.ContainsFunc(j.voters(), func(m bootstrap.Member) bool {
		v := bootstrap.Peer{Vote: j.s.Want.Vote, Measures: j.s.TimingInputs.Own, Failing: j.s.Disk.Errors > 0}
		if board := j.claimant(m.ID); board != nil {
			v = *board
		} else if m.ID != j.s.Disk.Member {
			return false
		}
		if j.small(j.memory(m.ID)) {
			return true
		}
		fast, slow := max(p.Measures.Sync, p.Measures.Used), max(v.Measures.Sync, v.Measures.Used)
		sounder := v.Failing && !p.Failing && (fast < 100 || slow == 0 || fast < 4*slow)
		faster := p.Failing == v.Failing && slow >= 4*fast
		before, _ := j.pairs("")
		if after, known := j.pairs(m.ID, p); !known || after != before && unfit(p) == unfit(v) {
			return known && alike && after < before
		}
		return wanted(p) < wanted(v) && alike || wanted(p) == wanted(v) && fast > 0 && (sounder || faster)
	})
}

func (j *Judge) removeOther() {
	s, a := &j.s, &j.a
	m := j.member(a.Target)
	j.rule(s.Etcd.Progress != nil, "others are removed only by raft's word")
	j.rule(m != nil && (m.Learner || len(j.voters()) > 1), "only who is listed is removed, and the last voter stays")
	j.rule(j.allVotersActive(a.Target) || !j.active(a.Target) && j.quorumWithout(a.Target),
		"nobody that answers is removed while another does not, and nobody at all from under the quorum")
	if m == nil {
		return
	}
	switch a.Row {
	case bootstrap.SeatReplace:
		j.replace(m)
		j.rule(j.replaceable(), "a voter is removed only where a replacement may be added")
		j.rule(j.churn(a.Target) < max(2, (len(s.Peers)+1)/4), "nobody is replaced while boards come and go")
	case bootstrap.SeatFlapping:
		j.removeFlapping(m)
	case bootstrap.Reflashed:
		j.rule(!j.active(a.Target) && j.otherLife(a.Target),
			"only a member whose board lives on with another disk is removed for that")
		j.rule(!j.duplicated(j.hostOf(a.Target).Board),
			"nothing is concluded from an ID that two boards show or lately showed")
		_, most := j.voterBounds()
		left := slices.ContainsFunc(s.Peers,
			func(p bootstrap.Peer) bool { return p.ID == j.hostOf(a.Target).Board && p.State == bootstrap.Leave })
		j.rule(m.Learner || left || len(j.voters()) > most || j.replaceable(),
			"a voter is removed only where a replacement may be added")
	case bootstrap.SeatStalled:
		j.rule(m.Learner && (j.waited(m) || j.refusesWith(j.memory(m.ID), false)),
			"only a learner that does not come further, or cannot hold the data, gives up its seat")
	case bootstrap.SeatSurplus:
		if x := s.Secret.Only; x == nil || slices.Contains(x, j.hostOf(a.Target).Board) {
			j.surplus(m)
			j.keepsSpread(m)
			j.keepsCapacity(m)
		}
	default:
		j.rule(false, "a member is removed only for a reason that the table knows")
	}
}

// replaceable reports whether the seats of all silent voters could be given away by the rules of add and promote, or
// are surplus.
func (j *Judge) replaceable() bool {
	s, voters := &j.s, len(j.voters())
	least, most := j.voterBounds()
	if voters > max(most, 3) {
		return true
	}
	spares, silent, learners := map[string]bool{}, 0, 0
	for _, m := range s.Cluster.Members {
		switch {
		case m.Learner && slices.ContainsFunc(s.Etcd.Progress,
			func(p bootstrap.Progress) bool { return p.Member == m.ID && p.Active && p.InSync }):
			learners++
		case !m.Learner && !j.active(m.ID):
			silent++
			if s.Unseen[m.ID].IsZero() && s.Silent[m.ID].IsZero() && !j.otherLife(m.ID) {
				return false // nobody is added before that one is back
			}
			for _, p := range j.standbys(m.ID) {
				spares[p.ID] = true
			}
		}
	}
	return voters <= least && len(spares)+learners >= silent
}

// replace: only who is missed by all for as long as all owners' profiles say.
func (j *Judge) replace(m *bootstrap.Member) {
	s, a := &j.s, &j.a
	after, never := s.Want.ReplaceAfter, s.Want.ReplaceAfter == 0
	for _, p := range s.Peers {
		if p.Alive && p.Voters > 0 {
			after, never = max(after, p.ReplaceAfter), never || p.ReplaceAfter < 0
		}
	}
	j.rule(!m.Learner && !j.active(a.Target), "only a voter of which raft does not hear is replaced")
	unseen, silent := s.Unseen[a.Target], s.Silent[a.Target]
	gone := !j.seen(a.Target) && !unseen.IsZero() && s.Now.Sub(unseen) >= after
	mute := !silent.IsZero() && s.Now.Sub(silent) >= 2*after
	j.rule(!never && (gone || mute),
		"a voter is replaced only after as long as every profile says, and twice that while its board is on")
}

// surplus: what is taken from the fleet rests on all profiles, for a minute.
func (j *Judge) surplus(m *bootstrap.Member) {
	s, voters := &j.s, len(j.voters())
	_, most := j.voterBounds()
	j.rule(s.Want.Voters > 0 && (voters > most || m.Learner && voters == most),
		"only what is beyond the seats of every profile is surplus")
	j.rule(m.Learner || voters > 3, "for surplus nothing is taken from three")
	j.rule(s.Asks.Most == most && !s.Asks.Since.IsZero() && s.Now.Sub(s.Asks.Since) >= time.Minute,
		"what is surplus was so in all profiles for a minute")
	silent := s.Silent[m.ID]
	j.rule(m.Learner || j.active(m.ID) || !silent.IsZero() && s.Now.Sub(silent) >= time.Minute,
		"a voter that may only restart is not surplus for that")
	for _, o := range j.voters() {
		told := slices.ContainsFunc(s.Peers,
			func(p bootstrap.Peer) bool { return p.Alive && p.Member == o.ID && p.Voters > 0 })
		j.rule(o.ID == s.Disk.Member || !j.active(o.ID) || told,
			"nothing is surplus while the profile of a voter that answers is not known")
	}
}

// handOver: a leader that may be blind gives leadership to a voter that answers.
func (j *Judge) handOver(m *bootstrap.Member) {
	s := &j.s
	shown := func(id string) bool {
		return slices.ContainsFunc(s.Peers, func(p bootstrap.Peer) bool { return p.Alive && p.Member == id })
	}
	j.rule(s.Etcd.Leader && m != nil && !m.Learner && m.ID != s.Disk.Member && j.active(m.ID) && !shown(m.ID),
		"who may be blind hands over to a voter that answers and that it does not see")
	j.rule(len(j.standbys("")) == 0 && !j.learning(), "leadership is not given away where a standby is at hand")
	j.rule(s.Handed.IsZero() || s.Now.Sub(s.Handed) < 5*time.Second || s.Now.Sub(s.Handed) >= 10*time.Minute,
		"leadership is given away for that once in ten minutes")
	waits := slices.ContainsFunc(j.voters(), func(o bootstrap.Member) bool {
		return !j.active(o.ID) && s.Want.ReplaceAfter > 0 && (!s.Unseen[o.ID].IsZero() || !s.Silent[o.ID].IsZero())
	})
	j.rule(waits, "leadership is given away only while a voter is missed")
}

// waited reports whether a learner has had the time that each step of its start takes
// at the least, or that its board cannot start it any more.
func (j *Judge) waited(m *bootstrap.Member) bool {
	s := &j.s
	idle := s.Now.Sub(s.Learning.Since)
	if s.Learning.Member != m.ID {
		return false
	}
	if c, reports := s.CatchingUp[m.ID]; reports && s.Now.Sub(c.Since) < time.Minute && s.Learning.Copies < 5 &&
		!j.otherLife(m.ID) {
		return false // its board reports progress
	}
	if j.active(m.ID) {
		snapshot := slices.ContainsFunc(s.Etcd.Progress,
			func(p bootstrap.Progress) bool { return p.Member == m.ID && p.Snapshot })
		return j.otherLife(m.ID) || idle >= time.Minute && !snapshot || idle >= 10*time.Minute
	}
	owned := s.Seat.Member == m.ID ||
		slices.ContainsFunc(s.MemberHosts, func(o bootstrap.MemberHost) bool { return o.Member == m.ID })
	moved := slices.ContainsFunc(s.Peers, func(p bootstrap.Peer) bool {
		return p.Alive && p.ID == j.hostOf(m.ID).Board && p.PeerURL != m.PeerURL && !j.duplicated(p.ID)
	})
	return j.otherLife(m.ID) || moved || idle >= 10*time.Second || !owned && !j.seen(m.ID) && !m.Started &&
		idle >= 5*time.Second
}

// churn counts the boards that came or went recently, except the given member's.
func (j *Judge) churn(but string) int {
	own, boards := j.hostOf(but).Board, map[string]bool{}
	for _, m := range j.s.Moves {
		if m.Board != own && j.s.Now.Sub(m.At) < min(time.Minute, j.s.Want.ReplaceAfter) {
			boards[m.Board] = true
		}
	}
	return len(boards)
}

// standbys returns the online boards that could be added once the given member is removed.
func (j *Judge) standbys(goes string) []bootstrap.Peer {
	if j.s.Etcd.Downgrading {
		return nil
	}
	var out []bootstrap.Peer
	for _, p := range j.s.Peers {
		if stay := j.s.Secret.Only; stay != nil && !slices.Contains(stay, p.ID) {
			continue // it is being expelled
		}
		taken := slices.ContainsFunc(j.s.Cluster.Members,
			func(m bootstrap.Member) bool { return m.PeerURL == p.PeerURL && m.ID != goes })
		if p.Alive && p.Role == "standby" && !p.Data && p.Life != "" && p.PeerURL != "" && !taken &&
			p.Vote != bootstrap.VoteNever && !j.refusesWith(p.MemoryMiB, true) {
			out = append(out, p)
		}
	}
	return out
}

func (j *Judge) learning() bool { return len(j.voters()) < len(j.s.Cluster.Members) }

// voterBounds are the fewest and the most voters that an online board's profile asks for.
func (j *Judge) voterBounds() (least, most int) {
	all := []int{j.s.Want.Voters}
	for _, p := range j.s.Peers {
		if p.Alive && p.Voters > 0 {
			all = append(all, p.Voters)
		}
	}
	return slices.Min(all), slices.Max(all)
}

// hostOf returns the board and incarnation that started a member, or for which it was added. The plan gives those of
// the initial members. The zero value means unknown.
func (j *Judge) hostOf(member string) bootstrap.MemberHost {
	s := &j.s
	if i := slices.IndexFunc(s.MemberHosts, func(o bootstrap.MemberHost) bool { return o.Member == member }); i >= 0 {
		return s.MemberHosts[i]
	}
	if i := slices.IndexFunc(s.Peers, func(p bootstrap.Peer) bool { return p.Member == member }); i >= 0 {
		return bootstrap.MemberHost{Member: member, Board: s.Peers[i].ID, Life: s.Peers[i].Life}
	}
	if s.Seat.Member == member {
		return bootstrap.MemberHost{Member: member, Board: s.Seat.Board, Life: s.Seat.Life}
	}
	if s.Plan != nil {
		for _, f := range s.Plan.Founders {
			if id, _ := s.Plan.MemberID(f.Board); bootstrap.FormatID(id) == member {
				return bootstrap.MemberHost{Member: member, Board: f.Board, Life: f.Life}
			}
		}
	}
	return bootstrap.MemberHost{}
}

// otherLife reports whether the board that owns a member shows another life, and no board's gossip metadata shows the
// member.
func (j *Judge) otherLife(member string) bool {
	host := j.hostOf(member)
	shown := slices.ContainsFunc(j.s.Peers, func(p bootstrap.Peer) bool { return p.Alive && p.Member == member })
	return host.Board != "" && !shown && !j.duplicated(host.Board) &&
		slices.ContainsFunc(j.s.Peers, func(p bootstrap.Peer) bool {
			return p.ID == host.Board && p.Alive && p.Life != "" && p.Life != host.Life
		})
}

// duplicated reports whether two boards show an ID, or lately did.
func (j *Judge) duplicated(board string) bool {
	at, ok := j.s.Twins[board]
	says := slices.ContainsFunc(j.s.Peers, func(p bootstrap.Peer) bool { return p.ID == board && p.Alive && p.Twin })
	return says || ok && j.s.Now.Sub(at) < 10*time.Minute
}
