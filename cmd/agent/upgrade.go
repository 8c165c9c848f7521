package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/rollouts/upgrade"
	"muster/internal/debfile"
)

func (a *app) upgradeVerb() *cobra.Command {
	var o upgrade.Options
	var yes bool
	var unit upgradeUnit
	cmd := &cobra.Command{
		Use:   "upgrade NEW.deb",
		Short: "Upgrade this board, and roll back if its health check fails",
		Long: `Waits for the rollout lock, installs the package, and returns when the board has
passed its health check. The command is safe to run on all boards at once. If
the check fails, the previous package is reinstalled and the exit code is 1;
boards that are still waiting exit with 5. A newer version then stays on
probation: if it dies or keeps crashing, the boards go back by themselves.

The first upgrade needs the package of the running version as --from. Later
upgrades use the copy that the board keeps. Once the installation has begun, it
is finished or undone even if the command ends or the power fails. If the agent
is dead, an earlier version is installed at once, without the lock.`,
		Example: `  sudo agent upgrade muster_0.3.0_arm64.deb --from muster_0.2.0_arm64.deb
  sudo agent upgrade muster_0.3.0_arm64.deb --yes`,
		GroupID: groupChange,
		Args: func(_ *cobra.Command, args []string) error {
			if unit == (upgradeUnit{}) && len(args) != 1 {
				return fmt.Errorf("takes one package file, got %d", len(args))
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if unit != (upgradeUnit{}) {
				return a.runUpgradeUnit(cmd.Context(), unit)
			}
			ctx, stop := untilSignal(cmd.Context())
			defer stop()
			o.NewDeb = args[0]
			return a.upgrade(ctx, o, yes)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.OldDeb, "from", "", "the package `OLD.deb` of the running version, for a rollback")
	f.BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	unit.addFlags(cmd)
	return cmd
}

func errUpgradeNeedsRoot() error {
	return exit.Fail("only root may install a package", "run the same command with sudo")
}

func (a *app) upgrade(ctx context.Context, o upgrade.Options, yes bool) error {
	if !a.service.isRoot() {
		return errUpgradeNeedsRoot()
	}
	c := upgrade.Command{Options: o, Dir: upgrade.DefaultDir, RunDir: a.global.runDir, Agent: a.client(),
		Owner: upgradePrompts{a, yes}, Say: a.progressLines()}
	err := c.Run(ctx)
	if refusal, ok := errors.AsType[*upgrade.Refusal](err); ok {
		return exit.New(exit.Refused, err, refusal.Remedy.String())
	}
	return err
}

// upgradePrompts is the [upgrade.Owner] at the terminal.
type upgradePrompts struct {
	*app
	yes bool
}

func (u upgradePrompts) ask(ctx context.Context, text string) error {
	if err := u.canConfirm(u.yes); err != nil {
		return err
	}
	return u.confirm(ctx, u.yes, text)
}

func (u upgradePrompts) InstalledAlready(version string) error {
	return u.sayln("version " + version + " is installed already")
}

func (u upgradePrompts) ConfirmTakeBack(ctx context.Context, old, failed string) error {
	return u.ask(ctx, fmt.Sprintf("No agent answers, so this board goes back to version %s at once. "+
		"Version %s then counts as failed. If the older version starts here, boards that have %[2]s on probation go "+
		"back too.", old, failed))
}

func (u upgradePrompts) ConfirmUpgrade(ctx context.Context, s control.Status, old, next debfile.Package) error {
	verb := "goes"
	if order, err := debfile.Compare(next.Version, old.Version); err == nil && order < 0 {
		verb = "goes down"
	}
	text := fmt.Sprintf("%s %s from version %s to %s in its turn, and back if it is not healthy then.", thisBoard(s),
		verb, old.Version, next.Version)
	if s.Board.Role == "voter" && len(s.Members) == 1 {
		text += " It is the only voter, so the cluster stops while it restarts."
	}
	if next.EtcdMinor() > old.EtcdMinor() {
		text += fmt.Sprintf(" etcd goes from 3.%d to 3.%d: the last member waits for `agent rollout confirm`, which "+
			"ends the way back.", old.EtcdMinor(), next.EtcdMinor())
	}
	return u.ask(ctx, text)
}
