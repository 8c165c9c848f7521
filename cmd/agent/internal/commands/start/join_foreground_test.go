package start

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"muster/agent"
	"muster/agent/control"
	"muster/agent/placing"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/profiles"
)

func TestJoinForegroundTellsHowItGoes(t *testing.T) {
	a := newTestApp(t)
	agenttest.Serve(t, a.RunDir,
		&agenttest.Agent{Statuses: []control.Status{agenttest.Founding(), agenttest.Founding(), agenttest.Healthy()}})
	var config agent.Config
	a.Daemon.RunAgent = func(ctx context.Context, c agent.Config) error {
		config = c
		<-ctx.Done()
		return nil
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	done := make(chan int)
	go func() {
		done <- a.Run(ctx, []string{"join", "--profile", clitest.WriteProfile(t, "lab"), "--foreground", "--name",
			"machine-1",
			"--address", "10.0.0.211", "--identity", "one", "--log-format", "json"})
	}()
	clitest.Eventually(t, "the board's place",
		func() bool { return strings.Contains(a.Out.String(), "The cluster has quorum") })
	cancel()
	if code := <-done; code != exit.Done || a.Err.String() != "" {
		t.Fatalf("exit %d: %s", code, a.Err)
	}
	want := "   0.0s  2 boards here, 3 are needed; switch on one more\n" +
		"   0.0s  This board is a voter of cluster lab (id 4886a0bd2ae03355), 3 voters, 1 standby. The cluster has quorum\n"
	if a.Out.String() != want {
		t.Errorf("got\n%swant\n%s", a.Out, want)
	}
	if config.Name != "machine-1" || config.Address != netip.MustParseAddr("10.0.0.211") || config.Identity != "one" ||
		config.RunDir != a.RunDir || len(config.Child) != 2 || config.Child[0] != "/proc/self/exe" ||
		config.Child[1] != "etcd" || config.Version != a.Version {
		t.Errorf("config: %+v", config)
	}
}

// The same with the daemon itself, which must refuse before it does anything.
func TestJoinForegroundRefusedTouchesNothing(t *testing.T) {
	mine, bad := clitest.WriteProfile(t, "lab"), filepath.Join(t.TempDir(), "bad.yaml")
	if err := os.WriteFile(bad, []byte("cluster: lab\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, profile string
		locked        bool
		code          int
		want          string
	}{
		{"second agent", clitest.WriteProfile(t, "lab"), true, exit.Refused,
			"another agent is already using this state directory"},
		{"bad profile", bad, false, exit.BadUsage, "secret: is missing"},
		{"no profile", filepath.Join(t.TempDir(), "none.yaml"), false, exit.BadUsage,
			"none.yaml: no such file or directory\n  hint: check the path, or create a profile"},
		{"foreign fleet", clitest.WriteProfile(t, "barn"), false, exit.Refused,
			"this board belongs to cluster \"lab\""},
	} {
		t.Run(c.name, func(t *testing.T) {
			a := newTestApp(t)
			a.Daemon.RunAgent = agent.Run
			etc, state := filepath.Join(a.RunDir, "etc"), filepath.Join(a.RunDir, "state")
			if _, err := a.Daemon.Place(etc, state, mine); err != nil {
				t.Fatal(err)
			}
			before, err := os.Stat(placing.ProfilePath(etc))
			if err != nil {
				t.Fatal(err)
			}
			prepareState(t, state, mine, c.locked)
			ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second) // for a daemon that does not refuse
			defer cancel()
			code := a.Run(ctx, []string{"join", "--foreground", "--profile", c.profile, "--identity", "one",
				"--address", "127.0.0.1"})
			errs := a.Err.String()
			if code != c.code || !strings.Contains(errs, c.want) {
				t.Errorf("exit %d, want %d: %s", code, c.code, errs)
			}
			after, err := os.Stat(placing.ProfilePath(etc))
			if err != nil || !os.SameFile(before, after) || !after.ModTime().Equal(before.ModTime()) {
				t.Errorf("the profile in place is not the one it was (%v)", err)
			}
		})
	}
}

// prepareState makes a board of the profile's fleet, with an agent that holds
// the state directory until the test ends, or without.
func prepareState(t *testing.T, dir, profile string, locked bool) {
	t.Helper()
	p, err := profiles.Load(profile)
	if err != nil {
		t.Fatal(err)
	}
	record, err := json.Marshal(map[string]any{"id": "8f3a000000000001", "life": "1111", "fleet": p.Fleet()})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, "board.json"), record,
		0o600)); err != nil {
		t.Fatal(err)
	}
	if !locked {
		return
	}
	lock, err := os.Create(filepath.Join(dir, "lock"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { lock.Close() })
	if err := unix.Flock(int(lock.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		t.Fatal(err)
	}
}

func TestJoinForegroundEndsWithStdin(t *testing.T) {
	a := newTestApp(t)
	r, w := io.Pipe()
	a.Stdin = r
	started := make(chan struct{})
	a.Daemon.RunAgent = func(ctx context.Context, _ agent.Config) error {
		close(started)
		<-ctx.Done()
		return nil
	}
	done := make(chan int)
	go func() {
		done <- a.Run(t.Context(), []string{"join", "--profile", clitest.WriteProfile(t, "lab"), "--foreground",
			"--exit-with-stdin"})
	}()
	<-started
	w.Close()
	if code := <-done; code != exit.Done {
		t.Errorf("exit %d: %s", code, a.Err)
	}
}

// An environment with a proxy makes the command replace itself, so only the second process may warn.
func TestJoinForegroundWarnsOnce(t *testing.T) {
	path := clitest.WriteProfile(t, "lab")
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	head, _, _ := strings.Cut(string(text), "discovery:")
	if err := os.WriteFile(path, []byte(head+"discovery: {seeds: ['127.0.0.2:2379']}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	first, second := newTestApp(t), newTestApp(t)
	first.Environ = append(first.Environ, "HTTP_PROXY=http://127.0.0.1:1")
	first.Executable = func() (string, error) { return "/usr/bin/agent", nil }
	first.Daemon.Exec = func(_ string, _, environ []string) error {
		second.Environ = environ
		return errors.New("replaced")
	}
	second.Daemon.RunAgent = func(context.Context, agent.Config) error { return nil }
	_, _, before := first.Do(t, "join", "--profile", path, "--foreground")
	_, _, after := second.Do(t, "join", "--profile", path, "--foreground")
	if !strings.Contains(before, "replaced") || strings.Count(before+after, "uses etcd's port") != 1 {
		t.Errorf("%s%s", before, after)
	}
}
