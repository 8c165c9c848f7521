package change

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/internal/rollout"
)

// rebootRig is an app whose agent grants every stage at once, unless a test says otherwise.
type rebootRig struct {
	*clitest.Harness
	status control.Status
	answer func(rollout.Request, *rollout.Reply) // changes a reply; may be nil

	mu    sync.Mutex
	steps []string // the stages and effects, without repetitions
}

func (r *rebootRig) note(step string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Contains(r.steps, step) {
		r.steps = append(r.steps, step)
	}
}

func (r *rebootRig) noted() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return strings.Join(r.steps, " ")
}

func newRebootRig(t *testing.T) *rebootRig {
	r := &rebootRig{Harness: newTestApp(t), status: agenttest.Healthy()}
	r.status.Rollout = &control.Rollout{State: rollout.Idle}
	r.Power.Root = t.TempDir()
	r.Power.Shutdown = func(_ context.Context, poweroff bool) error {
		r.note(map[bool]string{false: "REBOOT", true: "POWEROFF"}[poweroff])
		return nil
	}
	return r
}

func (r *rebootRig) serve(t *testing.T) {
	mux := http.NewServeMux()
	mux.Handle("/", agenttest.Handler(&agenttest.Agent{Statuses: []control.Status{r.status}}))
	mux.HandleFunc("POST /v1/rollout/request", func(w http.ResponseWriter, req *http.Request) {
		var q rollout.Request
		if json.NewDecoder(req.Body).Decode(&q) != nil {
			return // the command has hung up
		}
		r.note(string(q.Stage))
		reply := rollout.Reply{Spared: q.Stage == rollout.StageLeave, Phase: map[rollout.Stage]rollout.Phase{
			rollout.StageWait: rollout.Granted, rollout.StageBegin: rollout.Changing,
			rollout.StageLeave: rollout.Changing, rollout.StageHalt: rollout.Stuck}[q.Stage]}
		if r.answer != nil {
			r.answer(q, &reply)
		}
		_ = json.NewEncoder(w).Encode(reply)
	})
	l, err := net.Listen("unix", control.SocketPath(r.RunDir))
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: mux}
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { server.Close() })
}

// requires makes a reboot required, under a profile with this reboot section.
func (r *rebootRig) requires(t *testing.T, section string) {
	r.Power.Required = func() bool { return true }
	_, profile, _ := newTestApp(t).Do(t, "profile", "new")
	profile, _, _ = strings.Cut(profile, "\nreboot:")
	dir := filepath.Join(r.RunDir, "etc")
	if err := errors.Join(os.Mkdir(dir, 0o755),
		os.WriteFile(filepath.Join(dir, "profile.yaml"), []byte(profile+"\nreboot: "+section+"\n"),
			0o600)); err != nil {
		t.Fatal(err)
	}
}

func neverGetsTheLock(_ rollout.Request, p *rollout.Reply) {
	*p = rollout.Reply{Why: "the voter b is down", Hint: "switch it on"}
}

func TestReboot(t *testing.T) {
	const whole = "wait begin leave REBOOT"
	type setup = func(*testing.T, *rebootRig)
	requires := func(section string) setup { return func(t *testing.T, r *rebootRig) { r.requires(t, section) } }
	// A board that waited for the agent would time out.
	stopped := func(state string) setup {
		return func(_ *testing.T, r *rebootRig) {
			r.status.Board.State, r.status.Members, r.answer = state, nil, neverGetsTheLock
		}
	}
	full := func(and func(*control.Status)) setup {
		return func(_ *testing.T, r *rebootRig) { r.status.Board.DiskFull = true; and(&r.status) }
	}
	running := full(func(*control.Status) {})
	const open = `{when: required, window: "02:00-03:00"}` // at Now
	for name, c := range map[string]struct {
		args        string
		setup       setup
		code        int
		steps, says string
	}{
		"plain":           {"", nil, exit.Done, whole, "Rebooting"},
		"poweroff":        {"--poweroff --yes", nil, exit.Done, "wait begin leave POWEROFF", "Powering off"},
		"a command":       {"-- echo --poweroff", nil, exit.Done, whole, "\n--poweroff\n"},
		"one that fails":  {"-- false", nil, exit.Failed, "wait begin halt", "false failed: exit status 1"},
		"no such command": {"-- no-such-program", nil, exit.BadUsage, "", `cannot run "no-such-program"`},
		"no dashes":       {"now", nil, exit.BadUsage, "", `put "--" before`},
		"bad timeout":     {"--timeout -1s", nil, exit.BadUsage, "", "must be greater than 0"},
		"not root": {"", func(_ *testing.T, r *rebootRig) { r.Service.IsRoot = func() bool { return false } },
			exit.Failed, "", "only root"},
		"no systemd": {"", func(_ *testing.T, r *rebootRig) { r.Power.Booted = func() bool { return false } },
			exit.Failed, "", "does not run systemd"},
		"no fleet": {"", func(_ *testing.T, r *rebootRig) { r.status = agenttest.NoProfile() }, exit.Refused, "",
			"systemctl reboot"},
		"no rollout status": {"", func(_ *testing.T, r *rebootRig) { r.status.Rollout = nil }, exit.Refused, "",
			"cannot coordinate the reboot"},
		"one voter": {"", func(_ *testing.T, r *rebootRig) { r.status.Members = r.status.Members[:1] }, exit.Done,
			whole,
			"The cluster will be unavailable"},
		"timeout": {"--timeout 1s", func(_ *testing.T, r *rebootRig) { r.answer = neverGetsTheLock }, exit.Timeout,
			"wait withdraw", "Waiting: the voter b is down; switch it on"},
		"one voter that is starting": {"--timeout 1ms", func(_ *testing.T, r *rebootRig) {
			r.status.Members, r.status.Fleet.Voters, r.answer = nil, 1, neverGetsTheLock
		}, exit.Timeout, "wait withdraw", "The cluster will be unavailable"},
		"a voter has just died": {"--timeout 1s", func(_ *testing.T, r *rebootRig) {
			r.status.Members[1].Healthy = new(false)
		}, exit.Timeout, "wait begin leave withdraw", "machine-2 is not healthy"},
		"refused": {"", func(_ *testing.T, r *rebootRig) {
			r.answer = func(_ rollout.Request, p *rollout.Reply) { *p = rollout.Reply{Refusal: "it was cancelled"} }
		}, exit.Refused, "wait withdraw", "it was cancelled"},
		"the lock is lost": {"-- echo", func(_ *testing.T, r *rebootRig) {
			r.answer = func(q rollout.Request, p *rollout.Reply) {
				if q.Stage == rollout.StageBegin {
					p.Phase = ""
				}
			}
		}, exit.Failed, "wait begin withdraw", "no longer holds the rollout lock"},
		"systemd refuses": {"", func(_ *testing.T, r *rebootRig) {
			r.Power.Shutdown = func(context.Context, bool) error { return errors.New("inhibited") }
		}, exit.Failed, "wait begin leave withdraw", "inhibited"},

		"a full disk has stopped etcd": {"--timeout 1s", stopped("disk/full"), exit.Done, "REBOOT", "Rebooting"},
		"a read-only one":              {"--timeout 1s", stopped("disk/read-only"), exit.Done, "REBOOT", "Rebooting"},
		"a disk that hangs":            {"--timeout 1s", stopped("disk/hangs"), exit.Refused, "", "disk is not responding"},
		"a standby's full disk": {"", full(func(s *control.Status) { s.Board.Role = "standby" }), exit.Done, "REBOOT",
			"Rebooting"},
		"a running voter's full disk": {"", running, exit.Done, whole, "Rebooting"},
		"the only voter's": {"", full(func(s *control.Status) { s.Members = s.Members[:1] }), exit.Refused, "",
			"disk is full"},
		"that of one of two voters": {"", full(func(s *control.Status) { s.Members = s.Members[:2] }), exit.Refused, "",
			"disk is full"},
		"a full disk and a dead voter": {"--timeout 1s", full(func(s *control.Status) { s.Members[1].Healthy = new(false) }),
			exit.Refused, "", "disk is full"},
		"a command on a full disk": {"-- true", running, exit.Refused, "", "disk is full"},
		"the timer on a full disk": {"--if-required", func(t *testing.T, r *rebootRig) {
			r.requires(t, open)
			running(t, r)
		}, exit.Refused, "", "disk is full"},

		"not required": {"--if-required", nil, exit.Done, "", "no reboot is required"},
		"no profile": {"--if-required", func(_ *testing.T, r *rebootRig) {
			r.Power.Required = func() bool { return true }
		}, exit.Done, "", "no profile"},
		"not allowed":   {"--if-required", requires("{when: never}"), exit.Done, "", "reboot.when: never"},
		"allowed":       {"--if-required", requires("{when: required}"), exit.Done, whole, "Rebooting"},
		"in the window": {"--if-required", requires(open), exit.Done, whole, "Rebooting"},
		"before it": {"--if-required", requires(`{when: required, window: "03:00-05:00"}`), exit.Done, "",
			"postponed until reboot.window (03:00-05:00), and will then start automatically. The time is now 02:30"},
		"the clock was never set": {"--if-required", func(t *testing.T, r *rebootRig) {
			r.requires(t, open)
			r.Power.ClockSet = func() bool { return false }
		}, exit.Done, "", "warning: a required reboot is postponed: this board's clock has never been set"},
		"the window closes meanwhile": {"--if-required", func(t *testing.T, r *rebootRig) {
			r.requires(t, open)
			r.Now = func() time.Time { return agenttest.Now.Add(time.Duration(len(r.noted())) * time.Hour) }
		}, exit.Done, "wait withdraw", "postponed until reboot.window"},
		"the timer on a halted board": {"--if-required", func(t *testing.T, r *rebootRig) {
			r.requires(t, open)
			r.status.Rollout.Text = "the rollout is halted"
			r.status.Rollout.Boards = []rollout.BoardProgress{{Name: "machine-1", Step: "halted"}}
		}, exit.Refused, "", "halted"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRebootRig(t)
			if c.setup != nil {
				c.setup(t, r)
			}
			r.serve(t)
			code, out, errs := r.Do(t, strings.Fields("reboot "+c.args)...)
			if code != c.code || r.noted() != c.steps || !strings.Contains(out+errs, c.says) {
				t.Errorf("exit %d after %q; want %d after %q, and %q in:\n%s%s", code, r.noted(), c.code, c.steps,
					c.says,
					out, errs)
			}
		})
	}
}

func TestRebootWithoutAgent(t *testing.T) {
	if code, _, errs := newTestApp(t).Do(t, "reboot"); code != exit.NoAgent ||
		!strings.Contains(errs, "systemctl reboot") {
		t.Errorf("exit %d: %s", code, errs)
	}
}

// An interruption frees the lock only while the command has not started.
func TestRebootInterrupted(t *testing.T) {
	for _, c := range []struct{ args, steps string }{
		{"reboot", "wait begin leave withdraw"},
		{"reboot -- true", "wait begin leave halt"},
	} {
		r := newRebootRig(t)
		ctx, interrupt := context.WithCancel(t.Context())
		r.answer = func(q rollout.Request, _ *rollout.Reply) {
			if q.Stage == rollout.StageLeave {
				interrupt()
			}
		}
		r.serve(t)
		if code := r.Run(ctx, strings.Fields(c.args)); code != exit.Failed || r.noted() != c.steps {
			t.Errorf("%s: exit %d after %q, want %q", c.args, code, r.noted(), c.steps)
		}
		interrupt()
	}
}

func TestRebootCommandKeepsItsPipelines(t *testing.T) {
	r := newRebootRig(t)
	r.serve(t)
	if code, _, errs := r.Do(t, "reboot", "--", "sh", "-c", "yes | head -n 1"); code != exit.Done || errs != "" {
		t.Errorf("exit %d: %s", code, errs)
	}
}
