// Package membership holds the commands that remove a board from the fleet or decide what happens to its data: leave,
// forget, yield, claim and eject.
package membership

import (
	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/host"
)

// Group holds what these commands need.
type Group struct {
	*cli.App
	Service *host.Service
}

// Commands returns the commands in the order in which the help lists them.
func (g *Group) Commands() []*cobra.Command {
	return []*cobra.Command{
		g.leaveCommand(),
		g.forgetCommand(),
		g.yieldCommand(),
		g.claimCommand(),
		g.ejectCommand(),
	}
}
