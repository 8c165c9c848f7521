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
	a := &Agent{self: self{dir: newDir(t), log: zerolog.Nop(), board: statedir.Record{ID: "a",
		Record: bootstrap.Record{Life: "a1"}}}, runner: r}
	hear := func(e etcd.Event, own, other string) {
		t.Helper()
		a.childNews(supervisor.ChildReport{Event: e})
		o := bootstrap.Observation{Now: time.Now(), Disk: a.self.disk,
			Cluster: bootstrap.Cluster{AsOf: time.Now(), ID: "c",
				Members: members(list("https://10.0.9.1:2380", "https://10.0.9.2:2380"))}}
		a.witness.learn(&o, &a.self)
		want := members(list(own, other))
		if d := o.Disk; d.Member != "m1" || d.Cluster != "c" || d.PeerURL != own ||
			!bootstrap.SameSeats(d.Members, want) ||
			!bootstrap.SameSeats(a.self.disk.Members, want) {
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
		a := &Agent{self: self{dir: newDir(t), log: zerolog.Nop(), board: statedir.Record{ID: "a",
			Record: bootstrap.Record{Life: "a1"}}},
			runner: r}
		if err := a.self.bind(a.self.board, nil); err != nil {
			t.Fatal(err)
		}
		act := bootstrap.Action{Do: bootstrap.Stop, Row: why, Abrupt: true}
		undo := block(t, a.self.dir, "board.json")
		if err := a.stop(t.Context(), act); (err != nil) != want || r.Stopping() == want || a.self.board.Readdressed {
			t.Errorf("%s, and nothing can be written: %v, ending %v, in memory %v", why, err, r.Stopping(),
				a.self.board.Readdressed)
		}
		undo()
		if err := a.stop(t.Context(), act); err != nil || !r.Stopping() || a.self.board.Readdressed != want ||
			onDisk(t, a.self.dir).Readdressed != want {
			t.Errorf("%s: %v, ending %v, in memory %v, on disk %+v", why, err, r.Stopping(), a.self.board.Readdressed,
				onDisk(t, a.self.dir))
		}
	}
}

// TestListIsAskedForAtOnce: the watch rests, so whatever makes a list old has to
// wake it.
func TestListIsAskedForAtOnce(t *testing.T) {
	a := &Agent{self: self{dir: newDir(t)}, fleet: &fleet{watch: monitor.NewWatch("")}, runner: &supervisor.Runner{}}
	a.childNews(supervisor.ChildReport{Event: etcd.Event{Kind: etcd.EventMembers}})
	select {
	case <-a.fleet.watch.Kick:
	default:
		t.Error("another list in this board's own database wakes nobody")
	}
	a.fleet = nil
	a.childNews(supervisor.ChildReport{Event: etcd.Event{Kind: etcd.EventMembers}})
}

// TestLogEndComesFromTheChild: while a child runs, what it told last stands. Until it tells
// anything nothing is known: the log may end with entries that were not committed.
func TestLogEndComesFromTheChild(t *testing.T) {
	told := bootstrap.Mark{Term: 3, Index: 91}
	a := &Agent{self: self{dir: newDir(t), board: statedir.Record{ID: "a", Record: bootstrap.Record{Life: "a1"}}},
		runner: supervisor.NewRunner(nil,
			zerolog.Nop())}
	a.self.disk.Log = bootstrap.Mark{Term: 2, Index: 90}
	a.childNews(supervisor.ChildReport{Event: etcd.Event{Kind: etcd.EventStarted, MemberID: "m1", ClusterID: "c"}})
	if a.self.disk.Log != (bootstrap.Mark{}) {
		t.Errorf("after the start: %v, want nothing known", a.self.disk.Log)
	}
	a.childNews(supervisor.ChildReport{Event: etcd.Event{Kind: etcd.EventMark, Mark: told}})
	if a.self.disk.Log != told {
		t.Errorf("after it was told: %v, want %v", a.self.disk.Log, told)
	}
}
