// Package clients holds the commands for applications and their data: env, proxy, wait, etcdctl and delete.
package clients

import (
	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
)

// Group holds what these commands need.
type Group struct {
	*cli.App
	Etcdctl func(presets, args []string)
}

// Commands returns the commands in the order in which the help lists them.
func (g *Group) Commands() []*cobra.Command {
	return []*cobra.Command{
		g.envCommand(),
		g.proxyCommand(),
		g.waitCommand(),
		g.etcdctlCommand(),
		g.deleteCommand(),
	}
}
