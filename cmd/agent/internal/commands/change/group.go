// Package change holds the commands for settings, upgrades and reboots: profile, upgrade, reboot, rollout and owner. It
// has their flags, prompts and progress. The procedures behind them are in cmd/agent/internal/rollouts.
package change

import (
	"context"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/host"
	"muster/cmd/agent/internal/rollouts/reboot"
	"muster/internal/signed"
)

// Group holds what these commands need.
type Group struct {
	*cli.App
	Service *host.Service
	Power   reboot.Host
	Leave   func(context.Context, signed.Action) error // root's part of a signed leave
}

// Commands returns the commands in the order in which the help lists them.
func (g *Group) Commands() []*cobra.Command {
	return []*cobra.Command{
		g.profileCommand(),
		g.upgradeCommand(),
		g.rebootCommand(),
		g.rolloutCommand(),
		g.ownerCommand(),
	}
}
