package restarts

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"muster/bootstrap"
	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

const (
	// diskRecord is what an agent has measured of its disk.
	diskRecord = fleet.StateDir + "disk.json"
	// slowSync makes a disk for which no heartbeat of 100 ms is long enough, on a busy machine too.
	slowSync = 130 * time.Millisecond
	// untilRetimed is how long a fleet may run with a raft timing that is too fast: the steward waits for a minute, and
	// another one, if there is an election on a busy machine, starts over.
	untilRetimed = time.Minute + fleet.Patience
)

// retiming is a fleet of three voters and a standby whose heartbeat is left to it, with etcd's own lines in the logs.
type retiming struct {
	*fleet.Fleet
	fleet.Roles
	id     string
	agents map[*boards.Board]*boards.Process
}

// newRetiming founds it on disks that are known as fast: not as this machine's happens to be.
func newRetiming(t *testing.T) *retiming {
	t.Helper()
	f := &retiming{Fleet: fleet.New(t, 4), agents: map[*boards.Board]*boards.Process{}}
	p := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 4, Voters: 3,
		Seeds: []string{f.Board(1).Address()}, AutoTiming: true}
	for _, b := range f.Boards() {
		f.knownDisk(b, 2)
		b.WriteFile(fleet.ProfilePath, p.YAML(), 0o600)
		f.start(b)
	}
	f.Roles = f.AwaitRoles("founded", f.Boards(), outside.Settled(3, 1), timed(bootstrap.DefaultRaftTiming))
	f.id = f.Members(f.Leader).Cluster()
	return f
}

// knownDisk writes down that 99 of 100 writes were on the board's disk within so many milliseconds.
func (f *retiming) knownDisk(b *boards.Board, ms int) {
	f.T.Helper()
	b.WriteFile(diskRecord, fmt.Appendf(nil, `{"fsync_p50_ms": 1, "fsync_p99_ms": %d, "writes": 30}`, ms), 0o600)
}

func (f *retiming) start(on ...*boards.Board) {
	for _, b := range on {
		f.agents[b] = b.Start("join", "--profile", fleet.ProfilePath, "--foreground", "--log-level", "debug")
	}
}

// timed wants every board to say that this is the fleet's raft timing, and that no etcd is to restart for it.
func timed(timing bootstrap.RaftTiming) outside.Condition {
	return func(views []outside.Status) error {
		for _, s := range views {
			switch {
			case s.Fleet == nil || s.Fleet.Heartbeat == nil || s.Fleet.Election == nil:
				return fmt.Errorf("no raft timing is known on %v", s)
			case *s.Fleet.Heartbeat != timing.Heartbeat().Milliseconds() ||
				*s.Fleet.Election != timing.Election().Milliseconds():
				return fmt.Errorf("heartbeat %d and election %d on %v, want %v", *s.Fleet.Heartbeat, *s.Fleet.Election,
					s, timing.Heartbeat())
			case s.Board.RestartAsked != nil:
				return fmt.Errorf("to restart since %v: %v", s.Board.RestartAsked, s)
			}
		}
		return nil
	}
}

// etcdStart is etcd's own word on how it is configured.
var etcdStart = regexp.MustCompile(`starting an etcd server .*election-timeout=(\S+) .*heartbeat-interval=(\S+)`)

// startsAt are the heartbeat and election with which etcd started in each line of a log that says so.
func startsAt(log string) []string {
	var starts []string
	for line := range strings.Lines(log) {
		if found := etcdStart.FindStringSubmatch(line); found != nil {
			starts = append(starts, found[2]+" "+found[1])
		}
	}
	return starts
}

// etcdRuns wants the etcd that was started last on each of these boards to report this raft timing.
func etcdRuns(timing bootstrap.RaftTiming, on ...*boards.Board) error {
	want := fmt.Sprintf("%v %v", timing.Heartbeat(), timing.Election())
	for _, b := range on {
		starts := startsAt(b.Log())
		if len(starts) == 0 || starts[len(starts)-1] != want {
			return fmt.Errorf("etcd on board %d was started with %q, want the last with %q", b.Index, starts, want)
		}
	}
	return nil
}

// rerun matches the line that an agent logs when it has the restart lock and stops its etcd for another raft timing.
// Until it has the lock, it logs what it is waiting for.
var rerun = regexp.MustCompile(` INF etcd on this board needs to restart: the fleet's heartbeat interval is now \S+, ` +
	`but this member still uses \S+s (\w+=.* )?state=restart/asked`)

// reruns are the times, by a board's log, from when its etcd ended for another raft timing until it was ready again.
func reruns(log string, begin time.Time) (spans [][2]time.Time) {
	down := false
	for line := range strings.Lines(log) {
		at, ok := fleet.TimeOf(line, begin)
		switch {
		case ok && !down && rerun.MatchString(line):
			spans, down = append(spans, [2]time.Time{at}), true
		case ok && down && strings.Contains(line, "etcd is ready"):
			spans[len(spans)-1][1], down = at, false
		}
	}
	return spans
}

// mustRerunOneByOne wants each voter's etcd to have restarted once since, and none before the last was ready again.
func (f *retiming) mustRerunOneByOne(logged []int, begin time.Time) {
	f.T.Helper()
	logs := f.LogsSince(logged)
	var before [][2]time.Time
	for _, b := range f.Voters {
		spans := reruns(logs[b.Index-1], begin)
		if starts := startsAt(logs[b.Index-1]); len(spans) != 1 || len(starts) != 1 || spans[0][1].IsZero() {
			f.T.Errorf("board %d: etcd restarted at %v, and was started with %q; want both once", b.Index, spans,
				starts)
			continue
		}
		f.T.Logf("board %d: etcd restarted after %v, for %v", b.Index, spans[0][0].Sub(begin).Round(time.Millisecond),
			spans[0][1].Sub(spans[0][0]))
		for _, o := range before {
			if spans[0][0].Before(o[1]) && o[0].Before(spans[0][1]) {
				f.T.Errorf("board %d: etcd was down from %v to %v, and another from %v to %v", b.Index, spans[0][0],
					spans[0][1], o[0], o[1])
			}
		}
		before = append(before, spans[0])
	}
}

// TestRestartAsked_RaftTimingOfASlowDisk has a voter come back on a slow disk, while a client writes: the fleet gets a
// raft timing that suits the disk, and each member's etcd restarts alone, with the restart lock.
func TestRestartAsked_RaftTimingOfASlowDisk(t *testing.T) {
	testtier.Extended(t)
	limits := testtier.Timed(t)
	f := newRetiming(t)
	w := f.Write(f.Voters...)
	slow := f.Followers[0]
	slow.PowerCut()
	slow.Remove(diskRecord) // so that it is measured again
	slow.SlowDisk(slowSync)
	f.start(slow)
	back := f.Await("the board is back", f.Boards(), outside.Settled(3, 1), timed(bootstrap.DefaultRaftTiming))
	begin, logged := time.Now(), f.Logged()
	callOff := map[*boards.Board]func() fleet.EtcdsSeen{}
	for _, b := range f.Voters {
		callOff[b] = fleet.WatchEtcds(b, 100*time.Millisecond)
	}
	var timing bootstrap.RaftTiming
	for i, s := range back {
		if f.Boards()[i] == slow && s.Board.Disk != nil {
			timing, _ = bootstrap.RaftTimingFor([]bootstrap.Measures{{Sync: int(s.Board.Disk.P99) + 1}})
			t.Logf("a synced write takes up to %v ms on its disk, which is for %v", s.Board.Disk.P99, timing.Heartbeat())
		}
	}
	if timing <= bootstrap.DefaultRaftTiming {
		t.Fatalf("the slow disk was not measured as slow: raft timing %d", timing)
	}

	f.Within(untilRetimed).Eventually("the first board has the slower raft timing", func(context.Context) error {
		for _, text := range f.LogsSince(logged) {
			if strings.Contains(text, "the fleet's raft timing (heartbeat interval and election timeout) has changed") {
				return nil
			}
		}
		return errors.New("no board does")
	})
	changed := time.Now()
	var after []outside.Status
	f.Eventually("all run with the slower raft timing", func(ctx context.Context) (err error) {
		if after, err = fleet.Views(ctx, f.Boards()); err == nil {
			err = outside.All(outside.Settled(3, 1), outside.OneCluster(f.id), timed(timing))(after)
		}
		if err == nil {
			err = etcdRuns(timing, f.Voters...)
		}
		return err
	})
	f.Throughout("and go on so", 3*time.Second, f.Boards(), outside.Settled(3, 1), timed(timing))
	gap := w.GapBetween(changed, time.Now())
	w.Stop()
	limits.AtMost("the longest gap in writes", gap, fleet.PutLimit+time.Second) // a retry within a second succeeds
	for i, s := range after {
		if !s.Board.AgentSince.Equal(back[i].Board.AgentSince) {
			t.Errorf("%s: the agent restarted at %v", s.Board.Name, s.Board.AgentSince)
		}
	}
	for b, end := range callOff {
		if seen := end(); seen.Most != 1 || len(seen.PIDs) != 2 {
			t.Errorf("board %d: %d etcd at once, %v over time; want one, and then one other", b.Index, seen.Most,
				seen.PIDs)
		}
	}
	f.mustRerunOneByOne(logged, begin)
	f.AwaitMembers("the same members", f.Leader, fleet.VotersAre(3), fleet.ListsOnly(f.Voters...),
		fleet.ClusterIs(f.id))
	f.MustNeverHaveHeld(f.Boards()...)
	f.SameData(f.Leader)
}

func TestReruns(t *testing.T) {
	begin := time.Date(2026, 3, 1, 12, 0, 0, 0, time.Local)
	const why = " INF etcd on this board needs to restart: the fleet's heartbeat interval is now 200ms, but this " +
		"member still uses 100ms"
	const log = "12:00:01.000" + why + ". Requesting the restart lock state=restart/asked\n" +
		"12:00:02.000" + why + " state=restart/asked\n" +
		"12:00:02.100" + why + " state=restart/asked\n" +
		"12:00:02.500 DBG starting an etcd server cors=[*] election-timeout=2s from=etcd heartbeat-interval=200ms " +
		"name=one\n" +
		"12:00:03.000 INF etcd is ready cluster_id=1\n12:00:04.000 INF etcd is ready cluster_id=1\n"
	spans := reruns(log, begin)
	if len(spans) != 1 || spans[0][0] != begin.Add(2*time.Second) || spans[0][1] != begin.Add(3*time.Second) {
		t.Errorf("%v, want one of a second", spans)
	}
	if starts := startsAt(log); len(starts) != 1 || starts[0] != "200ms 2s" {
		t.Errorf("%q, want one start", starts)
	}
}
