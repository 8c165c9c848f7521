package judge

import "muster/bootstrap"

// board returns the living board of a member, which may be this one, or nil.
func (j *Judge) board(member string) *bootstrap.Peer {
	if w := &j.s.Want; member == j.s.Disk.Member {
		return &bootstrap.Peer{Vote: w.Vote, Preferences: w.Preferences, Zone: w.Zone}
	}
	return j.claimant(member)
}

// pairs counts the pairs of voters that would share a zone without one member and with further boards.
func (j *Judge) pairs(without string, with ...bootstrap.Peer) (n int, known bool) {
	if j.s.Want.Zones == "" {
		return 0, true
	}
	for _, m := range j.voters() {
		p := j.board(m.ID)
		for i, last := range j.s.Peers {
			if p == nil && last.Member == m.ID {
				p = &j.s.Peers[i]
			}
		}
		if p == nil || p.Preferences != j.s.Want.Preferences {
			return 0, false
		}
		if m.ID != without {
			with = append(with, *p)
		}
	}
	voters := map[int]int{}
	for _, p := range with {
		if p.Preferences != j.s.Want.Preferences {
			return 0, false
		}
		n += voters[p.Zone]
		voters[p.Zone]++
	}
	return n, true
}

// unfit reports whether a board should not vote, whatever that does to the spread.
func unfit(p bootstrap.Peer) bool { return p.Vote == bootstrap.VoteNever }

// spreadsBetterWithout reports whether the voters are spread better without one member than without another.
func (j *Judge) spreadsBetterWithout(member, other string) bool {
	a, _ := j.pairs(member)
	b, _ := j.pairs(other)
	return a < b
}

// keepsSpread judges the choice of a surplus voter.
func (j *Judge) keepsSpread(m *bootstrap.Member) {
	if p := j.claimant(m.ID); m.Learner || !j.active(m.ID) || p == nil || unfit(*p) || j.small(j.memory(m.ID)) {
		return
	}
	for _, o := range j.voters() {
		j.rule(!j.spreadsBetterWithout(o.ID, m.ID), "a sound voter is surplus only in a zone with the most voters")
	}
}
