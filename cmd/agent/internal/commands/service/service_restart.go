package service

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/host"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
)

type restartOptions struct {
	now, noWait bool
	timeout     time.Duration
}

func (g *Group) serviceRestartCommand() *cobra.Command {
	var o restartOptions
	cmd := &cobra.Command{
		Use:   "restart",
		Short: "Restart the agent as soon as that is safe for the cluster",
		Long: `Asks the agent to shut down cleanly and restart, as after an upgrade. Run it on
several boards for a rolling restart. Each voter waits for the restart lock, so
voters restart one at a time, only while all of them respond, and the leader
goes last. --now restarts the service immediately, without the lock.`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			host.SyncExecutable(g.App)
			switch {
			case o.timeout <= 0:
				return cli.BadTimeout(o.timeout)
			case o.now && o.noWait:
				return exit.Usage("use only one of these flags", "--now and --no-wait cannot be combined")
			case o.now:
				return g.restartNow(cmd.Context())
			}
			ctx, stop := cli.UntilSignal(cmd.Context())
			defer stop()
			return g.restartWithLock(ctx, o)
		},
	}
	f := cmd.Flags()
	f.BoolVar(&o.now, "now", false, "restart immediately, even if the cluster loses its quorum")
	f.BoolVar(&o.noWait, "no-wait", false, "request the restart and return immediately")
	f.DurationVar(&o.timeout, "timeout", 10*time.Minute, "how long to wait for completion")
	return cmd
}

func (g *Group) restartNow(ctx context.Context) error {
	if err := g.needRoot("restart --now"); err != nil {
		return err
	}
	if err := g.Service.Restart(ctx); err != nil {
		return host.ServiceFailure(err)
	}
	return g.Println("The service was restarted")
}

// restartWithLock leaves the request with the agent and waits for the next one.
func (g *Group) restartWithLock(ctx context.Context, o restartOptions) error {
	before, err := g.Client().StatusForChange(ctx)
	if err != nil {
		return err
	}
	if err := g.Client().Send(ctx, control.Restart, control.RestartRequest{Awaited: !o.noWait}); err != nil {
		return cli.NotAccepted(err)
	}
	if o.noWait {
		return g.Println("The agent will restart as soon as that is safe for the cluster")
	}
	say := g.ProgressLines()
	say("The agent will restart as soon as that is safe for the cluster")
	restarted := func(s control.Status) bool { return s.Board.AgentRun != before.Board.AgentRun }
	last, done := g.FollowOperation(ctx, o.timeout, before, g.OperationProgress, say, restarted)
	switch {
	case done:
		say("The agent has restarted, version " + output.OrDash(last.Board.Version))
		return nil
	case ctx.Err() != nil:
		return exit.Fail("interrupted",
			`the agent will still restart as soon as that is safe for the cluster. "agent status" shows its progress`)
	}
	f := exit.New(exit.Timeout, fmt.Errorf("the agent has not restarted after %v: %s", o.timeout,
		output.WaitText(last)),
		`the agent will still restart as soon as that is safe for the cluster. "agent explain" shows what it is `+
			"waiting for. To restart immediately, even at the cost of the quorum, repeat the restart command and add --now")
	if len(last.Board.Warnings) > 0 {
		f.Hint = problem.Note(strings.Join(last.Board.Warnings, "; ")).Then(f.Hint)
	}
	return f
}
