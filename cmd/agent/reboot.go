package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/trial"
	"muster/internal/quote"
	"muster/internal/rollout"
	"muster/systemd"
)

// hostPower is what "agent reboot" reads of this host and does to it.
type hostPower struct {
	booted   func() bool // by systemd
	required func() bool
	clockSet func() bool
	root     string // of the file system with dpkg's locks; "" is /
	shutdown func(ctx context.Context, poweroff bool) error
}

func newHostPower() hostPower {
	return hostPower{booted: systemd.Booted, required: rebootRequired, clockSet: clockWasSet, shutdown: systemd.Shutdown}
}

type rebootOptions struct {
	ifRequired, poweroff bool
	timeout              time.Duration // 0: none
	command              []string
	id                   string       // Change.ID of a signed order; "": the reboot was asked for on this board
	beforeReboot         func() error // nil, or called once the board is spared, just before it goes down
}

func (a *app) rebootVerb() *cobra.Command {
	var o rebootOptions
	cmd := &cobra.Command{
		Use:   "reboot [flags] [-- COMMAND]",
		Short: "Reboot this board when the cluster can spare it",
		Long: `Waits for this board's turn, hands over leadership, and reboots. The command is
safe to run on all boards at once: the next board reboots when this one is back
and healthy. It needs root, and asks for no confirmation. It also waits while
apt or dpkg is at work on this board.

COMMAND runs in the board's turn, before the reboot. If it fails, the board does
not reboot, no other board follows, and the exit code is 1.

With --if-required the board reboots only if /run/reboot-required or Armbian's
/run/.reboot_required exists, the profile has "reboot.when: required", and
reboot.window is open. Otherwise the exit code is 0. muster-reboot.timer runs
that every quarter of an hour.`,
		Example: `  sudo agent reboot
  sudo agent reboot -- apt-get -y full-upgrade
  sudo agent reboot --poweroff`,
		GroupID: groupChange,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 && cmd.ArgsLenAtDash() != 0 {
				return usage(`put "--" before a command, as in "agent reboot -- apt-get -y full-upgrade"`,
					"takes no argument, got %q", args[0])
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			o.command = args
			return a.reboot(cmd.Context(), o)
		},
	}
	f := cmd.Flags()
	f.BoolVar(&o.ifRequired, "if-required", false, "only if the system needs a reboot and the profile allows one now")
	f.BoolVar(&o.poweroff, "poweroff", false, "power the board off instead")
	f.DurationVar(&o.timeout, "timeout", 0, "how long to wait for the turn (default: as long as it takes)")
	f.BoolP("yes", "y", false, "accepted for scripts; the command asks nothing")
	return cmd
}

// reboot takes this board down in its turn. It returns when the shutdown has begun, or with ifRequired when no reboot
// is due.
func (a *app) reboot(ctx context.Context, o rebootOptions) error {
	if err := a.checkReboot(o); err != nil {
		return err
	}
	r := rebooting{app: a, rebootOptions: o, agent: a.client(), say: a.progressLines(),
		dpkg:    dpkgLocks{root: a.power.root},
		attempt: trial.New(rollout.Change{ID: cmp.Or(o.id, rollout.LocalReboot), Kind: rollout.Reboot})}
	err := r.run(ctx)
	var notDue notDueError
	if errors.As(err, &notDue) {
		return a.sayNotDue(notDue)
	}
	return err
}

// checkReboot refuses what would otherwise fail under the lock.
func (a *app) checkReboot(o rebootOptions) error {
	if o.timeout < 0 {
		return usage("give a duration such as 90s or 5m", "--timeout %v: must be above 0", o.timeout)
	}
	if !a.service.isRoot() {
		return &failure{code: exitFailed, err: errors.New("only root may reboot the board"), hint: "run it with sudo"}
	}
	if len(o.command) > 0 {
		if _, err := exec.LookPath(o.command[0]); err != nil {
			return usage(`give a program and its arguments; for a line of shell, use: -- sh -c 'LINE'`,
				"cannot run %q: %w", o.command[0], errors.Unwrap(err))
		}
	}
	if !a.power.booted() {
		return &failure{code: exitFailed, err: systemd.ErrNoSystemd,
			hint: `stop the agent, which hands leadership over, and reboot the host in its own way`}
	}
	return nil
}

// rebooting is one run of "agent reboot".
type rebooting struct {
	*app
	rebootOptions
	agent   *control.Client
	attempt trial.Attempt
	say     func(string)
	dpkg    dpkgLocks

	policy   rebootPolicy // ifRequired
	deadline time.Time    // zero: none
	waitsFor string       // the last reason that was shown
	changed  bool         // the command has started, so the lock must stay whatever happens
}

func (r *rebooting) run(ctx context.Context) error {
	if err := r.due(""); err != nil {
		return err
	}
	if err := r.announce(ctx); err != nil {
		return err
	}
	ctx, stop := untilSignal(ctx)
	defer stop()
	if r.timeout > 0 {
		r.deadline = time.Now().Add(r.timeout)
	}
	if err := r.awaitDpkg(ctx); err != nil {
		return err
	}
	defer r.dpkg.release()
	if err := r.lead(ctx); err != nil {
		return r.giveUp(context.WithoutCancel(ctx), err)
	}
	if r.unattended() && r.service.underJournal() {
		// Nobody at the board expects this reboot, so the unit keeps dpkg out until systemd stops it.
		select {
		case <-ctx.Done():
		case <-time.After(shutdownPatience):
		}
	}
	return nil
}

// shutdownPatience covers the 30 s for which unattended-upgrades may delay a shutdown.
const shutdownPatience = time.Minute

// unattended reports whether the timer or a signed order asks for the reboot.
func (o rebootOptions) unattended() bool { return o.ifRequired || o.id != "" }

// awaitDpkg waits before the board asks for its turn, so that a long run of apt holds up no other board.
func (r *rebooting) awaitDpkg(ctx context.Context) error {
	for tick := time.Tick(pollEvery); ; {
		why := r.dpkg.busy(false)
		if why == "" {
			return nil
		}
		r.showWait(rollout.Reply{Why: why})
		if err := cmp.Or(r.due(""), r.timedOut()); err != nil {
			return err
		}
		select {
		case <-tick:
		case <-ctx.Done():
			return rebootInterrupted()
		}
	}
}

func rebootInterrupted() error {
	return &failure{code: exitFailed, err: errors.New("interrupted"), hint: "nothing was changed"}
}

// timedOut returns an error once --timeout has passed with nothing changed.
func (r *rebooting) timedOut() error {
	if r.changed || r.deadline.IsZero() || time.Now().Before(r.deadline) {
		return nil
	}
	return &failure{code: exitTimeout, hint: `nothing was changed; "agent rollout" shows the state`,
		err: fmt.Errorf("after %v: %s", r.timeout, cmp.Or(r.waitsFor, "it is not this board's turn yet"))}
}

// due returns a notDueError if the reboot is conditional and must not happen now. run is Reply.Run.
func (r *rebooting) due(run string) error {
	if !r.ifRequired {
		return nil
	}
	return r.policy.check(r.app, run)
}

// announce makes sure that an agent answers, and says what the reboot will cost.
func (r *rebooting) announce(ctx context.Context) error {
	s, err := r.agent.Status(ctx)
	if err != nil {
		f := asFailure("", err, true)
		if f.code == exitNoAgent {
			f.hint = `"systemctl status muster" says why; "systemctl reboot" reboots without asking the cluster`
		}
		return f
	}
	switch {
	case s.Fleet == nil:
		return &failure{code: exitRefused, err: errors.New("this board belongs to no fleet"),
			hint: `there is no turn to wait for; use "systemctl reboot"`}
	case s.Rollout == nil:
		return &failure{code: exitRefused, err: errors.New("the agent that runs cannot take part in rollouts"),
			hint: `"agent status" says why; after an upgrade, "agent service restart" starts the new version`}
	case r.unattended() && slices.Contains(s.Rollout.Boards,
		rollout.BoardProgress{Name: s.Board.Name, Step: string(rollout.StepHalted)}):
		// A reboot takes the lock over and frees it. Only a person on this board may decide that.
		return &failure{code: exitRefused, err: errors.New(s.Rollout.Text), hint: s.Rollout.Hint}
	}
	voters := 0
	for _, m := range s.Members {
		if !m.Learner {
			voters++
		}
	}
	if cmp.Or(voters, s.Fleet.Voters) == 1 && s.Board.Role != "standby" { // without a quorum no member is known
		r.say("this board is the only voter, so the cluster stops until it is back")
	}
	return nil
}

// lead takes the trial through its stages, up to the shutdown.
func (r *rebooting) lead(ctx context.Context) error {
	err := r.await(ctx, rollout.StageWait, func(p rollout.Reply) bool { return p.Phase == rollout.Granted })
	if err != nil {
		return err
	}
	r.say("it is this board's turn")
	err = r.await(ctx, rollout.StageBegin, func(p rollout.Reply) bool { return p.Phase == rollout.Changing })
	if err != nil {
		return err
	}
	if len(r.command) > 0 {
		r.say("running " + r.commandLine())
		err := r.attempt.During(ctx, r.agent, rollout.StageBegin, func() error { return r.runCommand(ctx) })
		if err != nil {
			return err
		}
	}
	if err := r.await(ctx, rollout.StageLeave, func(p rollout.Reply) bool { return p.Spared }); err != nil {
		return err
	}
	return r.attempt.During(ctx, r.agent, rollout.StageLeave, func() error { return r.goDown(ctx) })
}

// await repeats a stage until reached is true and dpkg is idle, and shows what the board waits for.
func (r *rebooting) await(ctx context.Context, stage rollout.Stage, reached func(rollout.Reply) bool) (err error) {
	first := true // the first reply is older than the request
	_, interrupted := r.attempt.Until(ctx, r.agent, stage, "", func(p rollout.Reply, silent error) bool {
		if silent != nil {
			p.Why = "the agent does not answer"
		} else if err = lostTurn(stage, p); err != nil {
			return true
		}
		if p.Spared {
			p.Why, p.Hint = r.rollCall(ctx), ""
			p.Spared = p.Why == ""
		}
		if !r.changed {
			if err = r.due(p.Run); err != nil {
				return true
			}
		}
		if silent == nil && reached(p) {
			// apt may have started since the last look. From the last stage on, it cannot.
			why := r.dpkg.busy(stage == rollout.StageLeave)
			if why == "" {
				return true
			}
			r.showWait(rollout.Reply{Why: why})
		} else if !first && (silent != nil || stage != rollout.StageBegin) {
			r.showWait(p)
		}
		first = false
		err = r.timedOut()
		return err != nil
	})
	if interrupted != nil {
		return rebootInterrupted()
	}
	return err
}

// rollCall asks every member, and returns why the board must stay up, or "". The agent goes by gossip, which needs
// seconds to miss a board.
func (r *rebooting) rollCall(ctx context.Context) string {
	s, err := r.agent.Status(ctx)
	if err != nil || s.Members == nil {
		return "no quorum of the cluster answers this board"
	}
	for _, m := range s.Members {
		if own := m.Board != nil && *m.Board == s.Board.ID; !own && (m.Healthy == nil || !*m.Healthy) {
			return "the cluster cannot spare this board: " + cmp.Or(m.Name, m.ID) + " is not healthy"
		}
	}
	return ""
}

// lostTurn returns an error if the reply shows that this attempt cannot go on.
func lostTurn(stage rollout.Stage, p rollout.Reply) error {
	switch {
	case p.Refusal != "":
		return &failure{code: exitRefused, err: errors.New(p.Refusal), hint: `"agent rollout" shows the state; ` +
			`"agent rollout resume" allows reboots again after a cancellation, and "systemctl stop muster-reboot" ` +
			`ends an automatic reboot that waits`}
	case stage != rollout.StageWait && p.Phase != rollout.Granted && p.Phase != rollout.Changing:
		return &failure{code: exitFailed, err: errors.New("this board has lost its turn"),
			hint: `the reboot was cancelled, or this command was suspended; run it again`}
	}
	return nil
}

func (r *rebooting) showWait(p rollout.Reply) {
	if p.Why == "" || p.Why == r.waitsFor {
		return
	}
	r.waitsFor = p.Why
	if p.Hint != "" {
		p.Why += "; " + p.Hint
	}
	r.say("waiting: " + p.Why)
}

func (r *rebooting) commandLine() string {
	line := quote.Shell(r.command[0])
	for _, arg := range r.command[1:] {
		line += " " + quote.Shell(arg)
	}
	return line
}

// runCommand runs the owner's command to its end. An interruption is passed on, and never becomes a kill.
func (r *rebooting) runCommand(ctx context.Context) error {
	// The command would inherit an ignored SIGPIPE, which breaks its pipelines.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	cmd := exec.CommandContext(ctx, r.command[0], r.command[1:]...)
	cmd.Env, cmd.Stdin, cmd.Stdout, cmd.Stderr = r.environ, r.stdin, r.stdout, r.stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	if err := cmd.Start(); err != nil {
		return &failure{code: exitFailed, err: err, hint: "nothing was changed"}
	}
	r.changed = true
	// The error is shown on other users' screens, so it leaves out the arguments, which may hold a password.
	switch err := cmd.Wait(); {
	case ctx.Err() != nil:
		return fmt.Errorf("%s was interrupted", r.command[0])
	case err != nil:
		return fmt.Errorf("%s failed: %w", r.command[0], err)
	}
	return nil
}

func (r *rebooting) goDown(ctx context.Context) error {
	if r.beforeReboot != nil {
		if err := r.beforeReboot(); err != nil {
			return err
		}
	}
	if r.poweroff {
		r.say("powering off; no other board takes a turn until this one is back")
	} else {
		r.say("rebooting; the next board goes when this one is back and healthy")
	}
	// The shutdown sends this process a SIGTERM.
	if err := r.power.shutdown(context.WithoutCancel(ctx), r.poweroff); err != nil {
		return &failure{code: exitFailed, err: err, hint: "the board stays up; if a program inhibits the shutdown, let it end"}
	}
	return nil
}

// lastWords bounds the wait for the agent after a failure. An agent that misses them notices that the command is gone.
const lastWords = 10 * time.Second

// giveUp frees the lock if nothing was changed, and else halts the rollout.
func (r *rebooting) giveUp(ctx context.Context, cause error) error {
	ctx, cancel := context.WithTimeout(ctx, lastWords)
	defer cancel()
	stage := rollout.StageWithdraw
	if r.changed {
		stage = rollout.StageHalt
	}
	_, _ = r.attempt.Until(ctx, r.agent, stage, cause.Error(), func(p rollout.Reply, err error) bool {
		return errors.Is(err, control.ErrNoAgent) || err == nil && (p.Phase == "" || p.Phase == rollout.Stuck)
	})
	if !r.changed {
		return cause
	}
	return &failure{code: exitFailed, err: fmt.Errorf("%w; the board did not reboot, and keeps the rollout lock", cause),
		hint: `fix the cause and run "agent reboot" here again; or "agent rollout resume" lets the next board go, ` +
			`and "agent rollout cancel" stops the boards that wait`}
}
