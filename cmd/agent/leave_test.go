package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
)

// steps are the effects of a verb in the order in which they happened.
type steps struct {
	mu   sync.Mutex
	done []string
}

func (s *steps) note(what string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.done = append(s.done, what)
}

func (s *steps) list() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.done)
}

// asService makes the agent of a test the one that the service runs.
func (a *testApp) asService(s *steps, enabled bool) {
	a.service.serves = func(context.Context, string) (bool, error) { return true, nil }
	a.service.disable = func(context.Context) (bool, error) {
		was := enabled
		if was {
			s.note("disable")
		}
		enabled = false
		return was, nil
	}
	a.service.enable = func(context.Context) error { s.note("enable"); enabled = true; return nil }
	a.service.stop = func(context.Context) error { s.note("stop"); return nil }
}

const onlyVoter = "this board is the only voter: if it left, the data would be gone"

func TestLeave(t *testing.T) {
	standby := healthy()
	standby.Board.Role, standby.Board.State = "standby", "join/standby"
	lapsed := healthy()
	lapsed.Board.Hint, lapsed.Board.WaitsFor = "look at the disk", []string{"disk"}
	for name, c := range map[string]struct {
		before   control.Status
		fake     *fakeAgent
		args     string
		service  bool
		disabled bool // before
		steps    []string
		code     int
		out      string
		err      string
	}{
		"a service": {before: healthy(),
			fake: &fakeAgent{after: []control.Status{healthy(), leaving(), gone()}}, service: true,
			steps: []string{"disable", "leave", "stop"}, out: "Stopped and disabled the service"},
		"says what happens": {before: healthy(), fake: &fakeAgent{after: []control.Status{leaving(), gone()}},
			service: true, steps: []string{"disable", "leave", "stop"},
			out: "   0.0s  This board leaves; its member is removed\n   0.0s  This board has left the cluster"},
		"announces a voter": {before: healthy(), fake: &fakeAgent{after: []control.Status{gone()}},
			steps: []string{"leave"}, out: "This board, machine-1, will stop being an etcd member of cluster lab (3 voters, 1 " +
				"standby). It will not rejoin automatically.\n"},
		"announces a standby": {before: standby, fake: &fakeAgent{after: []control.Status{gone()}},
			steps: []string{"leave"}, out: "This board, machine-1, will leave cluster lab (3 voters, 1 standby). It will " +
				"not rejoin automatically.\n"},
		"in the foreground": {before: healthy(), fake: &fakeAgent{after: []control.Status{leaving(), gone()}},
			steps: []string{"leave"}, out: "not running as a service, so it stays idle"},
		"disabled before": {before: healthy(), fake: &fakeAgent{after: []control.Status{gone()}}, service: true,
			disabled: true, steps: []string{"leave", "stop"}},
		"left already": {before: gone(), service: true, steps: []string{"disable", "stop"},
			out: "This board has already left the fleet"},
		"left in the foreground": {before: gone(), out: "This board has already left the fleet"},
		"refused": {before: healthy(), fake: &fakeAgent{refuse: onlyVoter}, service: true,
			steps: []string{"disable", "leave", "enable"}, code: exit.Refused, err: "agent: leave: refused: " +
				onlyVoter + "\n  hint: nothing was changed"},
		"refused, disabled before": {before: healthy(), fake: &fakeAgent{refuse: onlyVoter}, service: true,
			disabled: true, steps: []string{"leave"}, code: exit.Refused, err: "refused: "},
		"no profile": {before: noProfile(),
			fake: &fakeAgent{refuse: "this board has no profile and belongs to no fleet"}, steps: []string{"leave"},
			code: exit.Refused, err: "belongs to no fleet"},
		"not known": {before: healthy(), fake: &fakeAgent{fails: true}, service: true,
			steps: []string{"disable", "leave", "enable"}, code: exit.Failed,
			err: "hint: the agent may or may not have received the request"},
		"timed out": {before: healthy(), fake: &fakeAgent{after: []control.Status{stuck()}},
			args: "--timeout 300ms", service: true, steps: []string{"disable", "leave"}, code: exit.Timeout,
			err: "agent: leave: timed out after 300ms, but this board is still in the process of leaving: this board was " +
				"asked to leave and cannot yet: machine-2 is not healthy (waiting for the cluster)\n  hint: switch on " +
				"the other voters; run \"agent leave\" again"},
		"never begun": {before: healthy(), fake: &fakeAgent{after: []control.Status{lapsed}},
			args: "--timeout 300ms", service: true, steps: []string{"disable", "leave", "enable"}, code: exit.Timeout,
			err: "timed out after 300ms before this board started to leave: etcd runs with the data of this board (waiting for the " +
				"disk)\n  hint: look at the disk; the agent drops a request that it cannot start"},
		"again, while it goes on": {before: stuck(),
			fake: &fakeAgent{status: []control.Status{stuck(), stuck(), gone()}}, service: true, disabled: true,
			steps: []string{"stop"}, out: "This board has left the cluster"},
	} {
		t.Run(name, func(t *testing.T) {
			a, did := newTestApp(t), new(steps)
			if c.service {
				a.asService(did, !c.disabled)
			}
			f := c.fake
			if f == nil {
				f = new(fakeAgent)
			}
			f.ordered = did.note
			if f.status == nil {
				f.status = []control.Status{c.before}
			}
			serveFake(t, a.runDir, f)
			code, out, errs := a.do(t, append([]string{"leave", "--yes"}, strings.Fields(c.args)...)...)
			if code != c.code || !strings.Contains(out, c.out) || !strings.Contains(errs, c.err) || code == exit.Done &&
				errs != "" {
				t.Errorf("exit %d, want %d\nstdout: %s\nstderr: %s", code, c.code, out, errs)
			}
			if !slices.Equal(did.list(), c.steps) {
				t.Errorf("did %q, want %q", did.list(), c.steps)
			}
		})
	}
}

func TestARefusedOrderPrintsNoPlan(t *testing.T) {
	for _, verb := range []string{"leave", "yield", "claim", "rotate", "rotate --finish", "rotate --stop"} {
		a := newTestApp(t)
		serveFake(t, a.runDir, &fakeAgent{status: []control.Status{healthy()}, refuse: onlyVoter})
		if code, out, errs := a.do(t, append(strings.Fields(verb), "--yes")...); code != exit.Refused || out != "" {
			t.Errorf("%s: exit %d\nstdout: %s\nstderr: %s", verb, code, out, errs)
		}
	}
}

// Where the service can't be told to stay down nothing is ordered.
func TestLeaveWithoutPowerOverTheService(t *testing.T) {
	for name, c := range map[string]struct {
		serves, disable, enable, stop error
		refuse                        string
		code                          int
		steps                         []string
		err                           string
	}{
		"unknown": {serves: errors.New("no answer"), code: exit.Failed,
			err: "agent: leave: cannot determine whether systemd runs the agent: no answer\n"},
		"not disabled": {disable: errors.New("access denied"), code: exit.Failed,
			err: "agent: leave: cannot disable the service: access denied\n  hint: this board has not started to leave. Run the command as root"},
		"not stopped": {stop: errors.New("time is up"), code: exit.Failed, steps: []string{"leave"},
			err: "agent: leave: cannot stop the service: time is up\n  hint: this board has left the fleet. To keep it out"},
		"not put back": {enable: errors.New("access denied"), refuse: onlyVoter, code: exit.Refused,
			steps: []string{"leave"}, err: "if it left, the data would be gone. The service also could not be enabled again: " +
				"access denied\n  hint: this board is still in the fleet, but its agent will not start"},
	} {
		t.Run(name, func(t *testing.T) {
			a, did := newTestApp(t), new(steps)
			a.service.serves = func(context.Context, string) (bool, error) { return true, c.serves }
			a.service.disable = func(context.Context) (bool, error) { return true, c.disable }
			a.service.enable = func(context.Context) error { return c.enable }
			a.service.stop = func(context.Context) error { return c.stop }
			serveFake(t, a.runDir, &fakeAgent{status: []control.Status{healthy()},
				after: []control.Status{leaving(), gone()}, refuse: c.refuse, ordered: did.note})
			code, _, errs := a.do(t, "leave", "--yes")
			if code != c.code || !strings.Contains(errs, c.err) || !slices.Equal(did.list(), c.steps) {
				t.Errorf("exit %d, want %d; did %q, want %q\nstderr: %s", code, c.code, did.list(), c.steps, errs)
			}
		})
	}
}

func TestLeaveInterrupted(t *testing.T) {
	for name, c := range map[string]struct {
		after control.Status
		steps []string
	}{
		"once begun":      {stuck(), []string{"disable", "leave"}},
		"before it began": {quorumLost(), []string{"disable", "leave", "enable"}},
	} {
		t.Run(name, func(t *testing.T) {
			a, did := newTestApp(t), new(steps)
			a.asService(did, true)
			serveFake(t, a.runDir, &fakeAgent{status: []control.Status{healthy()}, after: []control.Status{c.after},
				ordered: did.note})
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			done := make(chan int)
			go func() { done <- a.run(ctx, []string{"leave", "--yes"}) }()
			eventually(t, "progress", func() bool { return strings.Contains(a.out.String(), words(c.after)) })
			cancel()
			if code := <-done; code != exit.Failed || !strings.Contains(a.err.String(),
				"agent: leave: interrupted\n  hint: ") {
				t.Errorf("exit %d: %s", code, a.err)
			}
			if !slices.Equal(did.list(), c.steps) {
				t.Errorf("did %q, want %q", did.list(), c.steps)
			}
		})
	}
}

// A second agent beside the service must not take the service down.
func TestLeaveAsksWhoAnswers(t *testing.T) {
	a := newTestApp(t)
	serveFake(t, a.runDir, &fakeAgent{status: []control.Status{gone()}})
	asked := ""
	a.service.serves = func(_ context.Context, socket string) (bool, error) { asked = socket; return false, nil }
	if code, _, errs := a.do(t, "leave", "--yes"); code != exit.Done || asked != control.SocketPath(a.runDir) {
		t.Errorf("exit %d, asked %q: %s", code, asked, errs)
	}
}

func TestLeaveWithoutAnAgent(t *testing.T) {
	code, _, errs := newTestApp(t).do(t, "leave", "--yes")
	if code != exit.NoAgent || !strings.Contains(errs, "this is normal if the board has already left") {
		t.Errorf("exit %d: %s", code, errs)
	}
}

func TestOrdersAskOnATerminal(t *testing.T) {
	for _, c := range []struct {
		verb, answer string
		after        control.Status
		question     []string
		code         int
	}{
		{"leave", "y\n", gone(), []string{"machine-1, will stop being an etcd member of cluster lab (3 voters, 1 standby). It will " +
			"not rejoin automatically. Continue? [y/N] "}, exit.Done},
		{"leave", "Yes\n", gone(), nil, exit.Done},
		{"leave", "\n", gone(), nil, exit.Failed},
		{"leave", "n\n", gone(), nil, exit.Failed},
		{"leave", "yeah\n", gone(), nil, exit.Failed},
		{"leave", "y\x04", gone(), nil, exit.Failed}, // not ended by return
		{"yield", "y\n", emptied(), []string{"machine-1, is not blocked", "agent leave", "to the archive", "Continue? [y/N] "}, exit.Done},
		{"yield", "no\n", emptied(), nil, exit.Failed},
		{"claim", "y\n", healthy(), []string{"does not need this command", "Continue? [y/N] "},
			exit.Done},
		{"claim", "no\n", healthy(), nil, exit.Failed},
	} {
		t.Run(fmt.Sprintf("%s %q", c.verb, c.answer), func(t *testing.T) {
			viewer, terminal := openTerminal(t)
			seen := watchTerminal(t, viewer, terminal)
			a, did := newTestApp(t), new(steps)
			a.stdin, a.stderr = terminal, terminal
			serveFake(t, a.runDir, &fakeAgent{status: []control.Status{healthy()}, after: []control.Status{c.after},
				ordered: did.note})
			done := make(chan int)
			go func() { done <- a.run(t.Context(), []string{c.verb}) }()
			eventually(t, "the question", func() bool { return strings.Contains(seen.String(), "[y/N] ") })
			for _, want := range c.question {
				if !strings.Contains(seen.String(), want) {
					t.Errorf("the question lacks %q: %s", want, seen)
				}
			}
			if got := did.list(); len(got) > 0 {
				t.Errorf("ordered before the answer: %q", got)
			}
			fmt.Fprint(viewer, c.answer)
			if c.answer == "y\x04" {
				fmt.Fprint(viewer, "\x04") // the first one only hands over the y
			}
			if code := <-done; code != c.code {
				t.Errorf("exit %d, want %d: %s", code, c.code, seen)
			}
			if got := did.list(); (len(got) == 1) != (c.code == exit.Done) {
				t.Errorf("ordered %q", got)
			}
			if c.code == exit.Failed {
				eventually(t, "the reason", func() bool { return strings.Contains(seen.String(), "not confirmed") })
			}
		})
	}
}
