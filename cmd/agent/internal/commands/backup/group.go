// Package backup holds the commands that save data and bring it back: snapshot, restore, recover, salvage and etcdutl.
// A restore writes keys into the running cluster, whereas a recovery creates a new cluster.
package backup

import (
	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
)

// Group holds what these commands need.
type Group struct {
	*cli.App
	Etcdutl func(args []string) error
}

// Commands returns the commands in the order in which the help lists them.
func (g *Group) Commands() []*cobra.Command {
	return []*cobra.Command{
		g.snapshotCommand(),
		g.restoreCommand(),
		g.recoverCommand(),
		g.salvageCommand(),
		g.etcdutlCommand(),
	}
}
