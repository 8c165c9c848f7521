package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/demo"
	"muster/cmd/agent/internal/output"
)

func (a *app) demoVerb() *cobra.Command {
	var o demo.Options
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Run a demo fleet on this machine: watch it form a cluster, cut its power",
		Long: `Runs a fleet of boards on loopback addresses, each an agent of its own, and shows how they find
each other and found a cluster. Then it cuts the power of one voter and restores it, rolls out a
setting, and tries a bad one, which is taken back. Press the keys to cut the power of any board.
Needs no root. Ctrl-C ends all of it and cleans up.`,
		Example: `  agent demo
  agent demo --boards 6 --keep /tmp/fleet      goes on from there the next time`,
		GroupID: groupFleet,
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cmd.Flags().Changed("boards") && (o.Boards < 1 || o.Boards > demo.MaxBoards) {
				return usage(helpHint("demo"), "--boards %d: accepted: 1 to %d", o.Boards, demo.MaxBoards)
			}
			if o.Timeout <= 0 {
				return usage("give a duration such as 90s or 5m", "--timeout %v: must be above 0", o.Timeout)
			}
			ctx, stop := untilSignal(cmd.Context())
			defer stop()
			return a.runDemo(ctx, o)
		},
	}
	cmd.Flags().IntVar(&o.Boards, "boards", 0, "how many boards (default: 4)")
	cmd.Flags().StringVar(&o.Keep, "keep", "", "keep everything in `DIR`, and go on from it if it holds a fleet")
	cmd.Flags().BoolVar(&o.ExitAfterReady, "exit-after-ready", false, "end as soon as every board has its place")
	cmd.Flags().DurationVar(&o.Timeout, "timeout", time.Minute, "how long that may take on a small or busy machine")
	return cmd
}

// runDemo runs the demo on the app's streams and gives its errors their exit codes.
func (a *app) runDemo(ctx context.Context, o demo.Options) error {
	executable, err := a.executable()
	if err != nil {
		return fmt.Errorf("find this program, which the boards run: %w", err)
	}
	host := demo.Host{Executable: executable, Environ: a.environ, Now: a.now, Stdout: a.stdout,
		Colour: a.colour(a.stdout)}
	if output.IsTerminal(a.stdin) {
		host.Keyboard = func(ctx context.Context) io.Reader { return contextReader{ctx, a.stdin} }
	}
	err = demo.Run(ctx, host, o)
	var e *demo.Error
	if !errors.As(err, &e) {
		return err
	}
	f := &failure{code: exitFailed, err: e.Err, hint: e.Hint, lines: e.Logs}
	switch {
	case e.Usage:
		f.code = exitUsage
	case e.Timeout:
		f.code = exitTimeout
	}
	return f
}
