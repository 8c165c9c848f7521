package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/rollouts/reboot"
	"muster/systemd"
)

func (a *app) rebootVerb() *cobra.Command {
	var o reboot.Options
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
				return exit.Usage(`put "--" before a command, as in "agent reboot -- apt-get -y full-upgrade"`,
					"takes no argument, got %q", args[0])
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			o.Command = args
			return a.reboot(cmd.Context(), o)
		},
	}
	f := cmd.Flags()
	f.BoolVar(&o.IfRequired, "if-required", false, "only if the system needs a reboot and the profile allows one now")
	f.BoolVar(&o.Poweroff, "poweroff", false, "power the board off instead")
	f.DurationVar(&o.Timeout, "timeout", 0, "how long to wait for the turn (default: as long as it takes)")
	f.BoolP("yes", "y", false, "accepted for scripts; the command asks nothing")
	return cmd
}

// reboot takes this board down in its turn. It returns when the shutdown has begun, or with IfRequired when no reboot
// is due.
func (a *app) reboot(ctx context.Context, o reboot.Options) error {
	if err := a.checkReboot(o); err != nil {
		return err
	}
	r := reboot.Reboot{Options: o, Host: a.power, Agent: a.client(), InUnit: a.service.underJournal(),
		Profile: a.profileInEffect, Now: a.now, Say: a.progressLines(),
		Attach: func(c *exec.Cmd) { c.Env, c.Stdin, c.Stdout, c.Stderr = a.environ, a.stdin, a.stdout, a.stderr }}
	err := r.Admit(ctx)
	if err == nil {
		ctx, stop := untilSignal(ctx)
		defer stop()
		err = r.Run(ctx)
	}
	if notDue, ok := errors.AsType[reboot.NotDueError](err); ok {
		return a.sayNotDue(notDue)
	}
	return err
}

// checkReboot refuses what would otherwise fail under the lock.
func (a *app) checkReboot(o reboot.Options) error {
	if o.Timeout < 0 {
		return badTimeout(o.Timeout)
	}
	if !a.service.isRoot() {
		return exit.Fail("only root may reboot the board", "run it with sudo")
	}
	if len(o.Command) > 0 {
		if _, err := exec.LookPath(o.Command[0]); err != nil {
			return exit.Usage(`give a program and its arguments; for a line of shell, use: -- sh -c 'LINE'`,
				"cannot run %q: %w", o.Command[0], errors.Unwrap(err))
		}
	}
	if !a.power.Booted() {
		return exit.New(exit.Failed, systemd.ErrNoSystemd,
			`stop the agent, which hands leadership over, and reboot the host in its own way`)
	}
	return nil
}

// sayNotDue keeps the timer's ordinary runs out of the journal.
func (a *app) sayNotDue(e reboot.NotDueError) error {
	switch {
	case e.Warn:
		fmt.Fprintln(a.stderr, "agent: warning: "+e.Why)
	case !a.service.underJournal():
		return a.sayln(e.Why)
	}
	return nil
}
