package etcd

import (
	"cmp"
	"slices"
	"time"

	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/raft/v3/tracker"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/embedded"
)

// All periods are counted in polls, so that a process that was stopped for a while
// does not take its own absence for that of the others.
const (
	// shortestWindow is the least time after which a silent member counts as
	// inactive.
	shortestWindow = 2 * time.Second
	// matchEvery is how many polls lie between two reports of which nothing but
	// how far a member has come is new: 1 s.
	matchEvery = int(time.Second / pollEvery)
	// readyPercent is etcd's criterion for promoting a learner
	// (etcd v3.7.5 server/etcdserver/server.go, readyPercentThreshold).
	readyPercent = 0.9
)

// leaderView is what the raft of a leading server knows of the members; peers is
// nil if the server does not lead.
func leaderView(s *etcdserver.EtcdServer) (leader uint64, peers map[uint64]tracker.Progress) {
	if s.Leader() != s.MemberID() {
		return 0, nil
	}
	status, _ := embedded.RaftStatus()
	return status.ID, status.Progress
}

// progressWatch tells what a leader sees of its peers, while the server leads and only
// when it changes: it folds polls of raft into reports. raft forgets who was active
// at each check of the quorum, once per election timeout, and hears of them again
// with their next answers; and under load a healthy member may lag for an
// instant. So what was seen at any poll of the window counts.
type progressWatch struct {
	window     int // polls
	polls      int // since the server leads
	seen       map[uint64]lastSeen
	reported   []bootstrap.Progress // the last report of this leadership, nil before the first
	reportedAt int                  // its poll
}

// lastSeen are the numbers of polls at which a member was so; 0 is never.
type lastSeen struct{ active, inSync int }

func (v *progressWatch) poll(s *etcdserver.EtcdServer, r *reporter) {
	if report, due := v.observe(leaderView(s)); due {
		r.send(message{Event: EventProgress, Progress: report})
	}
}

// awaitsLearner reports whether the last report showed a learner that is not in sync.
func (v *progressWatch) awaitsLearner() bool {
	return slices.ContainsFunc(v.reported, func(p bootstrap.Progress) bool { return p.Learner && !p.InSync })
}

// pollLearners samples raft between two polls. It does not count as one, so the windows keep their length.
func (v *progressWatch) pollLearners(s *etcdserver.EtcdServer, r *reporter) {
	if report, due := v.observeAgain(leaderView(s)); due {
		r.send(message{Event: EventProgress, Progress: report})
	}
}

func newProgressWatch(election time.Duration) *progressWatch {
	window := max(2*election, shortestWindow)
	return &progressWatch{window: int((window + pollEvery - 1) / pollEvery), seen: map[uint64]lastSeen{}}
}

// observe takes one poll, and returns a report if one is due.
func (v *progressWatch) observe(leader uint64, peers map[uint64]tracker.Progress) (report []bootstrap.Progress,
	due bool) {
	v.polls++
	return v.observeAgain(leader, peers)
}

// observeAgain is observe without counting a poll.
func (v *progressWatch) observeAgain(leader uint64, peers map[uint64]tracker.Progress) (report []bootstrap.Progress,
	due bool) {
	if peers == nil {
		due = v.reported != nil
		*v = progressWatch{window: v.window, seen: map[uint64]lastSeen{}}
		return nil, due
	}
	report = v.summarize(peers[leader].Match, peers)
	if !v.changed(report) {
		return nil, false
	}
	v.reported, v.reportedAt = report, v.polls
	return report, true
}

func (v *progressWatch) summarize(leaderMatch uint64, peers map[uint64]tracker.Progress) []bootstrap.Progress {
	report := make([]bootstrap.Progress, 0, len(peers))
	seen := make(map[uint64]lastSeen, len(peers))
	for id, p := range peers {
		last := v.seen[id]
		if p.RecentActive {
			last.active = v.polls
		}
		if float64(p.Match) >= readyPercent*float64(leaderMatch) {
			last.inSync = v.polls
		}
		seen[id] = last
		report = append(report, bootstrap.Progress{
			Member: bootstrap.FormatID(id), Learner: p.IsLearner,
			Active: v.fresh(last.active), InSync: v.fresh(last.inSync),
			Snapshot: p.State == tracker.StateSnapshot, Match: p.Match,
		})
	}
	v.seen = seen
	slices.SortFunc(report, func(a, b bootstrap.Progress) int { return cmp.Compare(a.Member, b.Member) })
	return report
}

func (v *progressWatch) fresh(poll int) bool { return poll > 0 && v.polls-poll < v.window }

// changed says whether report differs from what was told in a way that matters.
func (v *progressWatch) changed(report []bootstrap.Progress) bool {
	if v.reported == nil {
		// A new leader knows of nobody yet: for one window, silence is not absence.
		well := !slices.ContainsFunc(report, func(p bootstrap.Progress) bool { return !p.Active || !p.InSync })
		return well || v.polls >= v.window
	}
	if !slices.EqualFunc(report, v.reported, sameState) {
		return true
	}
	if v.polls-v.reportedAt < matchEvery {
		return false
	}
	for i, p := range report {
		if !p.InSync && p.Match > v.reported[i].Match {
			return true
		}
	}
	return false
}

func sameState(a, b bootstrap.Progress) bool {
	a.Match, b.Match = 0, 0
	return a == b
}
