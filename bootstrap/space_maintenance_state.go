package bootstrap

import (
	"maps"
	"slices"
	"time"

	"muster/internal/plain"
)

const (
	// maxReportsAge is how long the voters' database reports count as current.
	maxReportsAge = 5 * time.Second
	// fastPollWindow is how long the leader polls the database sizes rapidly after NOSPACE is raised.
	fastPollWindow = 10 * time.Second
)

// DatabaseReports is what the voters said about their databases when the leader's agent last asked.
type DatabaseReports struct {
	AsOf      time.Time  `json:"AsOf"`           // zero: none since the last maintenance step
	Databases []Database `json:"Databases"`      // of the voters that answered
	Alarmed   []string   `json:"Alarmed"`        // the members for which NOSPACE stands; never the fence
	Term      uint64     `json:"Term,omitempty"` // the local member's raft term; 0: it did not answer
}

// of returns a member's database, or the zero value if the member did not answer.
func (v DatabaseReports) of(member string) Database {
	if i := slices.IndexFunc(v.Databases, func(d Database) bool { return d.Member == member }); i >= 0 {
		return v.Databases[i]
	}
	return Database{}
}

// reportsAreCurrent reports whether the database reports are current and include the local member, whose answer lists
// the alarms.
func reportsAreCurrent(s State) bool {
	v := s.Maintenance.DatabaseReports
	return !v.AsOf.IsZero() && s.Now.Sub(v.AsOf) <= maxReportsAge && v.of(s.Disk.Member).Quota > 0
}

// ReportsDue returns the voters to ask about their databases now, or nil. changed says that the local database or the
// alarms have changed since the last reports. The voters are never asked while the cluster has room.
func ReportsDue(s State, changed bool) (voters []string) {
	alarmed := s.Etcd.Alarms&AlarmSpace != 0
	if !maintainsSpace(s) || !alarmed && (s.Want.SpaceByOrder || !s.Space.reaches(TightPercent)) {
		return nil
	}
	every := 30 * time.Second
	if alarmed {
		every = 2 * time.Second
	}
	if s.Row == SpaceFull && s.Now.Sub(s.Since) < fastPollWindow {
		every = recheckInterval
	}
	if !changed && s.Now.Sub(s.Maintenance.DatabaseReports.AsOf) < every {
		return nil
	}
	return reachableVoters(s)
}

// reachableVoters leaves out the voters that are known to be down, which would delay each step by a timeout.
func reachableVoters(s State) (voters []string) {
	for _, m := range s.Cluster.Members {
		p := memberPeer(s, m.ID)
		if m.ID == s.Disk.Member || !m.Learner && mayRun(s, m.ID) && (p == nil || !p.Alive || p.Healthy) {
			voters = append(voters, m.ID)
		}
	}
	return voters
}

// mayRun reports whether a member may be running: raft reports it as active, or has no report on it yet. A member whose
// board has archived its data never counts, although raft still reports it as active for some seconds.
func mayRun(s State, member string) bool {
	return (!hasProgress(s, member) || progress(s, member).Active) && !lostMember(s, member)
}

// unreported tracks the voters whose database reports are missing.
func unreported(s State) (lacking map[string]time.Time) {
	if !reportsAreCurrent(s) {
		return s.Upkeep.Unreported
	}
	for _, m := range s.Cluster.Members {
		if !m.Learner && s.Maintenance.DatabaseReports.of(m.ID).Quota == 0 {
			if lacking == nil {
				lacking = map[string]time.Time{}
			}
			lacking[m.ID] = since(s.Upkeep.Unreported[m.ID], s.Now, true)
		}
	}
	return lacking
}

// Maintenance is what this agent has done about space. None of it must survive: an agent that starts or begins to lead
// reads the sizes and alarms, and at worst repeats a step.
type Maintenance struct {
	Doing           MaintenanceTask `json:"Doing"` // zero: nothing
	DatabaseReports DatabaseReports `json:"Survey"`

	Compacted int64 `json:"Compacted"` // the highest revision that history was compacted to
	// How long the last early compaction took on the slowest voter.
	CompactionTook time.Duration `json:"CompactionTook,omitempty"`
	// When history was compacted under the present NOSPACE alarm; zero: not yet. Each member is defragmented once after
	// that.
	Round time.Time `json:"Round"`
	// The latest raft term that the database reports have shown.
	Term uint64 `json:"Term,omitempty"`
	// By member ID: its last defragmentation.
	Defragmented map[string]Attempt `json:"Defragmented"`
	// The last compaction or clearing of alarms.
	Last Attempt `json:"Last"`
}

// MaintenanceTask is a compaction, a defragmentation or a clearing of alarms that is in progress.
type MaintenanceTask struct {
	Row Row    `json:"Row"`
	Why string `json:"Why"`
}

// Attempt is a finished maintenance step.
type Attempt struct {
	Ended    time.Time     `json:"Ended"`
	Took     time.Duration `json:"Took"`
	Failure  string        `json:"Failure"`  // "": it succeeded
	Failures int           `json:"Failures"` // in a row
}

// mayRetry reports whether the maintenance step may be repeated. The pause keeps a member from being busy most of the
// time.
func (a Attempt) mayRetry(now time.Time) bool {
	rest := max(4*a.Took, time.Second)
	if a.Failures > 0 {
		rest = recheckInterval << min(a.Failures, 10)
	}
	return a.Ended.IsZero() || now.Sub(a.Ended) >= min(rest, time.Minute)
}

// Begin returns the state while an action runs.
func (c Maintenance) Begin(a Action) Maintenance {
	c.Doing = MaintenanceTask{a.Row, a.Why}
	return c
}

// After returns the state once an action has ended. The database reports are dropped, because the action has outdated
// them.
func (c Maintenance) After(a Action, began, now time.Time, err error) Maintenance {
	c.Doing, c.DatabaseReports = MaintenanceTask{}, DatabaseReports{}
	following := func(before Attempt) Attempt {
		if err != nil {
			return Attempt{now, now.Sub(began), plain.Error(err.Error()), before.Failures + 1}
		}
		return Attempt{Ended: now, Took: now.Sub(began)}
	}
	if a.Do == Defragment {
		all := map[string]Attempt{}
		maps.Copy(all, c.Defragmented)
		all[a.Target] = following(all[a.Target])
		c.Defragmented = all
		return c
	}
	c.Last = following(c.Last)
	switch {
	case err != nil:
	case a.Do == ClearSpace:
		c.Round = time.Time{}
	case a.Row == SpaceFull:
		c.Compacted, c.Round = a.Revision, now
	default:
		c.Compacted, c.CompactionTook = a.Revision, now.Sub(began)
	}
	return c
}

// WithReports returns the state after the voters have reported on their databases.
func (c Maintenance) WithReports(v DatabaseReports) Maintenance {
	interrupted := !c.DatabaseReports.AsOf.IsZero() && v.AsOf.Sub(c.DatabaseReports.AsOf) > maxListAge
	if len(v.Alarmed) == 0 && len(v.Databases) > 0 || interrupted || v.Term > c.Term {
		// Somebody else has ended the alarm, or may have.
		c.Round = time.Time{}
	}
	c.DatabaseReports, c.Term = v, max(c.Term, v.Term)
	return c
}
