package change

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/rollouts/upgrade"
	"muster/internal/debfile"
)

func (g *Group) upgradeCommand() *cobra.Command {
	var o upgrade.Options
	var fleet allOptions
	var unit upgradeUnit
	cmd := &cobra.Command{
		Use:   "upgrade NEW.deb",
		Short: "Upgrade all boards, or this one, with automatic rollback",
		Long: `With --all, signs the upgrade with your key from "agent init", and upgrades
all boards one at a time. Run this on your laptop. If the fleet has several
architectures, give one package for each.

A board that fails its health check reinstalls the previous package. The upgrade
then stops, and the exit code is 1. The boards also roll back if the new version
keeps crashing during the rollback window (rollout.probation).

A rollback needs the package of the running version. Muster keeps a copy after
an upgrade, "agent card" or "agent install". Otherwise, give it with --from.

Without --all, upgrades the board on which it runs, and needs root. It waits for
the fleet's rollout lock, so it is safe to run on all boards at once. If the
upgrade fails on one board, the command exits with code 5 on the boards that are
still waiting. An installation that has begun is finished or undone even if the
power fails. If the agent is not running, a downgrade starts immediately,
without the lock.`,
		Example: `  agent upgrade muster_0.7.0_arm64.deb --all --from muster_0.6.0_arm64.deb
  agent upgrade muster_0.7.0_arm64.deb --all
  sudo agent upgrade muster_0.7.0_arm64.deb --yes`,
		Args: func(_ *cobra.Command, args []string) error {
			if unit == (upgradeUnit{}) && (len(args) == 0 || len(args) > 1 && !fleet.all) {
				return fmt.Errorf("takes one package file, got %d", len(args))
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if unit != (upgradeUnit{}) {
				return g.runUpgradeUnit(cmd.Context(), unit)
			}
			if fleet.all {
				return g.upgradeAll(cmd.Context(), fleet, args)
			}
			ctx, stop := cli.UntilSignal(cmd.Context())
			defer stop()
			o.NewDeb = args[0]
			if olds := fleet.sign.olds; len(olds) > 0 {
				o.OldDeb = olds[len(olds)-1]
			}
			return g.upgrade(ctx, o, fleet.start.yes)
		},
	}
	f := cmd.Flags()
	f.Var(fileList{&fleet.sign.olds, f, new([]fileOwner)}, "from",
		"the package `OLD.deb` of the running version, for a rollback")
	f.BoolVarP(&fleet.start.yes, "yes", "y", false, "do not ask for confirmation")
	fleet.add(cmd)
	unit.addFlags(cmd)
	return cmd
}

func errUpgradeNeedsRoot() error {
	return exit.Fail("only root may install a package", "to upgrade this board, run the command with sudo. Or, "+
		cli.AllHint("upgrade"))
}

func (g *Group) upgrade(ctx context.Context, o upgrade.Options, yes bool) error {
	if !g.Service.IsRoot() {
		return errUpgradeNeedsRoot()
	}
	c := upgrade.Command{Options: o, Dir: upgrade.DefaultDir, RunDir: g.Global.RunDir, Agent: g.Client(),
		Owner: upgradePrompts{g.App, yes}, Say: g.ProgressLines()}
	err := c.Run(ctx)
	if refusal, ok := errors.AsType[*upgrade.Refusal](err); ok {
		return exit.New(exit.Refused, err, refusal.Remedy.String())
	}
	return err
}

// upgradePrompts is the [upgrade.Owner] at the terminal.
type upgradePrompts struct {
	*cli.App
	yes bool
}

func (u upgradePrompts) ask(ctx context.Context, text string) error {
	if err := u.CanConfirm(u.yes); err != nil {
		return err
	}
	return u.Confirm(ctx, u.yes, text)
}

func (u upgradePrompts) InstalledAlready(version string) error {
	return u.Println("Version " + version + " is already installed.")
}

func (u upgradePrompts) ConfirmRollback(ctx context.Context, old, failed string) error {
	return u.ask(ctx, fmt.Sprintf("The agent does not respond, so this board will be rolled back to version %s "+
		"immediately. Version %s will be marked as failed. If the older version starts, other boards that are still "+
		"within the rollback window of %[2]s will roll back too.", old, failed))
}

func (u upgradePrompts) ConfirmUpgrade(ctx context.Context, s control.Status, old, next debfile.Package) error {
	action := "will be upgraded"
	if order, err := debfile.Compare(next.Version, old.Version); err == nil && order < 0 {
		action = "will be downgraded"
	}
	text := fmt.Sprintf("%s %s from version %s to %s as soon as no other board holds the rollout lock, which makes "+
		"boards take turns. If it fails its health check, it is rolled back automatically.", output.ThisBoard(s, u.Reader()),
		action, old.Version, next.Version)
	if s.Board.Role == "voter" && len(s.Members) == 1 {
		text += " It is the only voter, so the cluster stops while its etcd restarts."
	}
	if next.EtcdMinor() > old.EtcdMinor() {
		text += fmt.Sprintf(" This upgrades etcd from 3.%d to 3.%d. The last member to be upgraded waits until you "+
			"run `agent rollout confirm`, because a rollback is not possible after that.",
			old.EtcdMinor(), next.EtcdMinor())
	}
	return u.ask(ctx, text)
}
