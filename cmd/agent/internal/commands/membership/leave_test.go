package membership

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
)

func TestLeave(t *testing.T) {
	standby := agenttest.Healthy()
	standby.Board.Role, standby.Board.State = "standby", "join/standby"
	electing := agenttest.QuorumLost()
	electing.Board.Leaving = true
	lapsed := agenttest.Healthy()
	lapsed.Board.Hint, lapsed.Board.WaitsFor = "look at the disk", []string{"disk"}
	for name, c := range map[string]struct {
		before   control.Status
		fake     *agenttest.Agent
		args     string
		service  bool
		disabled bool // before
		steps    []string
		code     int
		out      string
		err      string
	}{
		"a service": {before: agenttest.Healthy(),
			fake:    &agenttest.Agent{After: []control.Status{agenttest.Healthy(), agenttest.Leaving(), agenttest.Gone()}},
			service: true,
			steps:   []string{"leave", "disable", "stop"}, out: "Stopped and disabled the service"},
		"says what happens": {before: agenttest.Healthy(),
			fake:    &agenttest.Agent{After: []control.Status{agenttest.Leaving(), agenttest.Gone()}},
			service: true, steps: []string{"leave", "disable", "stop"},
			out: "   0.0s  This board leaves; its member is removed\n   0.0s  This board has left the cluster"},
		"announces a voter": {before: agenttest.Healthy(),
			fake:  &agenttest.Agent{After: []control.Status{agenttest.Gone()}},
			steps: []string{"leave"},
			out: "This board, machine-1, will stop being an etcd member of cluster lab (3 voters, 1 " +
				"standby). It will not rejoin automatically.\n"},
		"announces a standby": {before: standby, fake: &agenttest.Agent{After: []control.Status{agenttest.Gone()}},
			steps: []string{"leave"},
			out: "This board, machine-1, will leave cluster lab (3 voters, 1 standby). It will " +
				"not rejoin automatically.\n"},
		"in the foreground": {before: agenttest.Healthy(),
			fake:  &agenttest.Agent{After: []control.Status{agenttest.Leaving(), agenttest.Gone()}},
			steps: []string{"leave"}, out: "not running as a service, so it stays idle"},
		"disabled before": {before: agenttest.Healthy(),
			fake: &agenttest.Agent{After: []control.Status{agenttest.Gone()}}, service: true,
			disabled: true, steps: []string{"leave", "stop"}},
		"left already": {before: agenttest.Gone(), service: true, steps: []string{"disable", "stop"},
			out: "This board has already left the fleet"},
		"left in the foreground": {before: agenttest.Gone(), out: "This board has already left the fleet"},
		"refused": {before: agenttest.Healthy(), fake: &agenttest.Agent{Refuse: agenttest.OnlyVoter}, service: true,
			steps: []string{"leave"}, code: exit.Refused, err: "agent: leave: refused: " +
				agenttest.OnlyVoter + "\n  hint: nothing was changed"},
		"refused, disabled before": {before: agenttest.Healthy(), fake: &agenttest.Agent{Refuse: agenttest.OnlyVoter},
			service:  true,
			disabled: true, steps: []string{"leave"}, code: exit.Refused, err: "refused: "},
		"no profile": {before: agenttest.NoProfile(),
			fake:  &agenttest.Agent{Refuse: "this board has no profile and belongs to no fleet"},
			steps: []string{"leave"},
			code:  exit.Refused, err: "belongs to no fleet"},
		"not known": {before: agenttest.Healthy(), fake: &agenttest.Agent{Fails: true}, service: true,
			steps: []string{"leave"}, code: exit.Failed,
			err: "hint: the agent may or may not have received the request"},
		"timed out": {before: agenttest.Healthy(), fake: &agenttest.Agent{After: []control.Status{agenttest.Stuck()}},
			args: "--timeout 300ms", service: true, steps: []string{"leave"}, code: exit.Timeout,
			err: "(waiting for the cluster)\n  hint: switch on the other voters; the agent does not begin to remove"},
		"withdrawn": {before: agenttest.Healthy(), service: true, steps: []string{"leave"}, code: exit.Refused,
			fake: &agenttest.Agent{After: []control.Status{agenttest.Healthy(), agenttest.Stuck(), agenttest.Healthy()}},
			err:  "machine-2 is not healthy\n  hint: switch on the other voters; "},
		"another state on the way": {before: agenttest.Healthy(), service: true,
			fake:  &agenttest.Agent{After: []control.Status{agenttest.Leaving(), electing, agenttest.Gone()}},
			steps: []string{"leave", "disable", "stop"}},
		"never begun": {before: agenttest.Healthy(), fake: &agenttest.Agent{After: []control.Status{lapsed}},
			args: "--timeout 300ms", service: true, steps: []string{"leave"}, code: exit.Timeout,
			err: "(waiting for the disk)\n  hint: look at the disk; the agent does not begin to remove"},
		"again, while it goes on": {before: agenttest.Stuck(),
			fake:    &agenttest.Agent{Statuses: []control.Status{agenttest.Stuck(), agenttest.Stuck(), agenttest.Gone()}},
			service: true, disabled: true,
			steps: []string{"stop"}, out: "This board has left the cluster"},
	} {
		t.Run(name, func(t *testing.T) {
			a, did := newTestApp(t), new(clitest.Steps)
			if c.service {
				a.AsService(did, !c.disabled)
			}
			f := c.fake
			if f == nil {
				f = new(agenttest.Agent)
			}
			f.OnRequest = did.Note
			if f.Statuses == nil {
				f.Statuses = []control.Status{c.before}
			}
			agenttest.Serve(t, a.RunDir, f)
			code, out, errs := a.Do(t, append([]string{"leave", "--yes"}, strings.Fields(c.args)...)...)
			if code != c.code || !strings.Contains(out, c.out) || !strings.Contains(errs, c.err) || code == exit.Done &&
				errs != "" {
				t.Errorf("exit %d, want %d\nstdout: %s\nstderr: %s", code, c.code, out, errs)
			}
			if !slices.Equal(did.List(), c.steps) {
				t.Errorf("did %q, want %q", did.List(), c.steps)
			}
		})
	}
}

// A user who could not disable the service does not make the board leave.
func TestLeaveWithoutPowerOverTheService(t *testing.T) {
	for name, c := range map[string]struct {
		serves, disable, stop error
		notRoot               bool
		code                  int
		steps                 []string
		err                   string
	}{
		"unknown": {serves: errors.New("no answer"), code: exit.Failed,
			err: "agent: leave: cannot determine whether systemd runs the agent: no answer\n"},
		"not root": {notRoot: true, code: exit.Failed, err: "Run the command as root"},
		"not disabled": {disable: errors.New("read-only"), code: exit.Failed, steps: []string{"leave"},
			err: "read-only\n  hint: this board has left the fleet. To keep it out"},
		"not stopped": {stop: errors.New("time is up"), code: exit.Failed, steps: []string{"leave"},
			err: "agent: leave: cannot stop the service: time is up\n  hint: this board has left the fleet. To keep it out"},
	} {
		t.Run(name, func(t *testing.T) {
			a, did := newTestApp(t), new(clitest.Steps)
			a.Service.Serves = func(context.Context, string) (bool, error) { return true, c.serves }
			a.Service.Disable = func(context.Context) (bool, error) { return true, c.disable }
			a.Service.IsRoot = func() bool { return !c.notRoot }
			a.Service.Stop = func(context.Context) error { return c.stop }
			agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{agenttest.Healthy()},
				After: []control.Status{agenttest.Leaving(), agenttest.Gone()}, OnRequest: did.Note})
			code, _, errs := a.Do(t, "leave", "--yes")
			if code != c.code || !strings.Contains(errs, c.err) || !slices.Equal(did.List(), c.steps) {
				t.Errorf("exit %d, want %d; did %q, want %q\nstderr: %s", code, c.code, did.List(), c.steps, errs)
			}
		})
	}
}

func TestLeaveInterrupted(t *testing.T) {
	for name, c := range map[string]struct {
		after control.Status
		steps []string
	}{
		"once begun":      {agenttest.Stuck(), []string{"leave"}},
		"before it began": {agenttest.QuorumLost(), []string{"leave"}},
	} {
		t.Run(name, func(t *testing.T) {
			a, did := newTestApp(t), new(clitest.Steps)
			a.AsService(did, true)
			agenttest.Serve(t, a.RunDir,
				&agenttest.Agent{Statuses: []control.Status{agenttest.Healthy()}, After: []control.Status{c.after},
					OnRequest: did.Note})
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			done := make(chan int)
			go func() { done <- a.Run(ctx, []string{"leave", "--yes"}) }()
			clitest.Eventually(t, "progress",
				func() bool { return strings.Contains(a.Out.String(), output.BoardProgress(c.after)) })
			cancel()
			if code := <-done; code != exit.Failed || !strings.Contains(a.Err.String(),
				"agent: leave: interrupted\n  hint: ") {
				t.Errorf("exit %d: %s", code, a.Err)
			}
			if !slices.Equal(did.List(), c.steps) {
				t.Errorf("did %q, want %q", did.List(), c.steps)
			}
		})
	}
}

// A second agent beside the service must not take the service down.
func TestLeaveAsksWhoAnswers(t *testing.T) {
	a := newTestApp(t)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{agenttest.Gone()}})
	asked := ""
	a.Service.Serves = func(_ context.Context, socket string) (bool, error) { asked = socket; return false, nil }
	if code, _, errs := a.Do(t, "leave", "--yes"); code != exit.Done || asked != control.SocketPath(a.RunDir) {
		t.Errorf("exit %d, asked %q: %s", code, asked, errs)
	}
}

func TestLeaveWithoutAnAgent(t *testing.T) {
	code, _, errs := newTestApp(t).Do(t, "leave", "--yes")
	if code != exit.NoAgent || !strings.Contains(errs, "this is normal if the board has already left") {
		t.Errorf("exit %d: %s", code, errs)
	}
}

func TestRequestsAskOnATerminal(t *testing.T) {
	before := map[string]control.Status{"leave": agenttest.Healthy(), "yield": agenttest.Damaged(),
		"claim": agenttest.Copied()}
	for _, c := range []struct {
		command, answer string
		after           control.Status
		question        []string
		code            int
	}{
		{"leave", "y\n", agenttest.Gone(),
			[]string{"machine-1, will stop being an etcd member of cluster lab (3 voters, 1 standby). It will " +
				"not rejoin automatically. Continue? [y/N] "}, exit.Done},
		{"leave", "Yes\n", agenttest.Gone(), nil, exit.Done},
		{"leave", "\n", agenttest.Gone(), nil, exit.Failed},
		{"leave", "n\n", agenttest.Gone(), nil, exit.Failed},
		{"leave", "yeah\n", agenttest.Gone(), nil, exit.Failed},
		{"leave", "y\x04", agenttest.Gone(), nil, exit.Failed}, // not ended by return
		{"yield", "y\n", agenttest.Emptied(),
			[]string{"machine-1, reports: the data directory is damaged", "to its archive", "Continue? [y/N] "}, exit.Done},
		{"yield", "no\n", agenttest.Emptied(), nil, exit.Failed},
		{"claim", "y\n", agenttest.Healthy(), []string{"as belonging to this board", "Continue? [y/N] "},
			exit.Done},
		{"claim", "no\n", agenttest.Healthy(), nil, exit.Failed},
	} {
		t.Run(fmt.Sprintf("%s %q", c.command, c.answer), func(t *testing.T) {
			viewer, terminal := clitest.OpenTerminal(t)
			seen := clitest.WatchTerminal(t, viewer, terminal)
			a, did := newTestApp(t), new(clitest.Steps)
			a.Stdin, a.Stderr = terminal, terminal
			agenttest.Serve(t, a.RunDir,
				&agenttest.Agent{Statuses: []control.Status{before[c.command]}, After: []control.Status{c.after},
					OnRequest: did.Note})
			done := make(chan int)
			go func() { done <- a.Run(t.Context(), []string{c.command}) }()
			clitest.Eventually(t, "the question", func() bool { return strings.Contains(seen.String(), "[y/N] ") })
			for _, want := range c.question {
				if !strings.Contains(seen.String(), want) {
					t.Errorf("the question lacks %q: %s", want, seen)
				}
			}
			if got := did.List(); len(got) > 0 {
				t.Errorf("requested before the answer: %q", got)
			}
			fmt.Fprint(viewer, c.answer)
			if c.answer == "y\x04" {
				fmt.Fprint(viewer, "\x04") // the first one only hands over the y
			}
			if code := <-done; code != c.code {
				t.Errorf("exit %d, want %d: %s", code, c.code, seen)
			}
			if got := did.List(); (len(got) == 1) != (c.code == exit.Done) {
				t.Errorf("requested %q", got)
			}
			if c.code == exit.Failed {
				clitest.Eventually(t, "the reason",
					func() bool { return strings.Contains(seen.String(), "not confirmed") })
			}
		})
	}
}
