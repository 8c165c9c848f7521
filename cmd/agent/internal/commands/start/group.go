// Package start holds the commands that set up a fleet: demo, init, join and adopt.
package start

import (
	"context"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/daemon"
	"muster/cmd/agent/internal/host"
	"muster/profiles"
)

// Group holds what these commands need.
type Group struct {
	*cli.App
	Service *host.Service
	Daemon  *daemon.Runner
	// NameTaken reports whether another fleet on the network has the cluster name of a new profile.
	NameTaken func(context.Context, *profiles.Profile) bool
}

// Commands returns the commands in the order in which the help lists them.
func (g *Group) Commands() []*cobra.Command {
	return []*cobra.Command{
		g.demoCommand(),
		g.initCommand(),
		g.cardCommand(),
		g.installCommand(),
		g.joinCommand(),
		g.adoptCommand(),
	}
}
