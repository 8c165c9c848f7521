package agent

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/rs/zerolog"

	"muster/agent/statedir"
	"muster/bootstrap/founding"
	"muster/discovery"
)

// shareNowhere is a fleet without other boards.
type shareNowhere struct{}

func (shareNowhere) Send(string, []byte) error { return nil }
func (shareNowhere) SetShared([]byte)          {}

func unbound() error { return nil }

// openTestAgreement is a board whose fleet shows every plan that it is told.
func openTestAgreement(t *testing.T, s *statedir.Dir) *agreement {
	t.Helper()
	g, err := openAgreement(s, founding.Terms{Cluster: "lab", Generation: 1, Boards: 1, Voters: 1},
		founding.Founder{Board: "a", Life: "a1", Name: "a", PeerURL: "https://10.0.0.1:2380"}, unbound, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	g.shown = func(string) bool { return true }
	return g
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
	g.carryOut(shareNowhere{}, r)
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
	g.carryOut(shareNowhere{}, g.machine.Propose([]string{"a"}))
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
			if _, err := openAgreement(s, terms, founding.Founder{Board: "a", Life: "a1"}, unbound,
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
	g.carryOut(shareNowhere{}, g.machine.Propose([]string{"a"}))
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
	g.receive(shareNowhere{}, discovery.Message{From: "b", Payload: text, Shared: true})
	if g.listen(shareNowhere{}); g.machine.Chosen() != nil {
		t.Fatal("a plan that nobody shows is taken")
	}
	living = true
	if g.listen(shareNowhere{}); g.machine.Chosen() == nil {
		t.Error("a living board shows it, and it is not taken")
	}
}

// TestAPlanOfTheSameClusterIsNoRival: a member that was ejected and adopted again brings a plan that names only the
// cluster. As a rival it would hide every answer of the quorum from the decision, on all boards.
func TestAPlanOfTheSameClusterIsNoRival(t *testing.T) {
	founded := founding.Plan{Cluster: "lab", Generation: 1, Token: "t",
		Founders: []founding.Founder{{Board: "a", Life: "a1", Name: "a", PeerURL: "https://10.0.0.1:2380"}}}
	adopted := founding.Adoption("lab", founded.ClusterID())
	for _, plans := range [][2]founding.Plan{{founded, adopted}, {adopted, founded}} {
		g := openTestAgreement(t, newDir(t))
		if err := g.takePlan(plans[0]); err != nil {
			t.Fatal(err)
		}
		g.carryOut(shareNowhere{}, g.machine.Step(g.chosen(&plans[1], "b", "a")))
		if g.rival != nil || !g.machine.Chosen().Equal(founded) {
			t.Errorf("with %+v first: plan %+v, rival %+v", plans[0], g.machine.Chosen(), g.rival)
		}
	}
}
