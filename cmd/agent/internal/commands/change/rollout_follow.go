package change

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/rollouts/follower"
	"muster/cmd/agent/internal/rollouts/reboot"
	"muster/cmd/agent/internal/rollouts/upgrade"
	"muster/systemd"
)

// rolloutFollowCommand is the process of muster-upgrade.service.
func (g *Group) rolloutFollowCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "follow",
		Short:  "Verify and run the signed upgrade or reboot that the agent has received",
		Hidden: true,
		Args:   cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !g.Service.IsRoot() {
				return exit.Fail("this command must run as root", "muster-upgrade.service runs this command "+
					"automatically, so you do not need to run it")
			}
			ctx, stop := cli.UntilSignal(cmd.Context())
			defer stop()
			err := follower.Follower{ConfigDir: g.Global.ConfigDir, StateDir: g.Global.StateDir,
				RunDir: g.Global.RunDir, Version: g.Version, Boot: systemd.BootID(),
				Upgrade: func(ctx context.Context, id, newDeb, oldDeb string) error {
					return withHint(g.upgrade(ctx, upgrade.Options{NewDeb: newDeb, OldDeb: oldDeb, ID: id}, true))
				},
				Reboot: func(ctx context.Context, id string, before func() error) error {
					return withHint(g.reboot(ctx, reboot.Options{ID: id, Before: before}))
				},
			}.Run(ctx)
			if err != nil {
				return &exit.Failure{Code: exit.Failed, Err: err}
			}
			return nil
		},
	}
}

// withHint puts a failure's hint into its text, which the agent shows as a warning.
func withHint(err error) error {
	if f, ok := errors.AsType[*exit.Failure](err); ok && f.Hint.String() != "" {
		return fmt.Errorf("%w; %s", err, f.Hint)
	}
	return err
}
