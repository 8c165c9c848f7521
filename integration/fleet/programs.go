package fleet

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"sync"
	"syscall"
	"testing"

	"muster/integration/boards"
)

// programs is the directory with what the boards run: agent and the stock etcdctl. Main makes it; a run that is
// killed leaves it to the next one.
var programs string

// buildPrograms fills it, once and only when a test needs it.
var buildPrograms = sync.OnceValue(build)

// Main runs the tests of a package that makes fleets; its TestMain exits with what this returns.
func Main(m *testing.M) int {
	signals, done, watched := make(chan os.Signal, 1), make(chan struct{}), make(chan struct{})
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM)
	dir, err := boards.Scratch("programs")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	programs = dir
	go func() {
		defer close(watched)
		select {
		case <-done:
		case s := <-signals:
			_ = os.RemoveAll(dir)
			// The last who listens to the signal is ended by it: this one or a lab that is still tidying up.
			signal.Stop(signals)
			_ = syscall.Kill(os.Getpid(), s.(syscall.Signal))
		}
	}()
	code := m.Run()
	close(done)
	<-watched
	if err := os.RemoveAll(dir); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return code
}

func build() error {
	etcdctl := Build("etcdctl", "go.etcd.io/etcd/etcdctl/v3")
	given := os.Getenv("MUSTER_AGENT")
	if given == "" {
		return errors.Join(etcdctl, Build("agent", "muster/cmd/agent"))
	}
	return errors.Join(etcdctl, Give("agent", given))
}

// Give gives all boards a copy of a program: the original may lie where no board sees it, such as in /tmp.
func Give(name, path string) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(programs, name), data, 0o755)
}

// Build gives all boards one more program, unless they have it.
func Build(name, pkg string) error {
	path := filepath.Join(programs, name)
	if _, err := os.Stat(path); err == nil {
		return nil
	}
	return BuildTo(path, pkg, nil)
}

// BuildTo builds a program of this module, or of one that it needs, with more environment and flags of `go build`.
func BuildTo(path, pkg string, env []string, flags ...string) error {
	cmd := exec.Command("go", append(append([]string{"build"}, flags...), "-o", path, pkg)...)
	cmd.Env = append(os.Environ(), env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("go build %s: %w\n%s", pkg, err, out)
	}
	return nil
}

// Before names the agent of an earlier version, for tests of the upgrade from it.
const Before = "MUSTER_BEFORE"

// NewFrom is a fleet whose boards have an agent of an earlier version. upgrade installs the one under test on all of
// them, as a package does: the agents that run are not touched.
func NewFrom(t testing.TB, agent string, n int) (f *Fleet, upgrade func()) {
	t.Helper()
	f, upgrade, _ = NewBetween(t, agent, n)
	return f, upgrade
}

// NewBetween is NewFrom with a way back: rollBack installs the earlier agent again.
func NewBetween(t testing.TB, agent string, n int) (f *Fleet, upgrade, rollBack func()) {
	t.Helper()
	dir, err := boards.Scratch("programs-before")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	lab := boards.New(t, n, boards.WithPrograms(dir))
	if err := buildPrograms(); err != nil {
		t.Fatal(err)
	}
	install := func(from, name string) {
		t.Helper()
		data, err := os.ReadFile(from)
		path := filepath.Join(dir, name)
		if err = errors.Join(err, os.WriteFile(path+".new", data, 0o755), os.Rename(path+".new", path)); err != nil {
			t.Fatal(err)
		}
	}
	install(agent, "agent")
	install(filepath.Join(programs, "etcdctl"), "etcdctl")
	return &Fleet{lab, t, Patience}, func() { install(filepath.Join(programs, "agent"), "agent") },
		func() { install(agent, "agent") }
}
