package change

import (
	"context"
	"errors"
	"fmt"
	"os/exec"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/profilefile"
	"muster/cmd/agent/internal/rollouts/reboot"
	"muster/profiles"
	"muster/systemd"
)

func (g *Group) rebootCommand() *cobra.Command {
	var o reboot.Options
	var fleet allOptions
	cmd := &cobra.Command{
		Use:   "reboot [flags] [-- PRE_REBOOT_COMMAND]",
		Short: "Reboot all boards, or one, without losing the quorum",
		Long: `With --all, reboots all boards one at a time. Each board must be healthy again
before the next one reboots. Run this on your laptop, because the request is
signed with your key from "agent init".

With --board on a laptop, signs a reboot of that one board, and waits until it
is back. The board takes the rollout lock first, as for the local command.
Ctrl-C withdraws a reboot that is still waiting, and so does --timeout.

Otherwise, reboots the board on which it runs. It needs root, and does not
ask for confirmation. It waits for the fleet's rollout lock and for a running
apt or dpkg, and hands over leadership first, so it is safe to run on all boards
at once. PRE_REBOOT_COMMAND runs while the board holds the lock. If it fails,
neither this board nor the waiting ones reboot, and the exit code is 1. Once it
has begun, a dropped ssh session stops neither it nor the reboot.

With --if-required the board reboots only if /run/reboot-required or Armbian's
/run/.reboot_required exists, the profile has "reboot.when: required", and
reboot.window is open. If any of these three conditions is not met, the command
does nothing and exits with code 0. muster-reboot.timer runs this command every
15 minutes.`,
		Example: `  agent reboot --all
  agent reboot --board lab-3
  sudo agent reboot
  sudo agent reboot -- apt-get -y full-upgrade
  sudo agent reboot --poweroff`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 && cmd.ArgsLenAtDash() != 0 {
				return exit.Usage(`put "--" before a command, as in "agent reboot -- apt-get -y full-upgrade"`,
					"takes no argument, got %q", args[0])
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			o.Command, fleet.start.timeout = args, o.Timeout
			switch {
			case !fleet.all && g.Laptop.Fleet != nil:
				return g.rebootFromLaptop(cmd.Context(), fleet)
			case !fleet.all:
				return g.reboot(cmd.Context(), o)
			case o.IfRequired || o.Poweroff || len(args) > 0:
				return exit.Usage("run the command on each board instead, without --all",
					"--all cannot be used with --if-required, --poweroff or a COMMAND")
			}
			return g.rebootAll(cmd.Context(), fleet)
		},
	}
	f := cmd.Flags()
	f.BoolVar(&o.IfRequired, "if-required", false, "reboot only if the system needs it and the profile allows it now")
	f.BoolVar(&o.Poweroff, "poweroff", false, "power the board off instead")
	f.DurationVar(&o.Timeout, "timeout", 0, "how long to wait for the rollout lock, or with --all or --board "+
		"for the boards to be back (default: 10m with --board, else no limit)")
	fleet.add(cmd)
	onlyWithAll := cmd.PreRunE
	cmd.PreRunE = func(cmd *cobra.Command, args []string) error {
		if g.Laptop.Fleet != nil { // one board's reboot is signed too
			return nil
		}
		return onlyWithAll(cmd, args)
	}
	f.BoolVarP(&fleet.start.yes, "yes", "y", false, "with --all or --board: do not ask for confirmation")
	return cmd
}

// reboot takes this board down once it has the rollout lock. It returns when the shutdown has begun, or with IfRequired
// when no reboot is due.
func (g *Group) reboot(ctx context.Context, o reboot.Options) error {
	if err := g.checkReboot(o); err != nil {
		return err
	}
	r := reboot.Reboot{Options: o, Host: g.Power, Agent: g.Client(), InUnit: g.UnderJournal(),
		Profile: func() (*profiles.Profile, error) { return profilefile.InEffect(g.App) }, Now: g.Now,
		Say:    g.ProgressLines(),
		Attach: func(c *exec.Cmd) { c.Env, c.Stdin, c.Stdout, c.Stderr = g.Environ, g.Stdin, g.Stdout, g.Stderr }}
	err := r.Admit(ctx)
	if err == nil {
		ctx, stop := cli.UntilSignal(ctx)
		defer stop()
		err = r.Run(ctx)
	}
	if notDue, ok := errors.AsType[reboot.NotDueError](err); ok {
		return g.sayNotDue(notDue)
	}
	return err
}

// checkReboot refuses what would otherwise fail under the lock.
func (g *Group) checkReboot(o reboot.Options) error {
	if o.Timeout < 0 {
		return cli.BadTimeout(o.Timeout)
	}
	if !g.Service.IsRoot() {
		return exit.Fail("only root may reboot the board",
			"to reboot this board, run the command with sudo. Or, "+cli.AllHint("reboot"))
	}
	if len(o.Command) > 0 {
		if _, err := exec.LookPath(o.Command[0]); err != nil {
			return exit.Usage("give a program and its arguments. For a shell command, use: -- sh -c 'LINE'",
				"cannot run %q: %w", o.Command[0], errors.Unwrap(err))
		}
	}
	if !g.Power.Booted() {
		return exit.New(exit.Failed, systemd.ErrNoSystemd,
			"stop the agent first, which hands over etcd leadership, and then reboot with the system's own command")
	}
	return nil
}

// sayNotDue keeps the timer's ordinary runs out of the journal.
func (g *Group) sayNotDue(e reboot.NotDueError) error {
	switch {
	case e.Warn:
		fmt.Fprintln(g.Stderr, "agent: warning: "+e.Why)
	case !g.UnderJournal():
		return g.Println(e.Why)
	}
	return nil
}
