package start

import (
	"context"
	"errors"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/agent"
	"muster/agent/control"
	"muster/agent/placing"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/systemd"
)

func TestJoinBadProfileListsAllProblems(t *testing.T) {
	path := filepath.Join(t.TempDir(), "bad.yaml")
	if err := os.WriteFile(path, []byte("cluster: lab\nboards: three\nvoters: 2\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, mode := range []string{"--foreground", "--no-wait"} {
		a := newTestApp(t)
		code, out, errs := a.Do(t, "join", mode, "--profile", path)
		if code != exit.BadUsage || out != "" {
			t.Errorf("%s: exit %d, stdout %q", mode, code, out)
		}
		for _, want := range []string{path + ":2: boards: ", path + ":3: voters: ", "secret: is missing",
			"agent: join: the profile is not valid: 3 problems\n", "  hint: "} {
			if !strings.Contains(errs, want) {
				t.Errorf("%s: stderr lacks %q:\n%s", mode, want, errs)
			}
		}
		if made, _ := filepath.Glob(filepath.Join(a.RunDir, "*")); len(made) > 0 {
			t.Errorf("%s: made %q", mode, made)
		}
	}
}

// An idle agent looks for a profile every few seconds, and says "no profile" until then.
func TestJoinDoesNotDenyTheProfileThatItPlaced(t *testing.T) {
	idle := control.Status{Board: control.Board{State: "idle/no-profile", Why: "no profile: this board is idle"}}
	for timeout, later := range map[string][]control.Status{"1m": {agenttest.Healthy()}, "2s": nil} {
		a := newTestApp(t)
		agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: append([]control.Status{idle, idle}, later...)})
		a.Global.RunDir = a.RunDir
		limit, _ := time.ParseDuration(timeout)
		err := groupOf(a).awaitRole(t.Context(), limit, "", a.ProgressLines())
		if later == nil && (err == nil || !strings.Contains(err.Error(), profileUnread)) || later != nil && err != nil {
			t.Errorf("within %s: %v", timeout, err)
		}
		if strings.Contains(strings.ToLower(a.Out.String()), "no profile") {
			t.Errorf("within %s:\n%s", timeout, a.Out)
		}
	}
	bad := idle
	bad.Board.Holding, bad.Board.Why = true, "profile.yaml: permission denied"
	if early, late := joinProgress(bad, time.Second), joinProgress(bad, time.Minute); early != "" ||
		late != bad.Board.Why {
		t.Errorf("a profile that stays unusable: first %q, then %q", early, late)
	}
	if got := joinProgress(idle, time.Minute); got != "The agent has not read the profile yet" {
		t.Errorf("a profile that stays unread: %q", got)
	}
}

func TestJoinService(t *testing.T) {
	late := agenttest.Founding()
	late.Board.Hint = ""
	for name, c := range map[string]struct {
		status    []control.Status
		args      string
		code      int
		installed bool
		installs  bool
		noSystemd bool
		hidden    bool // this program is where the service cannot see it
		startErr  error
		out, err  string
	}{
		"no systemd": {noSystemd: true, code: exit.Failed,
			err: "this host does not run systemd\n  hint: to run the agent without systemd, use \"agent join --profile FILE --foreground\""},
		"no service": {args: "--no-wait", code: exit.Done, installs: true,
			out: "Installed the profile. The service is running"},
		"hidden program": {hidden: true, code: exit.Refused,
			err: "the service does not see what is in /root\n  hint: move it"},
		"start fails": {installed: true, startErr: errors.New("unit is masked"), code: exit.Failed,
			err: "agent: join: cannot start the service: unit is masked"},
		"no wait": {installed: true, args: "--no-wait", code: exit.Done,
			out: "Installed the profile. The service is running"},
		"place found": {installed: true, status: []control.Status{agenttest.Founding(), agenttest.Healthy()},
			code: exit.Done,
			out:  "This board is a voter of cluster lab"},
		"timed out": {installed: true, args: "--timeout 300ms", status: []control.Status{agenttest.Founding()},
			code: exit.Timeout,
			err: "agent: join: timed out after 300ms: 2 boards here, 3 are needed; switch on one more " +
				"(waiting for one more board)\n  hint: switch on another board"},
		"without a hint": {installed: true, args: "--timeout 300ms", status: []control.Status{late}, code: exit.Timeout,
			err: "  hint: the service keeps running"},
		"quorum lost": {installed: true, args: "--timeout 300ms", status: []control.Status{agenttest.QuorumLost()},
			code: exit.Timeout, err: "waiting for machine-2, machine-3"},
		"agent is silent": {installed: true, args: "--timeout 300ms", code: exit.Timeout,
			err: "the agent is not responding\n  hint: check its log with \"journalctl -u muster\""},
	} {
		t.Run(name, func(t *testing.T) {
			a := newTestApp(t)
			if c.status != nil {
				agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: c.status})
			}
			started, installs, readable := 0, false, false
			a.Service.State = func(context.Context) (systemd.State, error) {
				if c.noSystemd {
					return systemd.State{}, systemd.ErrNoSystemd
				}
				return systemd.State{Load: "not-found"}, nil
			}
			a.Service.Runnable = func(bin string) error {
				if c.hidden {
					return &systemd.RefusedError{Why: bin + ": the service does not see what is in /root",
						Hint: "move it"}
				}
				return nil
			}
			a.Service.Install = func(context.Context, string) (bool, error) {
				if _, err := os.Stat(placing.ProfilePath(a.Global.ConfigDir)); err != nil {
					t.Errorf("installed before the profile is in place: %v", err)
				}
				installs = true
				return true, nil
			}
			placed := a.Daemon.Place
			a.Daemon.Place = func(configDir, stateDir, file string) (bool, error) {
				readable = installs
				return placed(configDir, stateDir, file)
			}
			a.Service.Installed = func(context.Context) (bool, error) { return c.installed, nil }
			a.Service.EnableStart = func(context.Context, bool) error { started++; return c.startErr }
			code, out, errs := a.Do(t, append([]string{"join", "--profile", clitest.WriteProfile(t, "lab")},
				strings.Fields(c.args)...)...)
			if code != c.code || !strings.Contains(out, c.out) || !strings.Contains(errs, c.err) {
				t.Errorf("exit %d, want %d\nstdout: %s\nstderr: %s", code, c.code, out, errs)
			}
			refused := c.noSystemd || c.hidden
			if refused == (started == 1) || installs != c.installs || readable != installs {
				t.Errorf("started %d times, installed: %v, for the account that this made: %v", started, installs,
					readable)
			}
			if _, err := os.Stat(placing.ProfilePath(a.Global.ConfigDir)); (err == nil) == refused {
				t.Errorf("profile placed: %v, refused: %v", err == nil, refused)
			}
			if code == exit.Done && errs != "" {
				t.Errorf("stderr: %s", errs)
			}
		})
	}
}

func TestJoinAgainChangesNothing(t *testing.T) {
	a := newTestApp(t)
	path := clitest.WriteProfile(t, "lab")
	did := new(clitest.Steps)
	agenttest.Serve(t, a.RunDir,
		&agenttest.Agent{Statuses: []control.Status{agenttest.RunsWith(t, path)}, OnRequest: did.Note})
	a.Service.Installed = func(context.Context) (bool, error) { return true, nil }
	var restarts []bool
	a.Service.EnableStart = func(_ context.Context, restart bool) error {
		restarts = append(restarts, restart)
		return nil
	}
	for range 2 {
		if code, _, errs := a.Do(t, "join", "--profile", path); code != exit.Done {
			t.Fatalf("exit %d: %s", code, errs)
		}
	}
	// A voter restarts under the restart lock: all boards may be joined in the same minute.
	if !slices.Equal(restarts, []bool{false, false}) || !slices.Equal(did.List(), []string{"restart"}) {
		t.Errorf("service restarts %v, requests %v; a voter is asked to restart, for a changed profile only", restarts,
			did.List())
	}
	if !strings.Contains(a.Out.String(), "already installed") {
		t.Errorf("stdout:\n%s", a.Out)
	}
}

// An earlier join put the profile in place and was cut off before the service
// was restarted.
func TestJoinFinishesACutOffOne(t *testing.T) {
	a := newTestApp(t)
	path := clitest.WriteProfile(t, "lab")
	before, after := agenttest.RunsWith(t, clitest.WriteProfile(t, "lab")), agenttest.RunsWith(t, path)
	before.Board.Role, before.Board.State = "standby", "join/standby"
	f := agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{before}})
	a.Service.Installed = func(context.Context) (bool, error) { return true, nil }
	ctx, cancel := context.WithCancel(t.Context())
	a.Service.EnableStart = func(ctx context.Context, _ bool) error { cancel(); return ctx.Err() }
	if code := a.Run(ctx, []string{"join", "--profile", path}); code != exit.Failed ||
		!strings.Contains(a.Err.String(), "interrupted while starting the service\n  hint: run the same "+
			"command again") {
		t.Errorf("exit %d: %s", code, a.Err)
	}
	restarted := false
	a.Service.EnableStart = func(_ context.Context, restart bool) error {
		restarted = restart
		f.Says(after)
		return nil
	}
	if code, out, errs := a.Do(t, "join", "--profile", path); code != exit.Done || !restarted ||
		!strings.Contains(out, "Restarted the service, which was still using an older one") {
		t.Errorf("exit %d, restarted: %v\n%s%s", code, restarted, out, errs)
	}
}

// Neither a pipe nor a terminal gets anything but plain lines.
func TestJoinWritesPlainLines(t *testing.T) {
	viewer, terminal := clitest.OpenTerminal(t)
	seen := clitest.WatchTerminal(t, viewer, terminal)
	for name, out := range map[string]io.Writer{"pipe": new(clitest.Buffer), "terminal": terminal} {
		a := newTestApp(t)
		a.Environ, a.Stdout = append(a.Environ, "TERM=xterm"), out
		agenttest.Serve(t, a.RunDir,
			&agenttest.Agent{Statuses: []control.Status{agenttest.Founding(), agenttest.Healthy()}})
		a.Service.Installed = func(context.Context) (bool, error) { return true, nil }
		a.Service.EnableStart = func(context.Context, bool) error { return nil }
		if code := a.Run(t.Context(),
			[]string{"join", "--profile", clitest.WriteProfile(t, "lab")}); code != exit.Done {
			t.Fatalf("%s: exit %d: %s", name, code, a.Err)
		}
		text := func() string { return seen.String() }
		if b, ok := out.(*clitest.Buffer); ok {
			text = b.String
		}
		clitest.Eventually(t, name,
			func() bool { return strings.Contains(text(), "This board is a voter of cluster lab") })
		if strings.ContainsAny(strings.ReplaceAll(text(), "\r\n", "\n"), "\x1b\r\b") {
			t.Errorf("%s: %q", name, text())
		}
	}
}

// A voter whose agent runs with another profile is done when it runs with this one.
func TestJoinOfAVoterWaitsForTheRestartLock(t *testing.T) {
	a, did := newTestApp(t), new(clitest.Steps)
	path := clitest.WriteProfile(t, "lab")
	before, after := agenttest.RunsWith(t, clitest.WriteProfile(t, "lab")), agenttest.RunsWith(t, path)
	agenttest.Serve(t, a.RunDir,
		&agenttest.Agent{Statuses: []control.Status{before}, After: []control.Status{before, after},
			OnRequest: did.Note})
	a.Service.Installed = func(context.Context) (bool, error) { return true, nil }
	a.Service.EnableStart = func(_ context.Context, restart bool) error {
		if restart {
			t.Error("the service of a voter is restarted under its feet")
		}
		return nil
	}
	code, out, errs := a.Do(t, "join", "--profile", path, "--timeout", "20s")
	if code != exit.Done || !strings.Contains(out, "as soon as that is safe for the cluster") ||
		!slices.Equal(did.List(),
			[]string{"restart"}) {
		t.Errorf("exit %d, requests %v\n%s%s", code, did.List(), out, errs)
	}
}

// An agent that listens but gives no status may run a voter that the cluster cannot spare.
func TestJoinRestartsNoAgentOfUnknownRole(t *testing.T) {
	for name, c := range map[string]struct {
		unanswered int
		flags      []string
		code       int
		atOnce     bool
		requests   []string
		says       string
	}{
		"it answers late": {2, nil, exit.Done, false, []string{"restart"}, "as soon as that is safe for the cluster"},
		"it never answers": {math.MaxInt, []string{"--timeout", "300ms"}, exit.Timeout, false, nil,
			"agent service restart --now"},
		"--instead takes no lock": {math.MaxInt, []string{"--instead", "--timeout", "300ms"}, exit.Done, true, nil,
			"The service is running"},
	} {
		t.Run(name, func(t *testing.T) {
			a, did, path := newTestApp(t), new(clitest.Steps), clitest.WriteProfile(t, "lab")
			agenttest.Serve(t, a.RunDir,
				&agenttest.Agent{Statuses: []control.Status{agenttest.RunsWith(t, path)}, Unanswered: c.unanswered,
					OnRequest: did.Note})
			a.Service.Installed = func(context.Context) (bool, error) { return true, nil }
			restarted := false
			a.Service.EnableStart = func(_ context.Context, restart bool) error {
				restarted = restart
				return nil
			}
			code, out, errs := a.Do(t, append([]string{"join", "--profile", path, "--no-wait"}, c.flags...)...)
			if code != c.code || restarted != c.atOnce || !slices.Equal(did.List(), c.requests) ||
				!strings.Contains(out+errs, c.says) {
				t.Errorf("exit %d, restarted %v, requests %v\n%s%s", code, restarted, did.List(), out, errs)
			}
		})
	}
}

// The hint says to run the command again, which finds the file already in place.
func TestJoinAgainAfterAnUnansweredStatus(t *testing.T) {
	a, did, path := newTestApp(t), new(clitest.Steps), clitest.WriteProfile(t, "lab")
	f := agenttest.Serve(t, a.RunDir,
		&agenttest.Agent{Statuses: []control.Status{agenttest.RunsWith(t, clitest.WriteProfile(t, "lab"))},
			Unanswered: math.MaxInt, OnRequest: did.Note})
	a.Service.Installed = func(context.Context) (bool, error) { return true, nil }
	a.Service.EnableStart = func(_ context.Context, restart bool) error {
		if restart {
			t.Error("the service was restarted without the restart lock")
		}
		return nil
	}
	for run := range 2 {
		code, out, errs := a.Do(t, "join", "--profile", path, "--no-wait", "--timeout", "300ms")
		if code != exit.Timeout || !strings.Contains(errs, "run the same command again") {
			t.Errorf("run %d: exit %d\n%s%s", run, code, out, errs)
		}
	}
	f.Mu.Lock()
	f.Unanswered = 2
	f.Mu.Unlock()
	if code, out, errs := a.Do(t, "join", "--profile", path, "--no-wait"); code != exit.Done ||
		!slices.Equal(did.List(), []string{"restart"}) {
		t.Errorf("exit %d, requests %v\n%s%s", code, did.List(), out, errs)
	}
}

// Only a voter that gives up TLS restarts without the restart lock.
func TestJoinWithoutTLS(t *testing.T) {
	for name, c := range map[string]struct {
		plain  []int // members that are listed without TLS; 0 is this board
		atOnce bool
	}{
		"TLS is turned off":             {nil, true},
		"the others have turned it off": {[]int{1, 2}, true},
		"a switch to TLS is taken back": {[]int{0, 1}, false},
		"the fleet has no TLS":          {[]int{0, 1, 2}, false},
	} {
		t.Run(name, func(t *testing.T) {
			a, did, path := newTestApp(t), new(clitest.Steps), clitest.WriteProfile(t, "lab")
			before := agenttest.RunsWith(t, path)
			for _, i := range c.plain {
				urls := before.Members[i].PeerURLs
				urls[0] = strings.Replace(urls[0], "https", "http", 1)
			}
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, []byte(strings.Replace(string(text), "tls: true", "tls: false", 1)),
				0o600); err != nil {
				t.Fatal(err)
			}
			agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{before}, OnRequest: did.Note})
			a.Service.Installed = func(context.Context) (bool, error) { return true, nil }
			restarted := false
			a.Service.EnableStart = func(_ context.Context, restart bool) error {
				restarted = restart
				return nil
			}
			code, out, errs := a.Do(t, "join", "--profile", path, "--no-wait")
			if code != exit.Done || restarted != c.atOnce || slices.Contains(did.List(), "restart") == c.atOnce ||
				strings.Contains(out, "disables TLS") != c.atOnce {
				t.Errorf("exit %d, restarted %v, requests %v\n%s%s", code, restarted, did.List(), out, errs)
			}
		})
	}
}

// A board that has left stays out, however often its agent starts, until it is told.
func TestJoinBringsABoardBack(t *testing.T) {
	a := newTestApp(t)
	did := new(clitest.Steps)
	agenttest.Serve(t, a.RunDir,
		&agenttest.Agent{Statuses: []control.Status{agenttest.Gone()}, After: []control.Status{agenttest.Emptied()},
			OnRequest: did.Note})
	path := clitest.WriteProfile(t, "lab")
	if _, err := a.Daemon.Place(filepath.Join(a.RunDir, "etc"), filepath.Join(a.RunDir, "state"), path); err != nil {
		t.Fatal(err)
	}
	a.Service.Installed = func(context.Context) (bool, error) { return true, nil }
	a.Service.EnableStart = func(context.Context, bool) error { return nil }
	code, out, errs := a.Do(t, "join", "--profile", path, "--timeout", "20s")
	if code != exit.Done || !strings.Contains(out, "This board had left the fleet, and is now rejoining it") ||
		!slices.Equal(did.List(), []string{"join"}) {
		t.Errorf("exit %d\nstdout: %s\nstderr: %s", code, out, errs)
	}
}

// An agent that gives no status after the start may be that of a board that has left.
func TestJoinBringsABusyBoardBack(t *testing.T) {
	for name, c := range map[string]struct {
		unanswered int
		timeout    string
		requests   []string
		says       string
	}{
		"it answers late":  {2, "1m", []string{"join"}, "is now rejoining it"},
		"it never answers": {math.MaxInt, "300ms", nil, "If this board had left the fleet, run the same command again"},
	} {
		t.Run(name, func(t *testing.T) {
			a, did, path := newTestApp(t), new(clitest.Steps), clitest.WriteProfile(t, "lab")
			if _, err := a.Daemon.Place(filepath.Join(a.RunDir, "etc"), filepath.Join(a.RunDir, "state"),
				path); err != nil {
				t.Fatal(err)
			}
			a.Service.Installed = func(context.Context) (bool, error) { return true, nil }
			a.Service.EnableStart = func(context.Context, bool) error {
				agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{agenttest.Gone()},
					After:      []control.Status{agenttest.Emptied()},
					Unanswered: c.unanswered, OnRequest: did.Note})
				return nil
			}
			code, out, errs := a.Do(t, "join", "--profile", path, "--no-wait", "--timeout", c.timeout)
			if code != exit.Done || !slices.Equal(did.List(), c.requests) || !strings.Contains(out+errs, c.says) {
				t.Errorf("exit %d, requests %v\n%s%s", code, did.List(), out, errs)
			}
		})
	}
}

func TestJoinInterruptedBeforeAStatus(t *testing.T) {
	a := newTestApp(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	a.Service.Installed = func(context.Context) (bool, error) { return true, nil }
	a.Service.EnableStart = func(context.Context, bool) error {
		agenttest.Serve(t, a.RunDir, &agenttest.Agent{Unanswered: math.MaxInt})
		cancel()
		return nil
	}
	if code := a.Run(ctx, []string{"join", "--no-wait", "--profile",
		clitest.WriteProfile(t, "lab")}); code != exit.Failed {
		t.Errorf("exit %d", code)
	}
}

func TestJoinInterrupted(t *testing.T) {
	a := newTestApp(t)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{agenttest.Founding()}})
	a.Service.Installed = func(context.Context) (bool, error) { return true, nil }
	a.Service.EnableStart = func(context.Context, bool) error { return nil }
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	done := make(chan int)
	go func() { done <- a.Run(ctx, []string{"join", "--profile", clitest.WriteProfile(t, "lab")}) }()
	clitest.Eventually(t, "progress", func() bool { return strings.Contains(a.Out.String(), "2 boards here") })
	cancel()
	if code := <-done; code != exit.Failed || !strings.Contains(a.Err.String(),
		"agent: join: interrupted\n  hint: the service keeps running") {
		t.Errorf("exit %d: %s", code, a.Err)
	}
}

func TestJoin_ProfileFromInput(t *testing.T) {
	text, err := os.ReadFile(clitest.WriteProfile(t, "lab"))
	if err != nil {
		t.Fatal(err)
	}
	for _, mode := range []string{"--no-wait", "--foreground"} {
		a := newTestApp(t)
		installed, again := placing.ProfilePath(a.RunDir+"/etc"), []string(nil)
		a.Service.Installed = func(context.Context) (bool, error) { return true, nil }
		a.Service.EnableStart = func(context.Context, bool) error { return nil }
		a.Daemon.RunAgent = func(context.Context, agent.Config) error { return agent.ErrRestart }
		a.Daemon.Exec = func(_ string, args, _ []string) error { again = args; return os.ErrClosed }
		_, _, errs := a.Piped(t, string(text), "join --profile - "+mode)
		if got, err := os.ReadFile(installed); string(got) != string(text) {
			t.Errorf("%s: the profile is not installed: %v: %s", mode, err, errs)
		}
		if mode == "--foreground" && !slices.Contains(again, installed) {
			t.Errorf("the agent restarts as %q", again)
		}
	}
}
