package agent

import (
	"context"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/hardware"
	"muster/agent/internal/backup"
	"muster/agent/internal/lostwrites"
	"muster/agent/internal/monitor"
	"muster/agent/internal/resumable"
	"muster/agent/internal/rotation"
	"muster/agent/internal/supervisor"
	"muster/agent/placing"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/bootstrap/founding"
	"muster/profiles"
)

// manualAgent is an agent whose loop the test advances step by step.
type manualAgent struct {
	*Agent
	ctx  context.Context
	said *lines
	end  func() // graceful shutdown; the state directory remains
}

// openManual opens an agent on the state directory below dir, as Run does.
func openManual(t *testing.T, dir, identity string, at netip.Addr, profile string) *manualAgent {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	p := &manualAgent{said: &lines{}}
	c := Config{StateDir: filepath.Join(dir, "state"), ConfigDir: filepath.Join(dir, "etc"),
		RunDir: filepath.Join(dir, "run"), Name: "board",
		Address: at, Identity: identity, Child: []string{exe, "etcd"}, Version: "test",
		Log: zerolog.New(p.said).Level(zerolog.DebugLevel)}
	if profile != "" {
		if _, err := placing.FromFile(c.ConfigDir, c.StateDir, profile); err != nil {
			t.Fatal(err)
		}
	}
	s, err := statedir.Open(c.StateDir)
	if err != nil {
		t.Fatal(err)
	}
	if p.Agent, err = newAgent(c, s); err != nil {
		s.Close()
		t.Fatal(err)
	}
	var cancel context.CancelFunc
	p.ctx, cancel = context.WithCancel(context.Background())
	ended := false
	p.end = func() {
		if ended {
			return
		}
		ended = true
		cancel()
		if err := p.shutdown(); err != nil {
			t.Errorf("ended with %v", err)
		}
		s.Close()
	}
	t.Cleanup(func() {
		p.end()
		if t.Failed() {
			t.Logf("log:\n%s", p.said)
		}
	})
	return p
}

// pass runs one iteration of the loop.
func (p *manualAgent) pass() bootstrap.Action {
	p.ensureFleet(p.ctx)
	p.board.state = bootstrap.Fold(p.board.state, p.observe(time.Now()))
	act := bootstrap.Decide(p.board.state)
	p.board.state = p.board.state.Note(act)
	p.act(p.ctx, act)
	return act
}

// settle runs iterations until archiving is finished.
func (p *manualAgent) settle(t *testing.T) bootstrap.Action {
	t.Helper()
	for range 5 {
		if act := p.pass(); act.Do != bootstrap.ArchiveData {
			return act
		}
	}
	t.Fatalf("never at rest: %s", p.reports.failure)
	return bootstrap.Action{}
}

func boardID(identity string) string { return hardware.Labelled(identity).BoardID() }

// planOf names the boards with those identities in the lives that are given.
func planOf(token string, founders ...founding.Founder) *founding.Plan {
	slices.SortFunc(founders, func(a, b founding.Founder) int { return strings.Compare(a.PeerURL, b.PeerURL) })
	return &founding.Plan{Cluster: "lab", Generation: 1, Token: token, Founders: founders}
}

func founderAt(identity, life, host string) founding.Founder {
	return founding.Founder{Board: boardID(identity), Life: life, Name: identity, PeerURL: "https://" + host + ":2380"}
}

func clusterOf(p *founding.Plan) string { return bootstrap.FormatID(p.ClusterID()) }

func loadProfile(t *testing.T, path string) *profiles.Profile {
	t.Helper()
	p, err := profiles.Load(path)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// startingEtcd returns a supervisor whose child stays in its start until it is stopped.
func startingEtcd(t *testing.T, c etcd.Config) *supervisor.Etcd {
	r := supervisor.New(nil, zerolog.Nop())
	r.Start(t.Context(), c, func(ctx context.Context) error { <-ctx.Done(); return nil })
	return r
}

// awaitEtcd passes the child's reports to the supervisor until the condition holds.
func awaitEtcd(t *testing.T, child *supervisor.Etcd, what string, ok func() bool) {
	t.Helper()
	for late := time.After(time.Minute); !ok(); {
		select {
		case n := <-child.Reports:
			child.Handle(time.Now(), n)
		case <-late:
			t.Fatalf("never %s; %+v", what, child.Facts(time.Now()))
		}
	}
}

// idleFleet returns a fleet whose parts exist and do not run.
func idleFleet(t *testing.T) *fleet {
	t.Helper()
	s := &board{dir: newDir(t), config: Config{ConfigDir: t.TempDir()}}
	f := &fleet{profile: loadProfile(t, loopbackProfile(t, 3, 3, loopback(t, 1)[0])), monitor: monitor.NewCluster(""),
		ledger: &lostwrites.Ledger{}, backups: backup.New(s.dir, s.offline(), s.log),
		restoreFile: backup.NewRestoreFile(s.dir, s.config.ConfigDir)}
	f.operations = resumable.New(f.ledger, s.dir.Path("orders"))
	f.auditor = lostwrites.NewAuditor(f.backups, f.ledger, s.dir, s.log)
	var err error
	if f.rotator, err = rotation.Open(s.dir, f.profile, f.router, rotationHost{f, s}, s.log); err != nil {
		t.Fatal(err)
	}
	return f
}
