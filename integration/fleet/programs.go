package fleet

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"muster/integration/boards"
	"muster/internal/testbuild"
)

// programs returns the directory with what the boards run: the agent, stock etcdctl, and what Build has added.
func programs(t testing.TB) string {
	t.Helper()
	boards.Require(t, boards.Needed()) // where there can be no lab, nothing needs to be built
	agent, err := testbuild.Agent()
	if err = errors.Join(err, Build("etcdctl", "go.etcd.io/etcd/etcdctl/v3")); err != nil {
		t.Fatal(err)
	}
	return filepath.Dir(agent)
}

// Build gives all boards one more program, unless they have it.
func Build(name, pkg string) error {
	_, err := testbuild.Program(name, pkg)
	return err
}

// BuildTo builds a program of this module, or of one that it needs, with more environment and flags of `go build`.
func BuildTo(path, pkg string, env []string, flags ...string) error {
	if _, err := testbuild.Sources(); err != nil {
		return err
	}
	cmd := exec.Command("go", append(append([]string{"build"}, flags...), "-o", path, pkg)...)
	cmd.Env = append(os.Environ(), env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("go build %s: %w\n%s", pkg, err, out)
	}
	return nil
}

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
	current := programs(t)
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
	install := func(from, name string) {
		t.Helper()
		data, err := os.ReadFile(from)
		path := filepath.Join(dir, name)
		if err = errors.Join(err, os.WriteFile(path+".new", data, 0o755), os.Rename(path+".new", path)); err != nil {
			t.Fatal(err)
		}
	}
	install(agent, "agent")
	install(filepath.Join(current, "etcdctl"), "etcdctl")
	return newFleet(t, lab), func() { install(filepath.Join(current, "agent"), "agent") },
		func() { install(agent, "agent") }
}
