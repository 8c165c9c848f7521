package bootstrap

import (
	"cmp"
	"time"

	"muster/bootstrap/founding"
)

// DefaultRaftTiming is etcd's default heartbeat. It suits disks and networks that answer within 100 ms.
const DefaultRaftTiming RaftTiming = 100

// maxHeartbeat is the slowest timing that etcd accepts: an election timeout of 50 s.
const maxHeartbeat RaftTiming = 5000

// RaftTiming is the raft timing: etcd's heartbeat interval in milliseconds. The election timeout is ten heartbeats. Zero
// means unknown.
type RaftTiming int

// Heartbeat returns the heartbeat interval; zero if the timing is unknown.
func (p RaftTiming) Heartbeat() time.Duration { return time.Duration(p) * time.Millisecond }

// Election returns the election timeout.
func (p RaftTiming) Election() time.Duration { return 10 * p.Heartbeat() }

// Measures are a board's measured latencies, in milliseconds rounded up; zero means unknown.
type Measures struct {
	Sync int `json:"Sync" gossip:"f"` // 99th percentile of synced writes, before etcd ran on this disk
	Trip int `json:"Trip" gossip:"i"` // round-trip time to the slowest peer
	Used int `json:"Used" gossip:"0"` // like Sync, for etcd's writes in the best of its last six busy hours
}

// StartRaftTiming returns the raft timing to start etcd with: the plan's for a founder, else the fleet's.
func StartRaftTiming(p *founding.Plan, fleet RaftTiming) RaftTiming {
	if p != nil {
		return PlanRaftTiming(p)
	}
	return cmp.Or(fleet, DefaultRaftTiming)
}

// PlanRaftTiming returns the raft timing that the founders start with.
func PlanRaftTiming(p *founding.Plan) RaftTiming {
	return cmp.Or(RaftTiming(p.Heartbeat), DefaultRaftTiming)
}

// TimingInputs holds a board's local inputs to the raft timing.
type TimingInputs struct {
	Fixed bool       `json:"Fixed"` // the profile fixes the timing
	Own   Measures   `json:"Own"`
	Kept  RaftTiming `json:"Kept"` // the fleet's timing as stored on this board
	Runs  RaftTiming `json:"Runs"` // the timing of the running etcd; zero if none runs
}

// How long the members must need another timing before the leader changes it. A change restarts every member's etcd
// once. One night of backups does not justify that, and a timing that is too slow only delays a failover by some
// seconds.
const (
	slowDownAfter = time.Minute
	speedUpAfter  = 24 * time.Hour
)

// FoundingRaftTiming returns the raft timing for a plan that this board proposes, which suits the slowest possible
// founder. Zero means DefaultRaftTiming.
func FoundingRaftTiming(s State) RaftTiming {
	boards := []Measures{s.TimingInputs.Own}
	for _, p := range acceptors(s.Observation) {
		boards = append(boards, p.Measures)
	}
	p, _ := RaftTimingFor(boards)
	if s.TimingInputs.Fixed || p == DefaultRaftTiming {
		return 0
	}
	return p
}

// RaftTimingFor returns the fastest timing whose heartbeat covers the slowest disk and round trip of the boards, as etcd
// advises for the network (etcd.io/docs/v3.6/tuning). Disks count too, because a leader sends no heartbeat while it
// syncs its log. An election timeout then covers ten such writes in a row. Boards that are too slow for every timing
// get the slowest. p is zero if nothing was measured; whole reports whether all measurements are present.
func RaftTimingFor(boards []Measures) (p RaftTiming, whole bool) {
	slowest, whole := 0, len(boards) > 0
	for _, m := range boards {
		slowest = max(slowest, m.Sync, m.Trip)
		whole = whole && m.Sync > 0 && (m.Trip > 0 || len(boards) == 1)
	}
	switch {
	case slowest == 0:
		return 0, whole
	case slowest <= int(DefaultRaftTiming):
		return DefaultRaftTiming, whole
	case slowest <= 200:
		return 200, whole
	}
	return 500, whole
}

// timingUnderLoad is RaftTimingFor with the latencies of etcd's own writes too. A faster timing must be known to suit
// those.
func timingUnderLoad(boards []Measures) RaftTiming {
	var slowest Measures
	for _, m := range boards {
		slowest.Sync = max(slowest.Sync, m.slowness(), m.Trip)
	}
	p, _ := RaftTimingFor([]Measures{slowest})
	return p
}

// watchTiming updates the fleet's raft timing. The leader chooses the timing and publishes it in its gossip metadata.
// Other boards follow that value, and keep their stored value while there is none.
func (s State) watchTiming(prev State) State {
	s.RaftTiming = storedTiming(s)
	s.TooFast, s.TooSlow, s.TimingDiffers = time.Time{}, time.Time{}, time.Time{}
	if s.TimingInputs.Fixed {
		return s
	}
	if s.isLeader() {
		members, present := s.memberMeasures(), cmp.Or(s.RaftTiming, DefaultRaftTiming)
		need, whole := RaftTimingFor(members)
		if need < present {
			need = min(timingUnderLoad(members), present)
		}
		s.TooFast = since(prev.TooFast, s.Now, need > present)
		s.TooSlow = since(prev.TooSlow, s.Now, whole && need < present)
		if lasts(s.TooFast, s.Now, slowDownAfter) || lasts(s.TooSlow, s.Now, speedUpAfter) {
			s.RaftTiming, s.TooFast, s.TooSlow = need, time.Time{}, time.Time{}
		}
	} else if p := s.leaderTiming(); p != 0 {
		s.RaftTiming = p
	}
	s.TimingDiffers = since(prev.TimingDiffers, s.Now, s.Etcd.Proc == ProcRunning && s.TimingInputs.Runs != 0 &&
		s.RaftTiming != 0 && s.TimingInputs.Runs != s.RaftTiming)
	return s
}

// storedTiming returns the timing stored on this board, else the plan's.
func storedTiming(s State) RaftTiming {
	if s.TimingInputs.Kept == 0 && s.Plan != nil {
		return PlanRaftTiming(s.Plan)
	}
	return s.TimingInputs.Kept
}

// Unkept returns a new timing that must be persisted, because a restart would otherwise use the old one; zero if there
// is none.
func Unkept(s State) RaftTiming {
	if s.TimingInputs.Fixed || s.RaftTiming == storedTiming(s) {
		return 0
	}
	return s.RaftTiming
}

// memberMeasures returns the measurements of all members; zero for a member whose board is not seen.
func (s State) memberMeasures() []Measures {
	var all []Measures
	for _, m := range s.Cluster.Members {
		switch p := memberPeer(s, m.ID); {
		case m.ID == s.Disk.Member:
			all = append(all, s.TimingInputs.Own)
		case p != nil && p.Alive:
			all = append(all, p.Measures)
		default:
			all = append(all, Measures{})
		}
	}
	return all
}

// leaderTiming returns the timing in the gossip metadata of this cluster's leader. During a leader change two boards
// may show one; if they differ, it returns zero.
func (s State) leaderTiming() RaftTiming {
	cluster := s.Disk.Cluster
	if s.Plan != nil {
		cluster = ownCluster(s)
	}
	var shown RaftTiming
	for _, p := range s.Peers {
		switch {
		case !p.Alive || !p.Healthy || p.RaftTiming <= 0 || p.RaftTiming > maxHeartbeat || cluster == "" || p.Cluster != cluster:
		case shown != 0 && shown != p.RaftTiming:
			return 0
		default:
			shown = p.RaftTiming
		}
	}
	return shown
}

// SteeredRaftTiming returns the timing that this board publishes; zero if it is not the leader or the profile fixes the
// timing.
func SteeredRaftTiming(s State) RaftTiming {
	if s.TimingInputs.Fixed || !s.isLeader() {
		return 0
	}
	return cmp.Or(s.RaftTiming, DefaultRaftTiming)
}
