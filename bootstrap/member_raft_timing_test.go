package bootstrap

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestRaftTimingFor(t *testing.T) {
	for _, tt := range []struct {
		name   string
		boards []Measures
		want   RaftTiming
		whole  bool
	}{
		{"nobody", nil, 0, false},
		{"nothing is known", []Measures{{}, {}, {}}, 0, false},
		{"fast disks on a LAN", []Measures{{1, 10, 0}, {2, 10, 0}, {9, 10, 0}}, 100, true},
		{"a single board goes nowhere", []Measures{{4, 0, 0}}, 100, true},
		{"cards as slow as a heartbeat", []Measures{{100, 10, 0}, {100, 10, 0}, {1, 10, 0}}, 100, true},
		{"one card above it", []Measures{{1, 10, 0}, {101, 10, 0}, {1, 10, 0}}, 200, true},
		{"a slow card", []Measures{{1, 10, 0}, {200, 10, 0}, {1, 10, 0}}, 200, true},
		{"a very slow card", []Measures{{1, 10, 0}, {201, 10, 0}, {1, 10, 0}}, 500, true},
		{"slower than every timing", []Measures{{9999, 10, 0}, {1, 10, 0}}, 500, true},
		{"a long way", []Measures{{1, 200, 0}, {1, 200, 0}, {1, 200, 0}}, 200, true},
		{"around the world", []Measures{{1, 500, 0}, {1, 500, 0}, {1, 500, 0}}, 500, true},
		{"the slowest of all", []Measures{{150, 10, 0}, {1, 500, 0}}, 500, true},
		{"a board is missing", []Measures{{1, 10, 0}, {}, {1, 10, 0}}, 100, false},
		{"a board is missing beside a slow one", []Measures{{150, 10, 0}, {}}, 200, false},
		{"no disk measured", []Measures{{0, 10, 0}, {1, 10, 0}}, 100, false},
		{"no way measured", []Measures{{1, 0, 0}, {1, 0, 0}}, 100, false},
	} {
		if p, whole := RaftTimingFor(tt.boards); p != tt.want || whole != tt.whole {
			t.Errorf("%s: %d, %v; want %d, %v", tt.name, p, whole, tt.want, tt.whole)
		}
	}
	if h, e := RaftTiming(200).Heartbeat(), RaftTiming(200).Election(); h != 200*time.Millisecond || e != 2*time.Second {
		t.Errorf("a timing of 200 is %v and %v", h, e)
	}
}

func TestFoundingRaftTiming(t *testing.T) {
	measured := func(sync ...int) func() State {
		return func() State {
			s := empty()
			s.TimingInputs.Own.Sync = sync[0]
			for i, ms := range sync[1:] {
				s.Peers = append(s.Peers, with(peer(string(rune('b'+i)), byte(2+i)),
					func(p *Peer) { p.Measures.Sync = ms }))
			}
			return s
		}
	}
	for _, tt := range []struct {
		name  string
		state func() State
		edit  edit
		want  RaftTiming
	}{
		{"the default is not named", measured(1, 2, 3), same, 0},
		{"not known", measured(0, 0, 0), same, 0},
		{"the slowest of those that could found", measured(1, 150, 3), same, 200},
		{"its own", measured(300, 1, 3), same, 500},
		{"not of one that never founds", measured(1, 150, 3), func(s *State) { s.peer("b").JoinOnly = true }, 0},
		{"not of one that is gone", measured(1, 150, 3), func(s *State) { s.peer("b").Alive = false }, 0},
		{"the profile's word wins", measured(1, 150, 3), func(s *State) { s.TimingInputs.Fixed = true }, 0},
	} {
		s := tt.state()
		tt.edit(&s)
		if got := FoundingRaftTiming(s); got != tt.want {
			t.Errorf("%s: %d, want %d", tt.name, got, tt.want)
		}
	}
}

// withTiming is a voter that runs with this raft timing, beside two voters that measured this sync latency.
func withTiming(timing RaftTiming, sync int) State {
	s := voter()
	s.TimingInputs = TimingInputs{Own: Measures{Sync: 1, Trip: 10}, Kept: timing, Runs: timing}
	s.Peers = slices.Clone(s.Peers)
	for i := range s.Peers {
		s.Peers[i].Measures = Measures{Sync: sync, Trip: 10}
	}
	return s
}

// over folds the same facts, edited, for some time, with what was decided kept as
// an agent does.
func over(base State, span time.Duration, edits ...edit) State {
	s, n := State{}, len(edits)
	for i, e := range append(slices.Clone(edits), edits[n-1]) {
		next := base
		next.Now = t0.Add(span * time.Duration(i) / time.Duration(n))
		next.Cluster.AsOf = next.Now
		if p := Unkept(s); p != 0 {
			next.TimingInputs.Kept = p
		}
		e(&next)
		s = Fold(s, next.Observation)
	}
	return s
}

func TestLeaderSetsRaftTiming(t *testing.T) {
	missing := func(s *State) {
		s.Peers = slices.Clone(s.Peers)
		s.peer("b").Alive = false
	}
	busy := func(ms int) edit { return func(s *State) { s.TimingInputs.Own.Used = ms } }
	for _, tt := range []struct {
		name  string
		base  State
		span  time.Duration
		edits []edit
		want  RaftTiming
	}{
		{"as it is", withTiming(100, 1), 48 * time.Hour, []edit{same}, 100},
		{"slower after a minute", withTiming(100, 150), time.Minute, []edit{same}, 200},
		{"not before", withTiming(100, 150), 59 * time.Second, []edit{same}, 100},
		{"two steps at once", withTiming(100, 400), time.Minute, []edit{same}, 500},
		{"slower although a board is missing", withTiming(100, 150), time.Minute, []edit{missing}, 200},
		{"faster after a day", withTiming(500, 1), 24 * time.Hour, []edit{same}, 100},
		{"not faster than etcd's own writes allow", withTiming(500, 1), 48 * time.Hour, []edit{busy(400)}, 500},
		{"as fast as they allow", withTiming(500, 1), 24 * time.Hour, []edit{busy(150)}, 200},
		{"they alone slow nothing down", withTiming(200, 1), 48 * time.Hour, []edit{busy(400)}, 200},
		{"not before a day is over", withTiming(500, 1), 23 * time.Hour, []edit{same}, 500},
		{"not faster while a board is missing", withTiming(500, 1), 48 * time.Hour, []edit{missing}, 500},
		{"a missing board begins the day again", withTiming(500, 1), 40 * time.Hour, []edit{same, missing, same, same}, 500},
		{"a disk that is not known is not fast", withTiming(500, 0), 48 * time.Hour, []edit{same}, 500},
		{"nobody steers without a quorum", withTiming(100, 150), time.Minute,
			[]edit{func(s *State) { s.Etcd.Quorum = QuorumLost }}, 100},
		{"nobody steers by an old list", withTiming(100, 150), time.Minute,
			[]edit{func(s *State) { s.Cluster.AsOf = t0.Add(-time.Hour) }}, 100},
		{"a follower does not steer", withTiming(100, 150), time.Minute, []edit{func(s *State) { s.Etcd.Leader = false }},
			100},
		{"a standby's disk does not count", withTiming(100, 1), time.Minute, []edit{func(s *State) {
			s.Peers = slices.Clone(s.Peers)
			s.peer("d").Measures.Sync = 400
		}}, 100},
	} {
		s := over(tt.base, tt.span, tt.edits...)
		if s.RaftTiming != tt.want {
			t.Errorf("%s: %d, want %d", tt.name, s.RaftTiming, tt.want)
		}
	}
}

func TestRaftTimingIsFollowed(t *testing.T) {
	shows := func(board string, p RaftTiming) edit {
		return func(s *State) {
			s.Etcd.Leader, s.Peers = false, slices.Clone(s.Peers)
			s.peer(board).RaftTiming = p
		}
	}
	standby := empty()
	standby.Plan, standby.Peers = plan(), voter().Peers
	planned := func(s *State) {
		p := plan()
		p.Heartbeat = 200
		s.Plan, s.Disk.Cluster = p, clusterID(p)
	}
	for _, tt := range []struct {
		name   string
		base   State
		edits  []edit
		want   RaftTiming
		unkept RaftTiming
	}{
		{"nothing known without a plan", State{}, nil, 0, 0},
		{"etcd's own, as in a plan that names none", empty(), []edit{func(s *State) { s.Plan = plan() }}, 100, 0},
		{"the plan's", empty(), []edit{planned}, 200, 0},
		{"what was kept stands above the plan", withTiming(500, 1), []edit{planned, shows("b", 0)}, 500, 0},
		{"the leader's metadata", withTiming(100, 1), []edit{shows("b", 200)}, 200, 200},
		{"a standby too", standby, []edit{shows("b", 500)}, 500, 500},
		{"no timing in the metadata", withTiming(200, 1), []edit{shows("b", 0)}, 200, 0},
		{"two boards that differ", withTiming(100, 1), []edit{shows("b", 200), shows("c", 500)}, 100, 0},
		{"two boards that agree", withTiming(100, 1), []edit{shows("b", 200), shows("c", 200)}, 200, 200},
		{"the metadata of a board that is gone", withTiming(100, 1), []edit{shows("b", 200),
			func(s *State) { s.peer("b").Alive = false }}, 100, 0},
		{"the metadata of another cluster", withTiming(100, 1),
			[]edit{shows("b", 200), func(s *State) { s.peer("b").Cluster = "77" }}, 100, 0},
		{"a timing that etcd does not take", withTiming(100, 1), []edit{shows("b", 5001)}, 100, 0},
		{"an invalid timing", withTiming(100, 1), []edit{shows("b", -1)}, 100, 0},
		{"the profile's word wins", withTiming(100, 1), []edit{shows("b", 200), func(s *State) { s.TimingInputs.Fixed = true }},
			100, 0},
	} {
		s := tt.base
		for _, e := range tt.edits {
			e(&s)
		}
		got := Fold(State{}, s.Observation)
		if got.RaftTiming != tt.want || Unkept(got) != tt.unkept {
			t.Errorf("%s: %d, to be kept %d; want %d and %d", tt.name, got.RaftTiming, Unkept(got), tt.want, tt.unkept)
		}
	}
}

func TestLeaderShowsRaftTiming(t *testing.T) {
	for _, tt := range []struct {
		name string
		edit edit
		want RaftTiming
	}{
		{"the leader", same, 200},
		{"a follower", func(s *State) { s.Etcd.Leader = false }, 0},
		{"the profile names the values", func(s *State) { s.TimingInputs.Fixed = true }, 0},
		{"etcd's own", func(s *State) { s.TimingInputs.Kept = 0 }, 100},
		{"another cluster answered", func(s *State) { s.Cluster.ID = "77" }, 0},
	} {
		s := withTiming(200, 150)
		tt.edit(&s)
		if got := SteeredRaftTiming(Fold(State{}, s.Observation)); got != tt.want {
			t.Errorf("%s: %d, want %d", tt.name, got, tt.want)
		}
	}
}

func TestPendingRestart(t *testing.T) {
	for _, tt := range []struct {
		name string
		edit edit
		etcd bool
		why  string // "": no restart is due
	}{
		{"with the fleet's timing", func(s *State) { s.TimingInputs.Runs = 200 }, false, ""},
		{"at another one", same, true, "the fleet's heartbeat interval is now 200ms, but this member still uses 100ms"},
		{"the agent itself is to restart", func(s *State) { s.Restart = RestartRequest{Since: t0, Why: "an upgrade"} },
			false, "an upgrade"},
		{"a single voter", func(s *State) { s.Cluster = list("a") }, false, ""},
		{"a learner", func(s *State) { s.Etcd.Learner = true }, false, ""},
		{"etcd does not run", func(s *State) { s.Etcd.Proc = ProcStopped }, false, ""},
		{"how it runs is not known", func(s *State) { s.TimingInputs.Runs = 0 }, false, ""},
		{"the profile names the values", func(s *State) { s.TimingInputs.Fixed = true }, false, ""},
	} {
		s := withTiming(200, 150)
		s.TimingInputs.Runs = 100
		tt.edit(&s)
		w := PendingRestart(Fold(State{}, s.Observation))
		if w.Since.IsZero() != (tt.why == "") || w.Etcd != tt.etcd || !strings.Contains(w.Why, tt.why) {
			t.Errorf("%s: %+v", tt.name, w)
		}
	}
}

// TestOnlyMembersTellTheirTrip: every change of the gossip metadata wakes all boards, and the round trips of standbys
// do not affect the raft timing.
func TestOnlyMembersTellTheirTrip(t *testing.T) {
	for disk, want := range map[DiskState]int{DiskMember: 50, DiskEmpty: 0} {
		o := Own{Disk: Disk{State: disk}, Measures: Measures{Sync: 7, Trip: 50}}
		if got := Metadata(State{}, o).Measures; got.Trip != want || got.Sync != 7 {
			t.Errorf("with a disk that is %v: %+v, want a trip of %d", disk, got, want)
		}
	}
}
