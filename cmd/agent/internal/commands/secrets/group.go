// Package secrets holds the commands that control who can use the cluster: cert, access, rotate and expel.
package secrets

import (
	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
)

// Group holds what these commands need.
type Group struct {
	*cli.App
	ClockUnset func() bool
}

// Commands returns the commands in the order in which the help lists them.
func (g *Group) Commands() []*cobra.Command {
	return []*cobra.Command{
		g.certCommand(),
		g.accessCommand(),
		g.rotateCommand(),
		g.expelCommand(),
	}
}
