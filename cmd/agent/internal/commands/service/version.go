package service

import (
	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/output"
)

func (g *Group) versionCommand() *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Print the versions of the agent and its embedded etcd",
		Args:  cli.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if format == "json" {
				return output.WriteJSON(g.Stdout, g.ReadVersions())
			}
			return g.PrintVersions()
		},
	}
	cli.AddOutputFlag(cmd, &format)
	return cmd
}
