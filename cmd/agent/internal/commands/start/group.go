// Package start holds the commands that set up a fleet: demo, join and adopt.
package start

import (
	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/daemon"
	"muster/cmd/agent/internal/host"
)

// Group holds what these commands need.
type Group struct {
	*cli.App
	Service *host.Service
	Daemon  *daemon.Runner
}

// Commands returns the commands in the order in which the help lists them.
func (g *Group) Commands() []*cobra.Command {
	return []*cobra.Command{
		g.demoCommand(),
		g.joinCommand(),
		g.adoptCommand(),
	}
}
