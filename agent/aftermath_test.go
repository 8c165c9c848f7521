package agent

import (
	"encoding/json"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/control"
	"muster/agent/hardware"
	"muster/agent/internal/monitor"
	"muster/agent/internal/supervisor"
	"muster/agent/statedir"
	"muster/agent/wholefile"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/bootstrap/founding"
	"muster/discovery"
)

// A founder that is named in the life that it gave up would never start.
func TestNextLifeIsTheOneThatFounds(t *testing.T) {
	at := loopback(t, 1)[0]
	p := park(t, t.TempDir(), "one", at, loopbackProfile(t, 1, 1, at))
	put(t, p.board.dir.Path("etcd", "stray"), "data of nobody knows whom")
	p.board.inspect()
	p.pass()
	before := p.board.record.Life
	p.orders.Order, p.orders.At = bootstrap.OrderYield, time.Now()
	if act := p.pass(); act.Do != bootstrap.SetAside || p.board.record.Life == before {
		t.Fatalf("%s, life %s: %s", act.Do, p.board.record.Life, p.reports.failure)
	}
	var plan *founding.Plan
	eventually(t, "a plan is chosen", func() bool {
		p.pass()
		plan = p.fleet.agree.machine.Chosen()
		return plan != nil
	})
	if me, ok := plan.Founder(p.board.record.ID); !ok || me.Life != p.board.record.Life {
		t.Errorf("the plan names life %s, the board's is %s; it was %s before", me.Life, p.board.record.Life, before)
	}
}

// Who meets this board after it went over to the other cluster hears of that
// one's plan, and not of the one that was given up.
func TestPlanThatWasGivenUpIsNotHandedOn(t *testing.T) {
	at := loopback(t, 2)
	profile, dir, l := loopbackProfile(t, 3, 3, at[0]), t.TempDir(), losses()["yields"]
	holder(t, dir, profile, l)
	p := park(t, dir, l.identity, at[0], profile)
	p.pass()
	p.act(p.ctx, l.act)
	p.rest(t)

	conf := loadProfile(t, profile)
	text, err := bootstrap.EncodeBadge(bootstrap.Peer{ID: boardID("new"), Life: "n1", Name: "new", Boards: 3, Voters: 3,
		Answers: true}, discovery.MaxBadge)
	if err != nil {
		t.Fatal(err)
	}
	badge, err := discovery.ReadBadge(text)
	if err != nil {
		t.Fatal(err)
	}
	g, err := discovery.Start(t.Context(), discovery.Config{Cluster: conf.Cluster,
		Secrets: discovery.Secrets{Used: discovery.Secret{Key: conf.GossipKey()}},
		Address: at[1], Port: conf.Discovery.GossipPort,
		Badge: badge,
		Seeds: []discovery.Seed{{Host: at[0].String(), Port: conf.Discovery.GossipPort}}, KnownFile: t.TempDir() +
			"/peers.json", Write: wholefile.Write, Expected: 3, Log: zerolog.Nop()})
	if err != nil {
		t.Fatal(err)
	}
	defer g.Close(t.Context())
	late := time.After(20 * time.Second)
	for {
		select {
		case m := <-g.Messages():
			if !m.Shared {
				continue
			}
			var plan founding.Plan
			if err := json.Unmarshal(m.Payload, &plan); err != nil || !plan.Equal(*l.rival) {
				t.Errorf("it hands on plan %s (%v), and holds %s", plan.Token, err, l.rival.Token)
			}
			return
		case <-late:
			t.Fatal("never met")
		}
	}
}

// The quorum that answered a moment ago may have been this very board.
func TestLastCopyIsNotClearedByAnOlderAnswer(t *testing.T) {
	for _, cluster := range []string{"the fleet's", "another"} {
		t.Run(cluster, func(t *testing.T) {
			at := loopback(t, 1)[0]
			p := park(t, t.TempDir(), "one", at, loopbackProfile(t, 1, 1, at))
			// A fleet of one agrees at once.
			p.pass()
			id := "c1"
			if cluster == "the fleet's" {
				id = clusterOf(p.fleet.agree.machine.Chosen())
			}
			p.fleet.profile.Heal.ArchiveKeep = 0
			put(t, p.board.dir.Path("etcd", "member", "wal", "0.wal"), "log")
			end := bootstrap.Mark{Term: 2, Index: 9}
			p.board.disk = bootstrap.Disk{State: bootstrap.DiskMember, Signature: bootstrap.MatchSame,
				Hardware: bootstrap.MatchSame, Cluster: id, Member: "m1", Log: end}
			list := etcd.MemberList{ClusterID: id, Members: []etcd.Member{{Member: bootstrap.Member{ID: "m2"}}}}
			p.fleet.monitor.Record(list, time.Now().Add(-time.Second))
			left := func() int {
				p.board.state = bootstrap.Fold(p.board.state, p.observe(time.Now()))
				p.board.state.Peers = []bootstrap.Peer{{ID: "b", Alive: true, Healthy: true, Cluster: id, Log: end}}
				p.pruner.prune(p.ctx, &p.board, p.fleet.profile.Heal.ArchiveKeep, bootstrap.Action{Do: bootstrap.Wait})
				if p.pruner.busy {
					p.pruner.done(<-p.pruner.results, p.board.log)
				}
				return len(archiveNames(t, p.board.dir))
			}
			p.board.state = bootstrap.Fold(p.board.state, p.observe(time.Now()))
			p.act(p.ctx, bootstrap.Action{Do: bootstrap.SetAside, Row: bootstrap.Removed,
				Why: "the quorum does not list it"})
			if left() != 1 {
				t.Fatalf("nobody has answered since, and the archive holds %q; %s", archiveNames(t, p.board.dir),
					p.reports.failure)
			}
			p.pruner.archivedAt = p.pruner.archivedAt.Add(-pruneAfter)
			want := map[string]int{"the fleet's": 0, "another": 1}[cluster]
			if got := left(); got != want {
				t.Errorf("others answer who have it, and the archive holds %q, want %d", archiveNames(t, p.board.dir),
					want)
			}
		})
	}
}

// Gossip began under the card's identity, because nothing told that it is a
// copy; then the network interface came.
func TestCopyThatIsRecognisedLateSpeaksForItself(t *testing.T) {
	at := loopback(t, 1)[0]
	profile, dir := loopbackProfile(t, 3, 3, at), t.TempDir()
	holder(t, dir, profile, losses()["copied"])
	p := park(t, dir, "another", at, profile)
	p.board.record.Fingerprints = []hardware.Fingerprint{{Kind: hardware.KindMAC, Value: "1"}}
	p.board.inspect()
	if act := p.pass(); p.board.disk.Hardware != bootstrap.MatchUnknown || act.Do != bootstrap.Wait {
		t.Fatalf("%v, %s", p.board.disk.Hardware, act.Do)
	}
	p.board.record.Fingerprints = hardware.Labelled("one").Fingerprints
	for range 3 {
		p.pass()
	}
	if p.board.disk.Hardware != bootstrap.MatchOther || p.board.state.Row != bootstrap.Clone {
		t.Fatalf("%v, %s", p.board.disk.Hardware, p.board.state.Row)
	}
	if n := strings.Count(p.said.String(), "badge not spread"); n > 0 {
		t.Errorf("%d badges were refused: it still gossips in the other board's name", n)
	}
}

// A child takes seconds to end, and the loop turns on.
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
	if n := strings.Count(said.String(), "etcd is stopped"); n != 1 || !r.Stopping() {
		t.Errorf("told %d times, ending %v", n, r.Stopping())
	}
}

// A step aside is not the place where this board is.
func TestSteppingAsideDoesNotConfirmAnAddress(t *testing.T) {
	const away = "https://10.0.0.9:1"
	f := &fleet{profile: loadProfile(t, loopbackProfile(t, 3, 3, loopback(t, 1)[0])),
		address: address{ip: netip.MustParseAddr("10.0.0.9")}, monitor: monitor.NewCluster("")}
	a := &Agent{board: board{dir: newDir(t), log: zerolog.Nop(), disk: bootstrap.Disk{Member: "m1"},
		record: statedir.Record{ID: "a", Record: bootstrap.Record{Life: "a1",
			Past: bootstrap.Past{Readdressed: true}}}}, fleet: f,
		changer: memberChanger{task: newTask()}}
	list := etcd.MemberList{ClusterID: "c", Members: []etcd.Member{listed("m1", away)}}
	a.handleChangeResult(outcome{action: bootstrap.Action{Do: bootstrap.Update, Target: "m1", PeerURL: away}, list: &list,
		at: time.Now()})
	if !a.board.record.Readdressed {
		t.Error("the quorum lists it at port 1, and its address counts as confirmed")
	}
}

// What was read before a member was added says nothing about who started it.
func TestOldListForgetsNobody(t *testing.T) {
	a := &Agent{board: board{dir: newDir(t), log: zerolog.Nop(), disk: bootstrap.Disk{Cluster: "c", Member: "m1"}},
		etcd: supervisor.New(nil, zerolog.Nop())}
	now := time.Now()
	old := bootstrap.Cluster{AsOf: now.Add(-time.Hour), ID: "c", Members: []bootstrap.Member{{ID: "m1"}}}
	b := bootstrap.Peer{ID: "b", Life: "b1", Alive: true, Data: true, Cluster: "c", Member: "m2",
		Role: "voter"}
	o := bootstrap.Observation{Now: now, Cluster: old, Peers: []bootstrap.Peer{b}}
	a.witness.learn(&o, &a.board)
	b.Alive = false
	o = bootstrap.Observation{Now: now, Cluster: old, Peers: []bootstrap.Peer{b}}
	a.witness.learn(&o, &a.board)
	if want := []bootstrap.Bearer{{Member: "m2", Board: "b", Life: "b1"}}; !slices.Equal(o.Bearers, want) {
		t.Errorf("owners %v, want %v", o.Bearers, want)
	}
}

// A cluster that stopped taking writes for another one, which then went away,
// has a way out.
func TestLoneFencedClusterCanBeYielded(t *testing.T) {
	at := loopback(t, 1)
	r := power(t, t.TempDir(), "one", at[0], loopbackProfile(t, 1, 1, at[0]))
	before := r.status(t, "a cluster of one", func(s control.Status) bool {
		return *s.Cluster.Quorum && s.Board.Role == "voter"
	})
	if err := r.etcd(t).Fence(t.Context()); err != nil {
		t.Fatal(err)
	}
	s := r.status(t, "told that it takes no writes", inState("two-clusters"))
	if !strings.Contains(s.Board.Why, "writes are blocked") || !strings.Contains(s.Board.Hint, "agent yield") {
		t.Errorf("%q, hint %q", s.Board.Why, s.Board.Hint)
	}
	if err := r.client.Yield(t.Context()); err != nil {
		t.Fatalf("its hint is %q, and the answer is %v", s.Board.Hint, err)
	}
	r.status(t, "an empty board", func(s control.Status) bool { return s.Board.Life != before.Board.Life })
}
