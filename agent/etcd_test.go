package agent

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/control"
	"muster/agent/internal/monitor"
	"muster/agent/internal/supervisor"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// TestMemberListComesFromChild: the child's member list overrides an earlier quorum read.
func TestMemberListComesFromChild(t *testing.T) {
	const past, now = "https://10.0.0.1:2380", "https://10.0.1.1:2380"
	list := func(own, other string) []etcd.Member {
		return []etcd.Member{listed("m1", own), listed("m2", other)}
	}
	r := startingEtcd(t, etcd.Config{PeerURL: now})
	a := &Agent{board: board{dir: newDir(t), log: zerolog.Nop(), record: statedir.Record{ID: "a",
		Record: bootstrap.Record{Life: "a1"}}}, etcd: r}
	hear := func(e etcd.Event, own, other string) {
		t.Helper()
		a.handleEtcdReport(supervisor.Report{Event: e})
		o := bootstrap.Observation{Now: time.Now(), Disk: a.board.disk,
			Cluster: bootstrap.Cluster{AsOf: time.Now(), ID: "c",
				Members: members(list("https://10.0.9.1:2380", "https://10.0.9.2:2380"))}}
		a.witness.learn(&o, &a.board)
		want := members(list(own, other))
		if d := o.Disk; d.Member != "m1" || d.Cluster != "c" || d.PeerURL != own ||
			!bootstrap.SameSeats(d.Members, want) ||
			!bootstrap.SameSeats(a.board.disk.Members, want) {
			t.Errorf("after %s: %+v, want %+v", e.Kind, d, want)
		}
	}
	hear(etcd.Event{Kind: etcd.EventStarted, MemberID: "m1", ClusterID: "c", Members: list(now, now)}, now, now)
	hear(etcd.Event{Kind: etcd.EventMembers, Members: list(past, past)}, past, past)
	hear(etcd.Event{Kind: etcd.EventReady, MemberID: "m1", ClusterID: "c"}, past, past)
	hear(etcd.Event{Kind: etcd.EventMembers, Members: list(now, past)}, now, past)
}

// TestStrandedStopIsWrittenDown: before etcd stops, the agent records that the next start must not trust the log.
func TestStrandedStopIsWrittenDown(t *testing.T) {
	for why, want := range map[bootstrap.Row]bool{bootstrap.MovedAll: true, bootstrap.Moved: false} {
		r := startingEtcd(t, etcd.Config{})
		a := &Agent{board: board{dir: newDir(t), log: zerolog.Nop(), record: statedir.Record{ID: "a",
			Record: bootstrap.Record{Life: "a1"}}},
			etcd: r}
		if err := a.board.bind(a.board.record, nil); err != nil {
			t.Fatal(err)
		}
		act := bootstrap.Action{Do: bootstrap.Stop, Row: why, Abrupt: true}
		undo := block(t, a.board.dir, "board.json")
		if err := a.stop(t.Context(), act); (err != nil) != want || r.Stopping() == want || a.board.record.Readdressed {
			t.Errorf("%s, and nothing can be written: %v, ending %v, in memory %v", why, err, r.Stopping(),
				a.board.record.Readdressed)
		}
		undo()
		if err := a.stop(t.Context(), act); err != nil || !r.Stopping() || a.board.record.Readdressed != want ||
			onDisk(t, a.board.dir).Readdressed != want {
			t.Errorf("%s: %v, ending %v, in memory %v, on disk %+v", why, err, r.Stopping(), a.board.record.Readdressed,
				onDisk(t, a.board.dir))
		}
	}
}

// TestListIsAskedForAtOnce: the monitor sleeps between reads, so every event that makes the list stale must wake it.
func TestListIsAskedForAtOnce(t *testing.T) {
	a := &Agent{board: board{dir: newDir(t)}, fleet: &fleet{monitor: monitor.NewCluster("")}, etcd: &supervisor.Etcd{}}
	a.handleEtcdReport(supervisor.Report{Event: etcd.Event{Kind: etcd.EventMembers}})
	select {
	case <-a.fleet.monitor.Refresh:
	default:
		t.Error("another list in this board's own database wakes nobody")
	}
	a.fleet = nil
	a.handleEtcdReport(supervisor.Report{Event: etcd.Event{Kind: etcd.EventMembers}})
}

// TestLogEndComesFromTheChild: the running child's last report counts. Before its first report the position is unknown,
// because the log may end with uncommitted entries.
func TestLogEndComesFromTheChild(t *testing.T) {
	told := bootstrap.LogPosition{Term: 3, Index: 91}
	a := &Agent{board: board{dir: newDir(t), record: statedir.Record{ID: "a", Record: bootstrap.Record{Life: "a1"}}},
		etcd: supervisor.New(nil,
			zerolog.Nop())}
	a.board.disk.Log = bootstrap.LogPosition{Term: 2, Index: 90}
	a.handleEtcdReport(supervisor.Report{Event: etcd.Event{Kind: etcd.EventStarted, MemberID: "m1", ClusterID: "c"}})
	if a.board.disk.Log != (bootstrap.LogPosition{}) {
		t.Errorf("after the start: %v, want nothing known", a.board.disk.Log)
	}
	a.handleEtcdReport(supervisor.Report{Event: etcd.Event{Kind: etcd.EventPosition, Position: told}})
	if a.board.disk.Log != told {
		t.Errorf("after it was told: %v, want %v", a.board.disk.Log, told)
	}
}

func TestEtcdThatCannotStartIsRetried(t *testing.T) {
	at := loopback(t, 1)
	taken, err := net.Listen("tcp", netip.AddrPortFrom(at[0], 2379).String())
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	r := startAgent(t, t.TempDir(), "one", at[0], loopbackProfile(t, 1, 1, at[0]))
	s := r.status(t, "told that etcd ended", func(s control.Status) bool {
		return strings.Contains(s.Board.Why, "etcd exited unexpectedly")
	})
	if !strings.Contains(s.Board.Why, "address already in use") || s.Board.Hint == "" {
		t.Errorf("why %q, hint %q; want what is wrong and what happens next", s.Board.Why, s.Board.Hint)
	}
	taken.Close()
	s = r.status(t, "a cluster of one", func(s control.Status) bool {
		return *s.Cluster.Quorum && s.Board.Role == "voter"
	})
	if len(s.Members) != 1 || !*s.Members[0].Healthy {
		t.Errorf("members %+v", s.Members)
	}
}

func TestKilledEtcdComesBack(t *testing.T) {
	at := loopback(t, 1)
	r := startAgent(t, t.TempDir(), "one", at[0], loopbackProfile(t, 1, 1, at[0]))
	healthy := func(s control.Status) bool { return *s.Cluster.Quorum && s.Board.Role == "voter" }
	before := r.status(t, "a cluster of one", healthy)
	pid := childOf(t)
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	// A status request would query the cluster and return too late.
	eventually(t, "the end is told", func() bool {
		e, err := r.client.Ask(t.Context(), control.GetExplanation)
		return err == nil && strings.Contains(e.Why, "etcd exited unexpectedly once")
	})
	after := r.status(t, "back", healthy)
	if *after.Cluster.ID != *before.Cluster.ID || childOf(t) == pid {
		t.Errorf("cluster %s, child %d; want %s and another child", *after.Cluster.ID, childOf(t), *before.Cluster.ID)
	}
	if after.Board.State != string(bootstrap.Restart) {
		t.Errorf("state %s, want restart", after.Board.State)
	}
}

// childOf finds the etcd child of the only agent in this process (Linux proc(5),
// children).
func childOf(t *testing.T) int {
	t.Helper()
	lists, err := filepath.Glob("/proc/self/task/*/children")
	if err != nil || len(lists) == 0 {
		t.Fatalf("no list of children: %v", err)
	}
	var pids []string
	for _, list := range lists {
		b, err := os.ReadFile(list)
		if err != nil && !errors.Is(err, os.ErrNotExist) && !errors.Is(err, syscall.ESRCH) {
			t.Fatal(err) // otherwise the thread has ended meanwhile
		}
		pids = append(pids, strings.Fields(string(b))...)
	}
	if len(pids) != 1 {
		t.Fatalf("children %v, want one", pids)
	}
	pid, err := strconv.Atoi(pids[0])
	if err != nil {
		t.Fatal(err)
	}
	return pid
}

// A child takes seconds to exit, and the loop keeps running meanwhile.
func TestStopIsToldOnce(t *testing.T) {
	said := &lines{}
	r := startingEtcd(t, etcd.Config{})
	a := &Agent{board: board{dir: newDir(t), log: zerolog.New(said), record: statedir.Record{ID: "a",
		Record: bootstrap.Record{Life: "a1"}}},
		etcd: r, changer: memberChanger{task: newTask()}, reports: reporter{log: zerolog.New(said)}}
	a.fleet = idleFleet(t)
	a.fleet.agree = openTestAgreement(t, a.board.dir)
	for range 3 {
		a.act(t.Context(), bootstrap.Action{Do: bootstrap.Stop, Row: bootstrap.Moved, Why: "it moved"})
	}
	if n := strings.Count(said.String(), "stopping etcd"); n != 1 || !r.Stopping() {
		t.Errorf("told %d times, ending %v", n, r.Stopping())
	}
}
