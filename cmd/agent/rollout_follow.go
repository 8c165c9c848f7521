package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/follower"
	"muster/systemd"
)

// rolloutFollowVerb is the process of muster-upgrade.service.
func (a *app) rolloutFollowVerb() *cobra.Command {
	return &cobra.Command{
		Use:    "follow",
		Short:  "Verify the signed order that the agent has left, and carry it out",
		Hidden: true,
		Args:   noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !a.service.isRoot() {
				return &failure{code: exitFailed, err: errors.New("only root follows a signed order"),
					hint: "muster-upgrade.service runs this command"}
			}
			ctx, stop := untilSignal(cmd.Context())
			defer stop()
			err := follower.Follower{ConfigDir: a.global.configDir, StateDir: a.global.stateDir,
				RunDir: a.global.runDir, Version: buildVersion(), Boot: systemd.BootID(),
				Upgrade: func(ctx context.Context, id, newDeb, oldDeb string) error {
					return withHint(a.upgrade(ctx, upgradeOptions{newDeb: newDeb, oldDeb: oldDeb, id: id, yes: true}))
				},
				Reboot: func(ctx context.Context, id string, before func() error) error {
					return withHint(a.reboot(ctx, rebootOptions{id: id, beforeReboot: before}))
				},
			}.Run(ctx)
			if err != nil {
				return &failure{code: exitFailed, err: err}
			}
			return nil
		},
	}
}

// withHint puts a failure's hint into its text, which the agent shows as a warning.
func withHint(err error) error {
	if f, ok := errors.AsType[*failure](err); ok && f.hint != "" {
		return fmt.Errorf("%w; %s", err, f.hint)
	}
	return err
}
