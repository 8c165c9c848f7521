// Package database holds "agent postgresql", with the commands for the PostgreSQL that Muster sets up.
package database

import (
	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/host"
)

// Group holds what these commands need.
type Group struct {
	*cli.App
	Service *host.Service
	// Dumps returns dump and load, which share their code with the commands for snapshots. It may be nil.
	Dumps func() []*cobra.Command
}

// Commands returns the commands in the order in which the help lists them.
func (g *Group) Commands() []*cobra.Command {
	cmd := cli.ParentCommand(&cobra.Command{
		Use:   "postgresql",
		Short: "Back up, load and reach the PostgreSQL that Muster has set up",
		Long: `These commands are for a fleet in which Muster has set up PostgreSQL. They also
work from another computer, and need no PostgreSQL programs there.`,
		Example: "  agent postgresql dump shop.sql.gz",
	})
	if g.Dumps != nil {
		cmd.AddCommand(g.Dumps()...)
	}
	cmd.AddCommand(g.promoteCommand())
	cmd.AddCommand(g.proxyCommand())
	cmd.AddCommand(g.serviceCommands()...)
	return []*cobra.Command{cmd}
}
