package agent

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"google.golang.org/protobuf/proto"

	"muster/agent/control"
	"muster/agent/internal/peer"
	"muster/agent/snapshots"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/founding"
	"muster/discovery"
	"muster/internal/wholefile"
)

// TestFoundingIsFinishedByTheNextStart ends an agent before each write of a founding, by letting that write fail. The
// next one must found the cluster of the plan that was chosen, if one was, and give nothing up.
func TestFoundingIsFinishedByTheNextStart(t *testing.T) {
	at := loopback(t, 1)[0]
	profile := loopbackProfile(t, 1, 1, at)
	for name, write := range map[string]struct {
		file  string
		after bootstrap.Verb // the file can be written until this was done; "": not at all
	}{
		"its fleet":           {"board.json", ""},
		"its promise":         {"founding.json", ""},
		"its intent":          {"board.json", bootstrap.Propose},
		"whose data it is":    {"etcd/owner.json", bootstrap.Propose},
		"that etcd has a log": {"board.json", bootstrap.Start},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			first := openManual(t, dir, "one", at, profile)
			first.ensureFleet(first.ctx)
			eventually(t, "it comes that far", func() bool {
				return write.after == "" || first.step().Do == write.after
			})
			undo := block(t, first.board.dir, write.file)
			eventually(t, "the write fails", func() bool {
				first.step()
				return strings.Contains(first.said.String(), filepath.Base(write.file))
			})
			plan := first.fleet.agree.machine.Chosen()
			first.end()
			undo()
			second := openManual(t, dir, "one", at, "")
			eventually(t, "the cluster works", func() bool {
				second.step()
				return second.etcd.Ready() && second.board.record.Born && second.board.record.Intent.Do == ""
			})
			if plan != nil && second.board.disk.Cluster != clusterOf(plan) {
				t.Errorf("cluster %s, planned was %s", second.board.disk.Cluster, clusterOf(plan))
			}
			if names := archiveNames(t, second.board.dir); len(names) > 0 {
				t.Errorf("renamed: %q", names)
			}
		})
	}
}

// etcd creates its log before it writes the founders into it. A member that starts from such a log knows no voter.
func TestFoundingIsRepeatedAfterAnEmptyLog(t *testing.T) {
	at, dir := loopback(t, 1)[0], t.TempDir()
	first := openManual(t, dir, "one", at, loopbackProfile(t, 1, 1, at))
	first.ensureFleet(first.ctx)
	eventually(t, "etcd starts", func() bool { return first.step().Do == bootstrap.Start })
	undo := block(t, first.board.dir, "board.json")
	eventually(t, "etcd has a log", func() bool {
		first.step()
		return first.board.disk.Member != ""
	})
	plan, data := first.fleet.agree.machine.Chosen(), filepath.Join(first.board.dir.Path("etcd"), "member")
	member, errID := strconv.ParseUint(first.board.disk.Member, 16, 64)
	first.end()
	undo()
	ids, errIDs := proto.Marshal(&etcdserverpb.Metadata{NodeID: &member, ClusterID: new(plan.ClusterID())})
	errRemove := os.RemoveAll(data)
	log, err := wal.Create(nil, filepath.Join(data, "wal"), ids)
	if err := errors.Join(errID, errIDs, errRemove, err); err != nil {
		t.Fatal(err)
	}
	log.Close()

	second := openManual(t, dir, "one", at, "")
	eventually(t, "the planned cluster works", func() bool {
		second.step()
		return second.etcd.Ready() && second.board.disk.Cluster == clusterOf(plan)
	})
}

// step runs one iteration after handling the child's reports.
func (p *manualAgent) step() bootstrap.Action {
	for len(p.etcd.Reports) > 0 {
		p.handleEtcdReport(<-p.etcd.Reports)
	}
	return p.pass()
}

func TestAgentLaunchesTheChildBeforeThereIsAPlan(t *testing.T) {
	at := loopback(t, 1)[0]
	p := openManual(t, t.TempDir(), "one", at, loopbackProfile(t, 1, 1, at))
	if act := p.pass(); act.Row != bootstrap.FoundAgreeing {
		t.Fatalf("in row %s", act.Row)
	}
	child := childOf(t)
	eventually(t, "etcd is started", func() bool { return p.pass().Do == bootstrap.Start })
	awaitEtcd(t, p.etcd, "ready", func() bool { return p.etcd.Ready() })
	if childOf(t) != child {
		t.Error("etcd runs in another process")
	}
}

func TestSnapshotBeforeAnUpgradeIsRetriedUntilOneIsKept(t *testing.T) {
	at := loopback(t, 1)[0]
	p := openManual(t, t.TempDir(), "one", at, loopbackProfile(t, 1, 1, at))
	p.pass()
	k, old := p.fleet.backups, control.Snapshot{Cluster: "c1", Etcd: "3.5.0", From: "one"}
	k.BeforeUpgrade(old)(t.Context()) // fails: there is no database yet

	eventually(t, "etcd is started", func() bool { return p.pass().Do == bootstrap.Start })
	awaitEtcd(t, p.etcd, "ready", func() bool { return p.etcd.Ready() })
	p.etcd.Stop(false)
	awaitEtcd(t, p.etcd, "ended", func() bool { return p.etcd.Facts(time.Now()).Proc == bootstrap.ProcStopped })
	retry := k.BeforeUpgrade(old)
	if retry == nil {
		t.Fatal("a snapshot that failed is not retried")
	}
	retry(t.Context())
	if kept, err := snapshots.NewStore(p.board.dir.Path("snapshots")).List(); err != nil || len(kept) != 1 {
		t.Fatalf("kept %v, %v", kept, err)
	}
	if k.BeforeUpgrade(old) != nil {
		t.Error("the next start keeps another one")
	}
}

// deliver gives a message to an agent that has nothing but an agreement.
func deliver(g *agreement, in discovery.Message) {
	a := &Agent{fleet: &fleet{agree: g}}
	a.route()
	a.handleMessage(in)
}

func unbound() error { return nil }

// openTestAgreement opens an agreement whose peers confirm every plan.
func openTestAgreement(t *testing.T, dir *statedir.Dir) *agreement {
	t.Helper()
	g, err := openAgreement(dir, &peer.Router{}, founding.Terms{Cluster: "lab", Generation: 1, Boards: 1, Voters: 1},
		founding.Founder{Board: "a", Life: "a1", Name: "a", PeerURL: "https://10.0.0.1:2380"}, unbound, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	g.shown = func(string) bool { return true }
	return g
}

func TestAnOldBoardGetsNoPromise(t *testing.T) {
	for _, old := range []bool{false, true} {
		g := openTestAgreement(t, newDir(t))
		g.tooOld = func(board string) bool { return old && board == "b" }
		ballot := founding.Ballot{Counter: 1, Board: "b", Life: "b1"}
		g.receive("b", founding.Message{Type: founding.TypePrepare, From: "b", To: "a", Terms: g.machine.Terms(),
			Ballot: ballot})
		if promised := g.machine.Record().Promised == ballot; promised == old {
			t.Errorf("too old: %t, promised: %t", old, promised)
		}
	}
}

func TestPromiseThatCannotBeWrittenIsNotGiven(t *testing.T) {
	s := newDir(t)
	g := openTestAgreement(t, s)
	g.setRefusal("")
	// Something that is not a file stands where the temporary file belongs.
	block := s.Path("founding.json.tmp")
	if err := os.MkdirAll(filepath.Join(block, "in the way"), 0o700); err != nil {
		t.Fatal(err)
	}
	r := g.machine.Propose([]string{"a"})
	if r.Record == nil {
		t.Fatal("a proposal without a record proves nothing")
	}
	g.processReady(r)
	if got := g.machine.Record(); got.Promised != (founding.Ballot{}) || got.Chosen != nil {
		t.Errorf("the machine is ahead of its disk: %+v", got)
	}
	if g.failure == "" {
		t.Error("nobody can tell that the write failed")
	}

	if err := os.RemoveAll(block); err != nil {
		t.Fatal(err)
	}
	// A fleet of one needs nobody else: the messages to itself go through the
	// same writes.
	g.processReady(g.machine.Propose([]string{"a"}))
	if g.machine.Chosen() == nil {
		t.Fatal("with the disk back nothing was chosen")
	}
	again := openTestAgreement(t, s)
	if p := again.machine.Chosen(); p == nil || !p.Equal(*g.machine.Chosen()) {
		t.Errorf("after a restart the plan is %+v", p)
	}
}

func TestRefusalOutlivesAFailedWrite(t *testing.T) {
	g := openTestAgreement(t, newDir(t))
	g.setRefusal("its data directory is not empty")
	if err := g.rebuild(); err != nil {
		t.Fatal(err)
	}
	if got := g.machine.Status().Refusing; got != "its data directory is not empty" {
		t.Errorf("refuses %q", got)
	}
}

func TestDamagedFoundingRecordIsNotOverwritten(t *testing.T) {
	for name, content := range map[string]string{"half": `{"generation": 1, "rec`,
		"impossible": `{"generation":1,"record":{"accepted":{"ballot":{"counter":9,"board":"b","life":"b1"},` +
			`"plan":{}}}}`} {
		t.Run(name, func(t *testing.T) {
			s := newDir(t)
			if err := os.WriteFile(s.Path("founding.json"), []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
			terms := founding.Terms{Cluster: "lab", Generation: 1, Boards: 1, Voters: 1}
			if _, err := openAgreement(s, &peer.Router{}, terms, founding.Founder{Board: "a", Life: "a1"}, unbound,
				zerolog.Nop()); err == nil {
				t.Error("a record that cannot be read is taken for none: promises in it would be forgotten")
			}
			if b, err := os.ReadFile(s.Path("founding.json")); err != nil || string(b) != content {
				t.Errorf("the record was touched: %q, %v", b, err)
			}
		})
	}
}

func TestRecordOnDiskKeepsItsGeneration(t *testing.T) {
	s := newDir(t)
	b, err := json.Marshal(statedir.Founding{Generation: 3})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(s.Path("founding.json"), b, 0o600); err != nil {
		t.Fatal(err)
	}
	if got := openTestAgreement(t, s).machine.Terms().Generation; got != 3 {
		t.Errorf("generation %d, want 3", got)
	}
}

func TestNoPromiseBeforeTheFleetIsWrittenDown(t *testing.T) {
	g := openTestAgreement(t, newDir(t))
	g.bind = func() error { return errors.New("disk full") }
	g.processReady(g.machine.Propose([]string{"a"}))
	if g.machine.Chosen() != nil || g.machine.Record().Promised != (founding.Ballot{}) {
		t.Errorf("promised without it: %+v", g.machine.Record())
	}
	if _, err := os.Stat(g.dir.Path("founding.json")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a promise is on disk: %v", err)
	}
}

// TestToldPlanWaitsForALivingBoard: the agent asks its fleet, and takes the plan as soon as somebody shows it.
func TestToldPlanWaitsForALivingBoard(t *testing.T) {
	told := planOf("told", founderAt("two", "b1", "10.0.0.2"), founderAt("three", "c1", "10.0.0.3"),
		founderAt("four", "d1", "10.0.0.4"))
	text, err := json.Marshal(told)
	if err != nil {
		t.Fatal(err)
	}
	g := openTestAgreement(t, newDir(t))
	living := false
	g.shown = func(digest string) bool { return living && digest == told.Digest() }
	deliver(g, discovery.Message{From: "b", Payload: text, Shared: true})
	if g.acceptConfirmedPlans(); g.machine.Chosen() != nil {
		t.Fatal("a plan that nobody shows is taken")
	}
	living = true
	if g.acceptConfirmedPlans(); g.machine.Chosen() == nil {
		t.Error("a living board shows it, and it is not taken")
	}
}

// TestOtherPlanKeepsWhomItWroteOff: a board whose founding.json lacks that list passes the plan on, before or after its
// author.
func TestOtherPlanKeepsWhomItWroteOff(t *testing.T) {
	own := founding.Plan{Cluster: "lab", Generation: 1, Token: "t",
		Founders: []founding.Founder{{Board: "a", Life: "a1", Name: "a", PeerURL: "https://10.0.0.1:2380"}}}
	passedOn := own
	passedOn.Generation, passedOn.Token, passedOn.Former = 2, "next", []string{bootstrap.FormatID(own.ClusterID())}
	whole := passedOn
	whole.WrittenOff = []string{"a"}
	for _, plans := range [][2]founding.Plan{{whole, passedOn}, {passedOn, whole}} {
		g := openTestAgreement(t, newDir(t))
		if err := g.takePlan(own); err != nil {
			t.Fatal(err)
		}
		for _, p := range plans {
			g.processReady(g.machine.Step(g.chosen(&p, "b", "a")))
		}
		if g.otherPlan == nil || len(g.otherPlan.WrittenOff) == 0 {
			t.Errorf("with %+v first: rival %+v", plans[0], g.otherPlan)
		}
	}
}

// TestAPlanOfTheSameClusterIsNoConflict: a member that was ejected and adopted again brings a plan that names only the
// cluster. As a conflicting plan it would hide every answer of the quorum from the decision, on all boards.
func TestAPlanOfTheSameClusterIsNoConflict(t *testing.T) {
	founded := founding.Plan{Cluster: "lab", Generation: 1, Token: "t",
		Founders: []founding.Founder{{Board: "a", Life: "a1", Name: "a", PeerURL: "https://10.0.0.1:2380"}}}
	adopted := founding.Adoption("lab", founded.ClusterID())
	for _, plans := range [][2]founding.Plan{{founded, adopted}, {adopted, founded}} {
		g := openTestAgreement(t, newDir(t))
		if err := g.takePlan(plans[0]); err != nil {
			t.Fatal(err)
		}
		g.processReady(g.machine.Step(g.chosen(&plans[1], "b", "a")))
		if g.otherPlan != nil || !g.machine.Chosen().Equal(founded) {
			t.Errorf("with %+v first: plan %+v, rival %+v", plans[0], g.machine.Chosen(), g.otherPlan)
		}
	}
}

// A founder that is named in the life that it gave up would never start.
func TestNextLifeIsTheOneThatFounds(t *testing.T) {
	at := loopback(t, 1)[0]
	p := openManual(t, t.TempDir(), "one", at, loopbackProfile(t, 1, 1, at))
	put(t, p.board.dir.Path("etcd", "stray"), "data of nobody knows whom")
	p.board.inspect()
	p.pass()
	before := p.board.record.Life
	p.requests.Request, p.requests.At = bootstrap.RequestYield, time.Now()
	if act := p.pass(); act.Do != bootstrap.ArchiveData || p.board.record.Life == before {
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

// After the board switches clusters, peers receive the new cluster's plan and not the abandoned one.
func TestPlanThatWasGivenUpIsNotHandedOn(t *testing.T) {
	at := loopback(t, 2)
	profile, dir, l := loopbackProfile(t, 3, 3, at[0]), t.TempDir(), losses()["yields"]
	dirWithData(t, dir, profile, l)
	p := openManual(t, dir, l.identity, at[0], profile)
	p.pass()
	p.act(p.ctx, l.act)
	p.settle(t)

	conf := loadProfile(t, profile)
	text, err := bootstrap.EncodeMetadata(bootstrap.Peer{ID: boardID("new"), Life: "n1", Name: "new", Boards: 3, Voters: 3,
		Answers: true}, discovery.MaxMetadata)
	if err != nil {
		t.Fatal(err)
	}
	metadata, err := discovery.ReadMetadata(text)
	if err != nil {
		t.Fatal(err)
	}
	g, err := discovery.Start(t.Context(), discovery.Config{Cluster: conf.Cluster,
		Secrets: discovery.Secrets{Used: discovery.Secret{Key: conf.GossipKey()}},
		Address: at[1], Port: conf.Discovery.GossipPort,
		Metadata: metadata,
		Seeds:    []discovery.Seed{{Host: at[0].String(), Port: conf.Discovery.GossipPort}}, KnownFile: t.TempDir() +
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
			if err := json.Unmarshal(m.Payload, &plan); err != nil || !plan.Equal(*l.otherPlan) {
				t.Errorf("it hands on plan %s (%v), and holds %s", plan.Token, err, l.otherPlan.Token)
			}
			return
		case <-late:
			t.Fatal("never met")
		}
	}
}
