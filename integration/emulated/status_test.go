package emulated

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"muster/integration/atonce"
	"muster/integration/outside"
)

// patience is for what takes a machine with nothing else to do a minute at most.
const patience = 15 * time.Minute

// awaitCluster waits until these machines are the voters of one cluster, all of them well, and returns what the first
// one said.
func awaitCluster(t testing.TB, what string, machines ...*Machine) outside.Status {
	t.Helper()
	defer func() {
		for _, m := range machines {
			if t.Failed() {
				t.Logf("machine %d:\n%s", m.Board.Index, m.journal())
			}
		}
	}()
	// An emulated command takes seconds to start. The pause leaves the agents at least half of the time.
	var lastPoll time.Duration
	return outside.Await(t, what, patience, func(ctx context.Context) ([]outside.Status, error) {
		time.Sleep(lastPoll)
		defer func(began time.Time) { lastPoll = time.Since(began) }(time.Now())
		return atonce.Ask(machines, func(m *Machine) (outside.Status, error) { return m.view(ctx) })
	}, outside.Settled(len(machines), 0))[0]
}

func (m *Machine) view(ctx context.Context) (outside.Status, error) {
	stdout, stderr, code := m.Exec(ctx, "agent status -o json")
	if code != 0 {
		return outside.Status{}, fmt.Errorf("machine %d: status: exit %d: %s", m.Board.Index, code, stderr)
	}
	return outside.Parse(stdout)
}

// put writes through this machine until it is acknowledged: what was on the way to a leader that lost its power is
// answered with an error after long, and etcdctl does not try it again.
func (m *Machine) put(key, value string) {
	m.t.Helper()
	ctx, cancel := context.WithTimeoutCause(m.t.Context(), patience, errors.New("nothing was written in time"))
	defer cancel()
	for {
		_, stderr, code := m.Exec(ctx, fmt.Sprintf("agent etcdctl put --command-timeout=60s %s '%s'", key, value))
		if code == 0 {
			return
		}
		if ctx.Err() != nil {
			m.t.Fatalf("machine %d: %v: %s", m.Board.Index, context.Cause(ctx), stderr)
		}
	}
}

// wantValue fails the test if a key has another value. A busy emulator needs more than etcdctl's 5 s.
func (m *Machine) wantValue(what, key, want string) {
	m.t.Helper()
	m.want(what, "agent etcdctl get --command-timeout=5m --print-value-only "+key, want)
}

// boot switches a machine on, and returns when all its units have started, cloud-init's among them.
func (m *Machine) boot() {
	m.t.Helper()
	PowerOn(m)
	if state, stderr, code := m.Exec(m.t.Context(), "systemctl is-system-running --wait"); code != 0 {
		m.t.Fatalf("machine %d: the system is %s%s\n%s", m.Board.Index, state, stderr, m.journal())
	}
}

// journal has the units that failed, and the end of what Muster's units and cloud-init have logged.
func (m *Machine) journal() string {
	stdout, stderr, _ := m.Exec(m.t.Context(),
		"systemctl --failed; systemctl status --no-pager muster; journalctl --no-pager -b -n 100 -u 'muster*' -u 'cloud-*'")
	return stdout + stderr
}

// want fails the test if a command's output is not as wanted.
func (m *Machine) want(what, command, want string) {
	m.t.Helper()
	if got := m.Must(command); got != want {
		m.t.Errorf("%s: %q, want %q", what, got, want)
	}
}
