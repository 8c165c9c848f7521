package agent

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/control"
	"muster/agent/hardware"
	"muster/agent/internal/api"
	"muster/agent/internal/peer"
	"muster/agent/placing"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/wholefile"
)

// refused checks that a request was refused, and why.
func refused(t *testing.T, what string, err error, why string) {
	t.Helper()
	if !errors.Is(err, control.ErrRefused) || !strings.Contains(err.Error(), why) {
		t.Errorf("%s: got %v, want ErrRefused because of %q", what, err, why)
	}
}

func TestRequestsThatWouldCostTheClusterAreRefused(t *testing.T) {
	at := loopback(t, 1)
	r := startAgent(t, t.TempDir(), "one", at[0], loopbackProfile(t, 1, 1, at[0]))
	voter := func(s control.Status) bool { return *s.Cluster.Quorum && s.Board.Role == "voter" }
	before := r.status(t, "a cluster of one", voter)
	refused(t, "leave", r.client.Command(t.Context(), control.Leave), "the only voter")
	refused(t, "yield", r.client.Command(t.Context(), control.Yield), "agent leave")

	after := r.status(t, "a cluster of one", voter)
	if after.Board.Life != before.Board.Life || *after.Cluster.ID != *before.Cluster.ID ||
		strings.Contains(r.log.String(), "accepted an operator's command") {
		t.Errorf("refused, and yet life %s is %s", before.Board.Life, after.Board.Life)
	}
}

func TestEmptyBoardLeavesUntilItIsRestarted(t *testing.T) {
	at, dir := loopback(t, 1), t.TempDir()
	r := startAgent(t, dir, "one", at[0], "")
	r.status(t, "idle", inState("idle/no-profile"))
	refused(t, "leave", r.client.Command(t.Context(), control.Leave), "no profile")
	refused(t, "yield", r.client.Command(t.Context(), control.Yield), "no profile")
	profile := loopbackProfile(t, 3, 3, at[0])
	if _, err := placing.FromFile(r.config.ConfigDir, r.config.StateDir, profile); err != nil {
		t.Fatal(err)
	}
	before := r.status(t, "waiting", inState("found/waiting"))
	refused(t, "yield", r.client.Command(t.Context(), control.Yield), "no data")

	if err := r.client.Command(t.Context(), control.Leave); err != nil {
		t.Fatal(err)
	}
	left := r.status(t, "gone", func(s control.Status) bool {
		return s.Board.State == "leave" && s.Board.Life != before.Board.Life
	})
	if err := r.client.Command(t.Context(), control.Leave); err != nil {
		t.Errorf("once more: %v", err)
	}
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	s := dirOf(t, r.config.StateDir)
	if b := onDisk(t, s); b.Intent.Do != bootstrap.IntentLeft || b.Life != left.Board.Life ||
		wholefile.Exists(s.Path("archive")) {
		t.Errorf("%+v", b)
	}
	if err := r.client.Command(t.Context(), control.Leave); !errors.Is(err, control.ErrNoAgent) {
		t.Errorf("with no agent: %v", err)
	}
	again := startAgent(t, dir, "one", at[0], "")
	again.status(t, "still out: a start says nothing", inState("leave"))
	if err := again.client.Command(t.Context(), control.Join); err != nil {
		t.Fatal(err)
	}
	again.status(t, "back among the waiting", inState("found/waiting"))
}

// "agent join --foreground" keeps its arguments when it restarts into the installed version.
func TestOnlyItsOwnerBringsALeftBoardBack(t *testing.T) {
	at := loopback(t, 1)
	profile := loopbackProfile(t, 3, 3, at[0])
	for name, again := range map[string]bool{"joined by its owner": false, "restarted": true} {
		dir := t.TempDir()
		s := dirOf(t, dir)
		if err := write(s, "board.json", statedir.Record{ID: boardID("one"),
			Fingerprints: hardware.Labelled("one").Fingerprints,
			Life:         "a1",
			Intent:       bootstrap.Intent{Do: bootstrap.IntentLeft}}); err != nil {
			t.Fatal(err)
		}
		if _, err := newAgent(Config{StateDir: dir, Identity: "one", Profile: profile, Restarted: again,
			Log: zerolog.Nop()}, s); err != nil {
			t.Fatal(err)
		}
		if out := onDisk(t, s).Intent.Do == bootstrap.IntentLeft; out != again {
			t.Errorf("%s: it stays out: %v", name, out)
		}
	}
}

func TestRequestIsJudgedByTheLoop(t *testing.T) {
	a := &Agent{server: api.NewServer(&peer.Router{}), board: board{log: zerolog.Nop()}, fleet: idleFleet(t)}
	a.board.state.Disk.State = bootstrap.DiskEmpty
	taken := make(chan struct{})
	go func() { a.handleRequest(<-a.server.Requests); close(taken) }()
	if err := a.server.Request(t.Context(), bootstrap.RequestYield); !errors.Is(err, control.ErrRefused) ||
		a.requests.Request != "" {
		t.Errorf("%v, request %q", err, a.requests.Request)
	}
	<-taken
	// A board with data and no running member has something to give up.
	a.board.state.Disk = bootstrap.Disk{State: bootstrap.DiskMember, Born: true}
	taken = make(chan struct{})
	go func() { a.handleRequest(<-a.server.Requests); close(taken) }()
	err := a.server.Request(t.Context(), bootstrap.RequestYield)
	<-taken
	if err != nil || a.requests.Request != bootstrap.RequestYield || time.Since(a.requests.At) > time.Minute {
		t.Errorf("%v, request %q of %v", err, a.requests.Request, a.requests.At)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := a.server.Request(ctx, bootstrap.RequestYield); !errors.Is(err, context.Canceled) {
		t.Errorf("while the loop is gone: %v", err)
	}
}

// A recovery that became an intent is not carried out a second time. A leave still needs its request.
func TestPledgeTakesTheRequest(t *testing.T) {
	for intent, left := range map[string]bootstrap.Request{bootstrap.IntentRecover: "",
		bootstrap.IntentLeave: bootstrap.RequestLeave, bootstrap.IntentYield: bootstrap.RequestLeave} {
		a := &Agent{board: board{dir: newDir(t), record: statedir.Record{ID: "a",
			Record: bootstrap.Record{Life: "a1"}}},
			requests: requests{AcceptedRequest: bootstrap.AcceptedRequest{Request: bootstrap.RequestLeave}}}
		act := bootstrap.Action{Do: bootstrap.Pledge, Intent: bootstrap.Intent{Do: intent}}
		undo := block(t, a.board.dir, "board.json")
		if err := a.recordIntent(t.Context(), act); err == nil || a.requests.Request != bootstrap.RequestLeave ||
			a.board.record.Intent.Do != "" {
			t.Errorf("%s: not on disk: %v, request %q, %+v", intent, err, a.requests.Request, a.board.record.Intent)
		}
		undo()
		if err := a.recordIntent(t.Context(), act); err != nil || a.requests.Request != left || onDisk(t,
			a.board.dir).Intent.Do != intent {
			t.Errorf("%s: %v, request %q, on disk %+v", intent, err, a.requests.Request, onDisk(t, a.board.dir).Intent)
		}
	}
}

func TestBacklogRefusesClaimAndExpel(t *testing.T) {
	at := loopback(t, 1)[0]
	p := openManual(t, t.TempDir(), "one", at, loopbackProfile(t, 3, 3, at))
	p.pass()
	p.board.state.Here, p.board.state.Backlog = p.board.state.Now.Add(-10*time.Second), true
	for _, what := range []bootstrap.Request{bootstrap.RequestClaim, bootstrap.RequestExpel} {
		answer := make(chan problem.Problem, 1)
		p.handleRequest(api.Request{Kind: what, Answer: answer})
		if why := (<-answer).Text(); why == "" || why != bootstrap.BacklogProblem(p.board.state).Text() {
			t.Errorf("%s: %q", what, why)
		}
	}
}

// A cluster that stopped taking writes for another one, which then went away,
// has a way out.
func TestLoneFencedClusterCanBeYielded(t *testing.T) {
	at := loopback(t, 1)
	r := startAgent(t, t.TempDir(), "one", at[0], loopbackProfile(t, 1, 1, at[0]))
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
	if err := r.client.Command(t.Context(), control.Yield); err != nil {
		t.Fatalf("its hint is %q, and the answer is %v", s.Board.Hint, err)
	}
	r.status(t, "an empty board", func(s control.Status) bool { return s.Board.Life != before.Board.Life })
}
