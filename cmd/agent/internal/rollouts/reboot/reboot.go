// Package reboot reboots or powers off this board while it holds the rollout lock, so that boards go down one at a
// time. It first waits for a running apt or dpkg.
package reboot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"time"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/poll"
	"muster/cmd/agent/internal/rollouts/trial"
	"muster/internal/durable"
	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/rollout"
	"muster/profiles"
	"muster/systemd"
)

// Host is what a reboot reads of this host and does to it.
type Host struct {
	Booted   func() bool // by systemd
	Required func() bool
	ClockSet func() bool
	Root     string       // of the file system with dpkg's locks; "" is /
	Flush    func() error // waits until the system's files are on the disk
	Shutdown func(ctx context.Context, poweroff bool) error
	Database func() Database // nil, or returns nil, on a board without PostgreSQL
}

// ThisHost returns the real host.
func ThisHost() Host {
	return Host{Booted: systemd.Booted, Required: rebootRequired, ClockSet: systemd.ClockSet,
		Shutdown: systemd.Shutdown,
		Database: localDatabase,
		Flush:    func() error { return durable.FileSystems("/", "/etc", "/usr", "/var/lib", "/boot", "/boot/firmware") }}
}

// Options say which reboot is wanted.
type Options struct {
	IfRequired, Poweroff bool
	Timeout              time.Duration // 0: none
	Command              []string
	ID                   string       // Change.ID of a signed reboot; "": the reboot was asked for on this board
	FromLaptop           bool         // the operator has signed it for this board alone, which counts as asking on the board
	Before               func() error // nil, or called once the board is spared, just before it goes down
}

// Reboot is one run of "agent reboot".
type Reboot struct {
	Options
	Host    Host
	Agent   *control.Client
	InUnit  bool                              // systemd has started this process
	Profile func() (*profiles.Profile, error) // with the settings in force
	Now     func() time.Time
	Say     func(string)
	Attach  func(*exec.Cmd) // gives Command its environment and streams

	attempt  trial.Attempt
	database Database // nil unless it was asked to hand its role over
	dpkg     dpkgLocks
	policy   rebootPolicy // IfRequired
	deadline time.Time    // zero: none
	waitsFor string       // the last reason that was shown
	badDisk  bool         // the disk takes no writes
	changed  bool         // the command has started, so the lock must stay whatever happens
}

// Run returns when the shutdown has begun. Call [Reboot.Admit] first.
func (r *Reboot) Run(ctx context.Context) error {
	r.attempt = trial.New(rollout.Change{ID: cmp.Or(r.ID, rollout.LocalReboot), Kind: rollout.Reboot})
	r.dpkg.root = r.Host.Root
	if r.Timeout > 0 {
		r.deadline = time.Now().Add(r.Timeout)
	}
	if err := r.awaitDpkg(ctx); err != nil {
		return err
	}
	defer r.dpkg.release()
	if err := r.lead(ctx); err != nil {
		return r.giveUp(context.WithoutCancel(ctx), err)
	}
	if (r.unattended() || r.FromLaptop) && r.InUnit {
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

// unattended reports whether the timer or a signed request asks for the reboot.
func (o Options) unattended() bool { return o.IfRequired || o.ID != "" }

// awaitDpkg waits before the board asks for the rollout lock, so that a long run of apt holds up no other board.
func (r *Reboot) awaitDpkg(ctx context.Context) error {
	for range poll.Every(ctx, poll.Often) {
		why := r.dpkg.busy(false)
		if why == "" {
			return nil
		}
		r.showWait(rollout.Reply{Why: why})
		if err := cmp.Or(r.due(""), r.timedOut()); err != nil {
			return err
		}
	}
	return exit.Fail("interrupted", "nothing was changed")
}

// timedOut returns an error once --timeout has passed with nothing changed.
func (r *Reboot) timedOut() error {
	if r.changed || r.deadline.IsZero() || time.Now().Before(r.deadline) {
		return nil
	}
	return exit.New(exit.Timeout,
		fmt.Errorf("timed out after %v: %s", plain.Duration(r.Timeout),
			cmp.Or(r.waitsFor, "this board has not acquired the rollout lock yet")),
		problem.Hint(`nothing was changed. Run "agent rollout" to see what the rollout is waiting for`))
}

// due returns a NotDueError if the reboot is conditional and must not happen now. run is Reply.Run.
func (r *Reboot) due(run string) error {
	if !r.IfRequired {
		return nil
	}
	return r.policy.check(r, run)
}

// Admit makes sure that the reboot is due and that an agent answers, and says what the reboot will cost.
func (r *Reboot) Admit(ctx context.Context) error {
	if err := r.due(""); err != nil {
		return err
	}
	s, err := r.Agent.Status(ctx)
	if err != nil {
		f := exit.Of(err)
		if f.Code == exit.NoAgent {
			f.Hint = problem.Hint(`nothing was changed. Run "systemctl status muster" to see why the agent is not ` +
				"reachable. As a last resort, to reboot without checking that the cluster keeps its quorum, run " +
				`"systemctl reboot"`)
		}
		return f
	}
	switch {
	case s.Fleet == nil || s.Rollout == nil:
		return exit.Refuse("this board is not part of a fleet, or its agent's state files are damaged or from a "+
			"newer version of Muster", problem.RebootAlone.Remedy())
	case r.unattended() && slices.Contains(s.Rollout.Boards,
		rollout.BoardProgress{Name: s.Board.Name, Step: string(rollout.StepHalted)}):
		// A reboot takes the lock over and frees it. Only a person on this board may decide that.
		return exit.Refuse(s.Rollout.Text, s.Rollout.Remedy())
	}
	if p := r.DiskRefusal(s); p.ID != "" {
		return exit.Decline(p)
	}
	if r.badDisk = s.Board.DiskFault() != ""; StopsCluster(s) {
		r.Say("The cluster will be unavailable until this board is back, because it is the only voter")
	}
	return nil
}

// StopsCluster reports whether the board of this status is the only voter.
func StopsCluster(s control.Status) bool {
	return s.Fleet != nil && cmp.Or(output.Voters(s), s.Fleet.Voters) == 1 && s.Board.Role != "standby"
}

// lead takes the trial through its stages, up to the shutdown.
func (r *Reboot) lead(ctx context.Context) error {
	if r.isDispensable(ctx) {
		if err := r.handOver(ctx); err != nil {
			return err
		}
		// The hand-over takes time, in which the disk may have been repaired, and apt may have started.
		if r.isDispensable(ctx) && r.dpkg.busy(true) == "" {
			return r.goDown(ctx)
		}
	}
	err := r.await(ctx, rollout.StageWait, func(p rollout.Reply) bool { return p.Phase == rollout.Granted })
	if err != nil {
		return err
	}
	if !r.badDisk {
		r.Say("Acquired the rollout lock, so it is this board's turn")
	}
	err = r.await(ctx, rollout.StageBegin, func(p rollout.Reply) bool { return p.Phase == rollout.Changing })
	if err != nil {
		return err
	}
	if len(r.Command) > 0 {
		r.Say("Running " + r.commandLine())
		err := r.attempt.During(ctx, r.Agent, rollout.StageBegin, func() error { return r.runCommand(ctx) })
		if err != nil {
			return err
		}
	}
	if err := r.handOver(ctx); err != nil {
		return err
	}
	if err := r.await(ctx, rollout.StageLeave, func(p rollout.Reply) bool { return p.Spared }); err != nil {
		return err
	}
	return r.attempt.During(ctx, r.Agent, rollout.StageLeave, func() error { return r.goDown(ctx) })
}

// isDispensable reports whether the board may go down without a trial, because of its disk.
func (r *Reboot) isDispensable(ctx context.Context) bool {
	if !r.badDisk {
		return false
	}
	s, err := r.Agent.Status(ctx)
	return err == nil && dispensableOnBadDisk(s)
}

// await repeats a stage until reached is true and dpkg is idle, and shows what the board waits for.
func (r *Reboot) await(ctx context.Context, stage rollout.Stage, reached func(rollout.Reply) bool) (err error) {
	first := true // the first reply is older than the request
	_, interrupted := r.attempt.Until(ctx, r.Agent, stage, "", func(p rollout.Reply, silent error) bool {
		if silent != nil {
			p.Why = "the agent is not responding"
		} else if err = lostLock(stage, p); err != nil {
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
		return exit.Fail("interrupted", "nothing was changed")
	}
	return err
}

// rollCall asks every member, and returns why the board must stay up, or "". The agent goes by gossip, which needs
// seconds to miss a board.
func (r *Reboot) rollCall(ctx context.Context) string {
	s, err := r.Agent.Status(ctx)
	if err != nil {
		s = control.Status{}
	}
	return absentMember(s)
}

// absentMember returns why the other members cannot do without the board of this status, or "".
func absentMember(s control.Status) string {
	if s.Members == nil {
		return "this board cannot reach a quorum of the cluster"
	}
	for _, m := range s.Members {
		why := bootstrap.OtherMember{Name: s.NameOf(m), Healthy: m.Healthy != nil && *m.Healthy}.SpareRefusal()
		if own := m.Board != nil && *m.Board == s.Board.ID; !own && why != "" {
			return "this board cannot restart safely: " + why
		}
	}
	return ""
}

// lostLock returns an error if the reply shows that this attempt cannot go on.
func lostLock(stage rollout.Stage, p rollout.Reply) error {
	switch {
	case p.Refusal != "":
		return exit.Refuse(p.Refusal, problem.RebootNotTaken.Remedy())
	case stage != rollout.StageWait && p.Phase != rollout.Granted && p.Phase != rollout.Changing:
		return exit.Fail("this board no longer holds the rollout lock",
			"the reboot was cancelled, or this command was suspended for too long. Run it again")
	}
	return nil
}

func (r *Reboot) showWait(p rollout.Reply) {
	if p.Why == "" || p.Why == r.waitsFor {
		return
	}
	r.waitsFor = p.Why
	if p.Hint != "" {
		p.Why += "; " + p.Hint
	}
	r.Say("Waiting: " + p.Why)
}

func (r *Reboot) goDown(ctx context.Context) error {
	if r.Before != nil {
		if err := r.Before(); err != nil {
			return err
		}
	}
	doing, until := "Rebooting", "back and healthy"
	if r.Poweroff {
		doing, until = "Powering off", "back"
	}
	if !r.badDisk {
		doing += ". Rollouts on the other boards will wait until this board is " + until
	}
	r.Say(doing)
	// The shutdown sends this process a SIGTERM.
	if err := r.Host.Shutdown(context.WithoutCancel(ctx), r.Poweroff); err != nil {
		return exit.New(exit.Failed, err, "the board is still running. If a program is blocking the shutdown, wait "+
			"for it to finish, then run the command again")
	}
	return nil
}

// lastWords bounds the wait for the agent after a failure. An agent that misses them notices that the command is gone.
const lastWords = 10 * time.Second

// giveUp frees the lock if nothing was changed, and else halts the rollout.
func (r *Reboot) giveUp(ctx context.Context, cause error) error {
	ctx, cancel := context.WithTimeout(ctx, lastWords)
	defer cancel()
	r.takeBack(ctx)
	stage := rollout.StageWithdraw
	if r.changed {
		stage = rollout.StageHalt
	}
	_, _ = r.attempt.Until(ctx, r.Agent, stage, cause.Error(), func(p rollout.Reply, err error) bool {
		return errors.Is(err, control.ErrNoAgent) || err == nil && (p.Phase == "" || p.Phase == rollout.Stuck)
	})
	if !r.changed {
		return cause
	}
	return exit.New(exit.Failed, fmt.Errorf("%w. The board did not reboot, and still holds the rollout lock, so "+
		"rollouts on the other boards are blocked", cause),
		`fix the cause and run "agent reboot" on this board again. Or run "agent rollout resume" to continue with `+
			`the next board, or "agent rollout cancel" to cancel the waiting reboots`)
}
