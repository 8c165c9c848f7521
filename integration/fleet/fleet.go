// Package fleet runs the agent on a lab of package boards, for the scenarios and the benchmarks. It creates clusters,
// waits for conditions in their status, writes to them continuously, and inspects their logs, disks and member lists.
//
// A method whose name begins with Must fails the test if its condition does not hold. The agent and etcdctl come from
// package testbuild. Set MUSTER_AGENT to test another binary.
package fleet

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/workload"
)

const (
	// ProfilePath lies outside /etc/muster, so that a wiped board still has its profile, as after flashing.
	ProfilePath = "/etc/lab.yaml"

	// Large is a number of boards at which they vouch for each other (discovery/liveness_vouch.go).
	Large = 14

	// Patience is for what takes a second or two on an idle machine: the tests run beside each other on few cores.
	Patience = 60 * time.Second
	// CallLimit bounds one call of the command line.
	CallLimit = 15 * time.Second
)

// Fleet is a lab with agents on its boards.
type Fleet struct {
	*boards.Lab
	T        testing.TB
	limit    time.Duration      // how long it waits for one thing
	throttle *workload.Throttle // of its writers
}

func newFleet(t testing.TB, lab *boards.Lab) *Fleet {
	return &Fleet{lab, t, Patience, new(workload.Throttle)}
}

// New makes a lab of n boards without agents. The test runs beside others from here on.
func New(t *testing.T, n int, options ...boards.Option) *Fleet {
	t.Helper()
	t.Parallel()
	return NewAlone(t, n, options...)
}

// losesPower matches the scenarios about a loss of power. Their cuts are true.
var losesPower = regexp.MustCompile(`PowerCut|Loses?(Its)?Power|_Power$`)

// NewAlone is New without t.Parallel, for benchmarks and for a test's further fleets.
func NewAlone(t testing.TB, n int, options ...boards.Option) *Fleet {
	t.Helper()
	if losesPower.MatchString(t.Name()) {
		options = append(options, boards.Cards())
	}
	f := newFleet(t, boards.New(t, n, append([]boards.Option{boards.WithPrograms(programs(t))}, options...)...))
	t.Cleanup(f.mustKeepSecrets)
	return f
}

// In is the fleet for a subtest.
func (f *Fleet) In(t testing.TB) *Fleet { return &Fleet{f.Lab, t, f.limit, f.throttle} }

// Within is the fleet for what takes longer by design.
func (f *Fleet) Within(limit time.Duration) *Fleet { return &Fleet{f.Lab, f.T, limit, f.throttle} }

// Pick returns boards by their numbers.
func (f *Fleet) Pick(numbers ...int) []*boards.Board {
	f.T.Helper()
	var on []*boards.Board
	for _, i := range numbers {
		on = append(on, f.Board(i))
	}
	return on
}

// Join puts a profile on the boards and starts their agents in the order given.
func (f *Fleet) Join(profile []byte, on ...*boards.Board) []*boards.Process {
	f.T.Helper()
	var started []*boards.Process
	for _, b := range on {
		b.WriteFile(ProfilePath, profile, 0o600)
		started = append(started, f.Start(b))
	}
	return started
}

// Start starts the agent of a board that has its profile.
func (f *Fleet) Start(b *boards.Board) *boards.Process {
	f.T.Helper()
	return b.Start("join", "--profile", ProfilePath, "--foreground")
}

// Run starts agents as the unit does, for what measures them: "join --foreground" also polls the status to print it.
func (f *Fleet) Run(profile []byte, on ...*boards.Board) {
	f.T.Helper()
	for _, b := range on {
		b.WriteFile("/etc/muster/profile.yaml", profile, 0o600)
		b.Start("run")
	}
}

// Rejoin gives running boards another profile: their agents stop cleanly and start again.
func (f *Fleet) Rejoin(p Profile, on ...*boards.Board) {
	f.T.Helper()
	for _, b := range on {
		f.StopAgent(b)
		f.Join(p.YAML(), b)
	}
}

// StopAgent ends the agent of a board by SIGTERM and waits until nothing is left of it.
func (f *Fleet) StopAgent(b *boards.Board) {
	f.T.Helper()
	f.signalAgent(b, syscall.SIGTERM)
	f.Eventually(fmt.Sprintf("the agent of board %d ends", b.Index), func(context.Context) error {
		for _, line := range b.Processes() {
			if strings.Contains(line, "agent") {
				return fmt.Errorf("still there: %v", b.Processes())
			}
		}
		return nil
	})
}

// KillAgent ends the agent of a board by SIGKILL, if one runs. Its etcd ends when it notices that.
func (f *Fleet) KillAgent(b *boards.Board) {
	f.T.Helper()
	f.signalAgent(b, syscall.SIGKILL)
}

func (f *Fleet) signalAgent(b *boards.Board, s syscall.Signal) {
	f.T.Helper()
	for pid, line := range b.Processes() {
		line = strings.TrimSuffix(line, " --log-level debug")
		if !strings.Contains(line, "agent join ") && !strings.HasSuffix(line, "agent run") ||
			strings.Contains(line, "nsenter") {
			continue
		}
		if err := syscall.Kill(pid, s); err != nil && !errors.Is(err, syscall.ESRCH) {
			f.T.Fatal(err)
		}
	}
}

// Return undoes boards.Vanish.
func (f *Fleet) Return(on ...*boards.Board) {
	f.T.Helper()
	for _, b := range on {
		b.Plug()
		f.Start(b)
	}
}

// StartOver switches all boards off and on again, with empty disks.
func (f *Fleet) StartOver() {
	f.T.Helper()
	f.PowerCut()
	for _, b := range f.Boards() {
		b.Wipe()
		b.PowerOn()
	}
}

// Running are the boards that run something.
func (f *Fleet) Running() []*boards.Board {
	var on []*boards.Board
	for _, b := range f.Boards() {
		if len(b.Processes()) > 0 {
			on = append(on, b)
		}
	}
	return on
}

// Must runs a command on a board that must exit with 0, and returns its output.
func (f *Fleet) Must(b *boards.Board, name string, args ...string) string {
	f.T.Helper()
	ctx, cancel := context.WithTimeout(f.T.Context(), f.limit)
	defer cancel()
	stdout, stderr, code := b.Exec(ctx, name, args...)
	if code != 0 {
		f.T.Fatalf("board %d: %s %s: exit %d: %s", b.Index, name, strings.Join(args, " "), code, stderr)
	}
	return stdout
}
