package clitest

import (
	"bytes"
	"context"
	"io"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"muster/agent"
	"muster/agent/control"
	"muster/bootstrap/etcd"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/daemon"
	"muster/cmd/agent/internal/host"
	"muster/cmd/agent/internal/ports"
	"muster/cmd/agent/internal/program"
	"muster/cmd/agent/internal/rollouts/reboot"
	"muster/profiles"
	"muster/systemd"
)

// Harness runs command lines without a system behind them. Tests may replace any field before a run.
type Harness struct {
	*cli.App
	Out, Err *Buffer
	RunDir   string
	Groups   func() []program.Group

	Service    *host.Service
	Daemon     *daemon.Runner
	Power      reboot.Host
	Etcdctl    func(presets, args []string)
	Etcdutl    func(args []string) error
	ServeEtcd  func(context.Context, io.Reader, io.Writer, io.Writer, func(int)) int
	ClockUnset func() bool
	NameTaken  func(context.Context, *profiles.Profile) bool
}

// New returns a Harness without commands. An effect that would change the host fails the test, unless it is replaced.
func New(t *testing.T) *Harness {
	t.Helper()
	runDir := agenttest.ShortDir(t)
	out, errs := new(Buffer), new(Buffer)
	app := cli.New([]string{"MUSTER_RUN_DIR=" + runDir, "MUSTER_CONFIG_DIR=" + filepath.Join(runDir, "etc"),
		"MUSTER_STATE_DIR=" + filepath.Join(runDir, "state")},
		strings.NewReader(""), out, errs)
	a := &Harness{App: app, Out: out, Err: errs, RunDir: runDir, Daemon: daemon.NewRunner(app), Etcdutl: etcd.Utl}
	a.Version = "1.2.3"
	a.ClockUnset = func() bool { return false }
	a.NameTaken = func(context.Context, *profiles.Profile) bool { return false }
	a.UnderJournal = func() bool { return false }
	a.Now = func() time.Time { return agenttest.Now }
	a.Executable = func() (string, error) { return "/usr/bin/agent", nil }
	a.Daemon.RunAgent = func(context.Context, agent.Config) error { t.Error("the daemon was started"); return nil }
	a.ServeEtcd = func(context.Context, io.Reader, io.Writer, io.Writer, func(int)) int {
		t.Error("etcd was started")
		return 1
	}
	a.Etcdctl = func(_, args []string) { t.Errorf("etcdctl was started: %q", args) }
	a.Service = &host.Service{
		Etc:         t.TempDir(),
		Rename:      func(context.Context, string) error { return nil },
		Listeners:   func(context.Context) ([]ports.Listener, error) { return nil, nil },
		IsRoot:      func() bool { return true },
		Runnable:    func(string) error { return nil },
		Installed:   func(context.Context) (bool, error) { return false, nil },
		Serves:      func(context.Context, string) (bool, error) { return false, nil },
		State:       func(context.Context) (systemd.State, error) { return systemd.State{}, systemd.ErrNoSystemd },
		EnableStart: func(context.Context, bool) error { t.Error("the service was started"); return nil },
		Disable:     func(context.Context) (bool, error) { t.Error("the service was disabled"); return false, nil },
		Stop:        func(context.Context) error { t.Error("the service was stopped"); return nil },
	}
	a.Power = reboot.Host{
		Booted:   func() bool { return true },
		Required: func() bool { return false },
		ClockSet: func() bool { return true },
		Flush:    func() error { return nil },
		Shutdown: func(context.Context, bool) error { t.Error("the host was shut down"); return nil },
	}
	return a
}

// ForGroup returns a Harness with the commands of one group, which is built anew for each run.
func ForGroup[G interface{ Commands() []*cobra.Command }](t *testing.T, group func(*Harness) G) *Harness {
	t.Helper()
	a := New(t)
	a.Groups = func() []program.Group { return []program.Group{{ID: "test", Commands: group(a).Commands}} }
	return a
}

// Program returns the program with the current effects.
func (a *Harness) Program() *program.Program {
	return &program.Program{App: a.App, Groups: a.Groups(), Service: a.Service}
}

// Root returns the root command.
func (a *Harness) Root() *cobra.Command { return a.Program().Root() }

// Run runs a command line, and returns its exit code.
func (a *Harness) Run(ctx context.Context, args []string) int { return a.Program().Run(ctx, args) }

func (a *Harness) WithIssuer(t *testing.T) (*Harness, *agenttest.Issuer) {
	t.Chdir(t.TempDir())
	f := &agenttest.Issuer{}
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{More: f, Statuses: []control.Status{agenttest.NoProfile()}})
	return a, f
}

// FakeVariable makes this test binary a stand-in for the agent. Its value is
// "real" for the real command line, else it marks the processes of one test.
const FakeVariable = "FAKE_AGENT"

// Piped runs a command line with text on standard input.
func (a *Harness) Piped(t *testing.T, text, line string) (code int, stdout, stderr string) {
	t.Helper()
	a.Stdin = strings.NewReader(text)
	return a.Do(t, strings.Fields(line)...)
}

// Buffer is written by one goroutine and read by another.
type Buffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (b *Buffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.Write(p)
}

func (b *Buffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.b.String()
}

func (a *Harness) Do(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	code = a.Run(t.Context(), args)
	return code, a.Out.String(), a.Err.String()
}

// Eventually waits for a condition.
func Eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	// The demo's tour starts dozens of processes, which takes half a minute with the race detector on a busy machine.
	deadline := time.NewTimer(3 * time.Minute)
	defer deadline.Stop()
	for !condition() {
		select {
		case <-tick.C:
		case <-deadline.C:
			t.Fatalf("never came: %s", what)
		}
	}
}

// OnLaptop runs a command line with the present directory as the home.
func (a *Harness) OnLaptop(t *testing.T, line string) (code int, stdout, stderr string) {
	t.Helper()
	a.Environ = append(a.Environ, "HOME=.")
	return a.Do(t, strings.Fields(line)...)
}

// Start runs a command in the background. The function that it returns waits for the exit code.
func (a *Harness) Start(ctx context.Context, t *testing.T, args ...string) func() int {
	code := make(chan int, 1)
	go func() { code <- a.Run(ctx, args) }()
	return func() int {
		t.Helper()
		select {
		case c := <-code:
			return c
		case <-time.After(20 * time.Second):
			t.Fatalf("agent %q hangs", args)
			return 0
		}
	}
}
