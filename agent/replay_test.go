package agent

import (
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/internal/monitor"
	"muster/agent/internal/supervisor"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// TestMemberListComesFromChild: what the child says of its list stands, whatever a quorum
// listed before.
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

// TestStrandedStopIsWrittenDown: the log is not trusted by the next start, before
// the present one ends.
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

// TestListIsAskedForAtOnce: the watch rests, so whatever makes a list old has to
// wake it.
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

// TestLogEndComesFromTheChild: while a child runs, what it told last stands. Until it tells
// anything nothing is known: the log may end with entries that were not committed.
func TestLogEndComesFromTheChild(t *testing.T) {
	told := bootstrap.Mark{Term: 3, Index: 91}
	a := &Agent{board: board{dir: newDir(t), record: statedir.Record{ID: "a", Record: bootstrap.Record{Life: "a1"}}},
		etcd: supervisor.New(nil,
			zerolog.Nop())}
	a.board.disk.Log = bootstrap.Mark{Term: 2, Index: 90}
	a.handleEtcdReport(supervisor.Report{Event: etcd.Event{Kind: etcd.EventStarted, MemberID: "m1", ClusterID: "c"}})
	if a.board.disk.Log != (bootstrap.Mark{}) {
		t.Errorf("after the start: %v, want nothing known", a.board.disk.Log)
	}
	a.handleEtcdReport(supervisor.Report{Event: etcd.Event{Kind: etcd.EventMark, Mark: told}})
	if a.board.disk.Log != told {
		t.Errorf("after it was told: %v, want %v", a.board.disk.Log, told)
	}
}
