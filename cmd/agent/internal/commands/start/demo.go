package start

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/demo"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
)

func (g *Group) demoCommand() *cobra.Command {
	var o demo.Options
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Run a demo fleet on this machine, with simulated power cuts",
		Long: `Runs a fleet of boards on loopback addresses, each with its own agent, and shows
how they find each other and form a cluster. The demo then cuts and restores the
power of one voter, rolls out a setting, and tries a bad setting, which is
rolled back. On a terminal, type a board's number to cut or restore its power.
The first line is the dashboard's address. The demo does not need root. Ctrl-C
stops it and cleans up.`,
		Example: `  agent demo
  agent demo --boards 6 --keep /tmp/fleet      the next run resumes this fleet`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cmd.Flags().Changed("boards") && (o.Boards < 1 || o.Boards > demo.MaxBoards) {
				return exit.Usage(cli.HelpHint("demo"), "--boards %d: must be between 1 and %d", o.Boards,
					demo.MaxBoards)
			}
			if o.Timeout <= 0 {
				return cli.BadTimeout(o.Timeout)
			}
			ctx, stop := cli.UntilSignal(cmd.Context())
			defer stop()
			return g.runDemo(ctx, o)
		},
	}
	cmd.Flags().IntVar(&o.Boards, "boards", 0, "how many boards (default: 4)")
	cmd.Flags().StringVar(&o.Keep, "keep", "", "keep everything in `DIR`, and resume a fleet that is stored there")
	cmd.Flags().BoolVar(&o.ExitAfterReady, "exit-after-ready", false, "exit as soon as every board has a role")
	cmd.Flags().DurationVar(&o.Timeout, "timeout", time.Minute, "how long the fleet may take to get ready")
	cmd.Flags().BoolVarP(&o.Verbose, "verbose", "v", false, "also show state changes and the progress of rollouts")
	return cmd
}

// runDemo runs the demo on the app's streams.
func (g *Group) runDemo(ctx context.Context, o demo.Options) error {
	executable, err := g.Executable()
	if err != nil {
		return fmt.Errorf("cannot find the agent executable for the demo boards: %w", err)
	}
	host := demo.Host{Executable: executable, Environ: g.Environ, Now: g.Now, Stdout: g.Stdout,
		Colour: g.Colour(g.Stdout)}
	if output.IsTerminal(g.Stdin) {
		host.Keyboard = func(ctx context.Context) io.Reader { return cli.ContextReader(ctx, g.Stdin) }
	}
	return demo.Run(ctx, host, o)
}
