package agent

import (
	"net/netip"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/agent/internal/supervisor"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/bootstrap/founding"
	"muster/profiles"
)

func TestTripStep(t *testing.T) {
	const ms = time.Millisecond
	for d, want := range map[time.Duration]int{0: 0, 1: 10, 10 * ms: 10, 11 * ms: 50, 100 * ms: 100, 100*ms + 1: 200,
		time.Second: 1000, time.Minute: 1000} {
		if got := rttStep(d); got != want {
			t.Errorf("%v: %d, want %d", d, got, want)
		}
	}
}

func TestPeriods(t *testing.T) {
	const ms = time.Millisecond
	for _, tt := range []struct {
		name                string
		profile             time.Duration
		plan                *founding.Plan
		timing              bootstrap.RaftTiming
		heartbeat, election time.Duration
	}{
		{"nothing known", 0, nil, 0, 100 * ms, time.Second},
		{"the fleet's", 0, nil, 500, 500 * ms, 5 * time.Second},
		{"the plan's at founding", 0, &founding.Plan{Heartbeat: 200}, 500, 200 * ms, 2 * time.Second},
		{"a plan that names none", 0, &founding.Plan{}, 500, 100 * ms, time.Second},
		{"the profile's", 150 * ms, &founding.Plan{Heartbeat: 200}, 500, 150 * ms, 7 * time.Second},
	} {
		a := &Agent{fleet: &fleet{profile: &profiles.Profile{Etcd: profiles.Etcd{Heartbeat: tt.profile,
			Election: 7 * time.Second}}}}
		a.board.state.RaftTiming = tt.timing
		if h, e := raftTiming(a.fleet.profile.Etcd, a.board.state.RaftTiming, tt.plan); h != tt.heartbeat ||
			e != tt.election {
			t.Errorf("%s: %v and %v, want %v and %v", tt.name, h, e, tt.heartbeat, tt.election)
		}
	}
}

// TestRaftTimingOfAFleet founds a cluster with one slow disk, whose raft timing the plan distributes. Two boards then return
// with a different timing than the third. All adopt the leader's, in a rolling restart of etcd alone.
func TestRaftTimingOfAFleet(t *testing.T) {
	f := newTimingFleet(t, "one", "two", "three")
	for _, name := range f.names {
		// Do not depend on the speed of this machine's disk.
		d := statedir.DiskSpeed{P50: 1, P99: 2, Writes: 30}
		if name == "two" {
			d.P99 = 150
		}
		f.opened(t, name, func(s *statedir.Dir) error { return write(s, "disk.json", d) })
	}
	first := f.start(t)
	mustHavePlannedTiming(t, first)
	for _, r := range first {
		if err := r.stop(); err != nil {
			t.Error(err)
		}
	}
	for _, name := range f.names[:2] {
		f.opened(t, name, func(s *statedir.Dir) error {
			b := onDisk(t, s)
			b.RaftTiming = 500
			return write(s, "board.json", b)
		})
	}
	mustFollowTheLeader(t, f.start(t))
}

// timingFleet is the state directories of boards that are started more than once.
type timingFleet struct {
	names   []string
	at      []netip.Addr
	dir     string
	profile string
}

func newTimingFleet(t *testing.T, names ...string) *timingFleet {
	t.Helper()
	at := loopback(t, len(names))
	return &timingFleet{names: names, at: at, dir: t.TempDir(), profile: loopbackProfile(t, len(names), len(names),
		at[0])}
}

// opened calls do with the state directory of a stopped board.
func (f *timingFleet) opened(t *testing.T, name string, do func(*statedir.Dir) error) {
	t.Helper()
	s, err := statedir.Open(filepath.Join(f.dir, name, "state"))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := do(s); err != nil {
		t.Fatal(err)
	}
}

func (f *timingFleet) start(t *testing.T) (all []*running) {
	t.Helper()
	for i, name := range f.names {
		all = append(all, startAgent(t, filepath.Join(f.dir, name), name, f.at[i], f.profile))
	}
	return all
}

// hasRaftTiming reports whether a board is one of three voters and knows its raft timing.
func hasRaftTiming(s control.Status) bool {
	return len(s.Members) == 3 && s.Board.Role == "voter" && s.Fleet.Heartbeat != nil && s.Fleet.Election != nil &&
		s.Board.RestartAsked == nil
}

// mustHavePlannedTiming checks that all boards use the timing for the slow disk of board "two", and that it warns.
func mustHavePlannedTiming(t *testing.T, fleet []*running) {
	t.Helper()
	for _, r := range fleet {
		s := r.status(t, "a voter", hasRaftTiming)
		if *s.Fleet.Heartbeat != 200 || *s.Fleet.Election != 2000 || s.Board.Disk == nil {
			t.Errorf("%s: heartbeat %d, election %d, disk %v", r.config.Name, *s.Fleet.Heartbeat, *s.Fleet.Election,
				s.Board.Disk)
		}
		if slow := len(s.Board.Warnings) == 1 && strings.Contains(s.Board.Warnings[0],
			"150 ms"); slow != (r.config.Name == "two") {
			t.Errorf("%s warns of %q", r.config.Name, s.Board.Warnings)
		}
	}
}

// mustFollowTheLeader checks that two raft timings converge without a restart of any agent.
func mustFollowTheLeader(t *testing.T, fleet []*running) {
	t.Helper()
	since := map[string]time.Time{}
	for _, r := range fleet {
		since[r.config.Name] = r.status(t, "back",
			func(s control.Status) bool { return s.Board.Role == "voter" }).Board.AgentSince
	}
	agreed := func(s control.Status) bool {
		leader, again := int64(0), 0
		for _, r := range fleet {
			again += strings.Count(r.log.String(), "etcd on this board needs to restart: the fleet's heartbeat interval is")
			o, err := r.client.Status(t.Context())
			if err != nil || !hasRaftTiming(o) || leader != 0 && *o.Fleet.Heartbeat != leader {
				return false
			}
			leader = *o.Fleet.Heartbeat
		}
		return again > 0 && (leader == 200 || leader == 500)
	}
	for _, r := range fleet {
		s := r.status(t, "with the same timing as the others", agreed)
		if !s.Board.AgentSince.Equal(since[r.config.Name]) {
			t.Errorf("%s: the agent restarted", r.config.Name)
		}
	}
}

// TestMetadataShowsADiskAsSlowOnlyAfterSixBusyHours traces etcd's write statistics to the disk and the metadata.
func TestMetadataShowsADiskAsSlowOnlyAfterSixBusyHours(t *testing.T) {
	at, dir := loopback(t, 1)[0], t.TempDir()
	p := openManual(t, dir, "one", at, loopbackProfile(t, 3, 3, at))
	p.pass()
	for i, hour := range []struct{ told, shown int }{
		{512, 0}, {0, 0}, {256, 0}, {512, 0}, {512, 0}, {512, 0}, {1024, 256}, {0, 256}, {512, 256}, {512, 512},
		{8, 8}, {512, 8},
	} {
		p.handleEtcdReport(supervisor.Report{Event: etcd.Event{Kind: etcd.EventDisk, Used: hour.told}})
		if got := p.shown(t).Measures.Used; got != hour.shown {
			t.Errorf("hour %d: the metadata shows %d ms, want %d", i, got, hour.shown)
		}
	}
	p.end()
	p = openManual(t, dir, "one", at, "")
	if p.pass(); p.shown(t).Measures.Used != 8 {
		t.Errorf("after a restart the metadata shows %+v", p.shown(t).Measures)
	}
}
