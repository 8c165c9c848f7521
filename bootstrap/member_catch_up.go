package bootstrap

import (
	"fmt"
	"time"
)

// Stage is a step by which a member that lags gets the cluster's data.
type Stage int

// The stages. A member that lacks only entries which the leader still has skips the first two.
const (
	StageNone      Stage = iota
	StageReceiving       // the leader sends the whole database
	StageOpening         // etcd reads the received database and builds its index
	StageReplaying       // etcd applies the leader's log, and serves no client yet
)

// CatchUp is a member's own report of how far it has come. Raft shows the leader nothing until the last byte of a
// database has arrived. The zero value means that the member is current, has lagged only for seconds, or is of a
// version that makes no such report.
type CatchUp struct {
	Stage Stage `json:"stage" gossip:"s"`
	// Done counts the KiB received, the KiB read from the disk, or the entries applied.
	Done uint64 `json:"done" gossip:"n"`
}

// String describes the stage, as a predicate of the member.
func (c CatchUp) String() string {
	switch {
	case c.Stage == StageReceiving && c.Done < 1024:
		return "is receiving the database (less than 1 MiB so far)"
	case c.Stage == StageReceiving:
		return fmt.Sprintf("is receiving the database (%.1f MiB so far)", float64(c.Done)/1024)
	case c.Stage == StageOpening:
		return "is opening the database that it received"
	case c.Stage == StageReplaying:
		return fmt.Sprintf("is catching up with the leader's raft log (at entry %d)", c.Done)
	}
	return "is catching up"
}

// CatchingUp is a member's last report, and since when that has been unchanged.
type CatchingUp struct {
	CatchUp
	Since time.Time `json:"Since"`
}

// maxCopies is how many copies of the database count as a learner's progress. Over a link that breaks them off again
// and again, a learner would otherwise keep the seat from a better board for ever.
const maxCopies = 5

// watchCatchUp tracks the reports of this cluster's members. A member that catches up, or whose disk hangs, is neither
// leaderless nor wedged: the cause of its silence is known, and a restart would not help.
func (s State) watchCatchUp(prev State) State {
	s.CatchingUp = nil
	note := func(member string, c CatchUp) {
		if member == "" || c.Stage == StageNone {
			return
		}
		if s.CatchingUp == nil {
			s.CatchingUp = map[string]CatchingUp{}
		}
		if s.CatchingUp[member] = prev.CatchingUp[member]; prev.CatchingUp[member].CatchUp != c {
			s.CatchingUp[member] = CatchingUp{c, s.Now}
		}
	}
	for _, p := range s.Peers {
		if p.runs() && p.Cluster == ownCluster(s) && p.State != DiskHangs {
			note(p.Member, p.CatchUp)
		}
	}
	note(s.Disk.Member, s.Etcd.CatchUp)
	if s.catchesUp(s.Disk.Member) || s.Disk.Hangs {
		s.Leaderless, s.Unanswered = time.Time{}, time.Time{}
	}
	return s
}

// catchesUp reports whether a member gets the cluster's data and has made progress lately. Syncing a received database
// to a slow card shows no progress for minutes; that is believed only while the cluster has a quorum.
func (s State) catchesUp(member string) bool {
	c, reports := s.CatchingUp[member]
	if c.Stage != StageReplaying && s.Cluster.known(s.Now) {
		return reports && !lasts(c.Since, s.Now, stallSnapshot)
	}
	return reports && !lasts(c.Since, s.Now, stallLog)
}

// copies reports whether a member is still receiving or opening the database. Raft may call it in sync meanwhile.
func (s State) copies(member string) bool {
	return s.catchesUp(member) && s.CatchingUp[member].Stage != StageReplaying
}

// learns reports whether the local member is a learner. Its etcd tells that only once it has caught up; until then the
// quorum's member list does.
func learns(s State) bool {
	if s.Etcd.Learner || s.Etcd.Quorum == QuorumHeld {
		return s.Etcd.Learner
	}
	m := findMember(s.Cluster.Members, s.Disk.Member)
	return m != nil && m.Learner && (s.Cluster.known(s.Now) || s.catchesUp(m.ID))
}

// catchUp describes the local member while it gets the cluster's data.
func catchUp(s State, row Row) Action {
	return Action{Do: Wait, Row: row, Why: fmt.Sprintf("etcd is running as a %s and %s", Role(s), s.Etcd.CatchUp),
		WaitsFor: []string{"data"}, Again: time.Second}
}

// laggingVoters describes the other voters that catch up, each in a further sentence.
func laggingVoters(s State) (text string) {
	for i, m := range s.Cluster.Members {
		if !m.Learner && s.catchesUp(m.ID) {
			text += fmt.Sprintf(". Voter %s %s", nameOf(s, &s.Cluster.Members[i]), s.CatchingUp[m.ID].CatchUp)
		}
	}
	return text
}

// follow restarts the stall timer when the learner is a new one or makes progress: its log has grown, its own report
// has changed, or a copy of the database has ended and is yet to be opened.
func (l Learning) follow(s State, m Member) Learning {
	p, report := progress(s, m.ID), s.CatchingUp[m.ID].CatchUp
	if l.Member != m.ID {
		l = Learning{Member: m.ID, Since: s.Now}
	}
	ended := l.Snapshot && !p.Snapshot
	if ended || report.Stage == StageReceiving && report.Stage == l.Report.Stage && report.Done < l.Report.Done {
		l.Copies++
	}
	if p.Match > l.Match || l.Copies < maxCopies && (ended || report != l.Report && report.Stage != StageNone) {
		l.Since = s.Now
	}
	if p.Active {
		l.Heard = s.Now
	}
	l.Match, l.Snapshot, l.Report = max(l.Match, p.Match), p.Snapshot, report
	return l
}
