package service

import (
	"os"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/daemon"
	"muster/cmd/agent/internal/exit"
)

func (g *Group) runCommand() *cobra.Command {
	var board daemon.BoardFlags
	cmd := &cobra.Command{
		Use:   "run",
		Short: "Run the agent daemon (the service runs this)",
		Long: "Runs the agent in the foreground until it is stopped by a signal. The agent\nreads the profile from " +
			"the config directory. If there is no profile yet, the\nagent waits for one.\n\nThe service reads these " +
			"flags from /etc/default/muster, for example\nMUSTER_IDENTITY=attic.",
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			for _, name := range daemon.BoardFlagNames {
				if err := g.FromEnvironment(cmd.Flags().Lookup(name)); err != nil {
					return err
				}
			}
			config, err := g.Daemon.Config(board)
			if err != nil {
				return err
			}
			ctx, stop := cli.UntilSignal(cmd.Context())
			defer stop()
			return g.Daemon.Run(ctx, config)
		},
	}
	board.Add(cmd.Flags())
	return cmd
}

// etcdCommand is the process that etcd runs in. The agent starts it, nobody else.
func (g *Group) etcdCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "etcd [database]",
		Short:  "Run etcd, or read a stopped member's database (internal)",
		Hidden: true,
		Args:   cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if code := g.ServeEtcd(cmd.Context(), g.Stdin, g.Stdout, g.Stderr, os.Exit); code != exit.Done {
				return exit.Silent(code)
			}
			return nil
		},
	}
}
