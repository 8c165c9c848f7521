package bootstrap

import "time"

const (
	// absenceTTL is how long a leader's report of a missing voter stays valid without being repeated. It spans the few
	// elections of a failover.
	absenceTTL = 3 * time.Minute
	// retractAfter is how long a working cluster must report no missing voter before earlier reports are dropped. A new
	// leader needs two election timeouts for its first report, and a read counts as current for maxListAge.
	retractAfter = 2 * maxListAge
	// reportSlack covers a report's rounding to minutes, and its way through gossip.
	reportSlack = 2 * time.Minute
	// maxMissed bounds the minutes that are accepted from gossip metadata.
	maxMissed = 1 << 20
)

// Absence is a leader's report of a missing voter. Unseen and Silent are as in State; zero: not reported. Said is the
// time of the last report. Omitted is since when a working cluster has reported nobody.
type Absence struct {
	Unseen  time.Time `json:"Unseen"`
	Silent  time.Time `json:"Silent"`
	Said    time.Time `json:"Said"`
	Omitted time.Time `json:"Omitted,omitzero"`
}

// watchAbsences remembers the missing voters that this cluster's leaders report, including this board. The next leader
// continues these counts, so a report ends with the first sign that the voter has been back.
func (s State) watchAbsences(prev State) State {
	heard := map[string]Absence{}
	if prev.Unseen == nil {
		for id, a := range prev.Heard {
			if s.Now.Sub(a.Said) < absenceTTL {
				heard[id] = a
			}
		}
	}
	for id, at := range prev.Unseen {
		heard[id] = Absence{Unseen: at, Said: prev.Now}
	}
	for id, at := range prev.Silent {
		heard[id] = Absence{Unseen: heard[id].Unseen, Silent: at, Said: prev.Now}
	}
	reports := missedByLeaders(s)
	for _, m := range reports {
		a, at := heard[m.Member], s.Now.Add(-m.duration())
		if m.Silent {
			a.Silent = mergeAbsence(a.Silent, at)
		} else {
			a.Unseen = mergeAbsence(a.Unseen, at)
		}
		a.Said = s.Now
		heard[m.Member] = a
	}
	for id, a := range heard {
		if prev.Unseen == nil {
			a = a.retract(s, reports)
		}
		if heard[id] = a.refute(s, id); heard[id].Unseen.IsZero() && heard[id].Silent.IsZero() {
			delete(heard, id)
		}
	}
	if s.Heard = heard; len(heard) == 0 {
		s.Heard = nil
	}
	return s
}

// missedByLeaders returns the reports in the gossip metadata of this cluster's healthy members.
func missedByLeaders(s State) []Missed {
	var all []Missed
	for _, p := range s.Peers {
		m := p.Missed
		ours := p.Alive && p.Healthy && p.Cluster != "" && p.Cluster == ownCluster(s)
		if ours && m.Member != "" && m.Minutes >= 0 && m.Minutes <= maxMissed {
			all = append(all, m)
		}
	}
	return all
}

func (m Missed) duration() time.Duration { return time.Duration(m.Minutes) * time.Minute }

// retract drops the times that the leader has stopped counting. Its gossip metadata names only the longest absence, so
// it counts none that is longer, and none at all if it names nobody.
func (a Absence) retract(s State, reports []Missed) Absence {
	a.Omitted = since(a.Omitted, s.Now, len(reports) == 0 && QuorumAnswers(s))
	if lasts(a.Omitted, s.Now, retractAfter) {
		return Absence{}
	}
	if len(reports) == 0 {
		return a
	}
	var longest time.Duration
	for _, m := range reports {
		if m.Silent {
			longest = max(longest, m.duration()/silentFactor)
		} else {
			longest = max(longest, m.duration())
		}
	}
	if lasts(a.Unseen, s.Now, longest+reportSlack) {
		a.Unseen = time.Time{}
	}
	if lasts(a.Silent, s.Now, silentFactor*(longest+reportSlack)) {
		a.Silent = time.Time{}
	}
	return a
}

// refute drops the times that the member's own board contradicts. That may be this board, which is not among the peers.
func (a Absence) refute(s State, member string) Absence {
	on := member == s.Disk.Member
	// As on the leader, a member that catches up or defragments is not silent.
	answers := on && Healthy(s) || s.catchesUp(member)
	for _, p := range s.Peers {
		if p.Alive && p.Member == member {
			on, answers = true, answers || p.Healthy || p.Space&SignDefragmenting != 0
		}
	}
	if on {
		a.Unseen = time.Time{}
	}
	if answers {
		a.Silent = time.Time{}
	}
	return a
}

// mergeAbsence merges the known start of an absence with the one from gossip metadata. A much later start is a new
// absence.
func mergeAbsence(known, told time.Time) time.Time {
	if known.IsZero() || told.Before(known) || told.Sub(known) > reportSlack {
		return told
	}
	return known
}
