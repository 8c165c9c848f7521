package clients

import (
	"context"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
)

func (g *Group) waitCommand() *cobra.Command {
	what, timeout := "quorum", waitLimit(5*time.Minute)
	cmd := &cobra.Command{
		Use:   "wait",
		Short: "Wait until the cluster is ready, for scripts and systemd units",
		Long: `Waits for the condition that you choose with --for:

  quorum    the cluster has a quorum
  writes    the cluster also accepts writes
  place     this board is a voter, learner or standby of a cluster with quorum
  peers=N   N boards of the fleet are online, including this one

If the agent has not started yet, the command waits for it too. It normally
prints nothing, and exits with code 4 if it times out.

While an etcd alarm is active, a cluster rejects writes even if it has a quorum.
Use "--for writes" to wait until the alarm is cleared. Waiting for a quorum
succeeds with a warning, because a program may need to read and delete keys to
clear the alarm.

A systemd unit that needs the cluster can use these lines instead:

  Wants=muster-quorum.target
  After=muster-quorum.target

At boot, a unit that waits for muster-quorum.target starts once the cluster has
a quorum, however long that takes. The rest of the boot does not wait.`,
		Example: `  agent wait --for writes && my-program
  agent wait --for peers=3 --timeout 10m`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			done, err := awaited(what)
			if err != nil {
				return err
			}
			if timeout <= 0 {
				return cli.BadTimeout(time.Duration(timeout))
			}
			return g.wait(cmd.Context(), what, time.Duration(timeout), done)
		},
	}
	cmd.Flags().StringVar(&what, "for", what, "the `CONDITION`: quorum, writes, place or peers=N")
	cmd.Flags().Var(&timeout, "timeout", "how long to wait, or infinity")
	return cmd
}

// waitLimit is a duration that may have no end, as a flag.
type waitLimit time.Duration

const endless = waitLimit(math.MaxInt64)

func (p *waitLimit) String() string {
	if *p == endless {
		return "infinity"
	}
	return time.Duration(*p).String()
}

func (p *waitLimit) Type() string { return "duration" }

func (p *waitLimit) Set(s string) error {
	if s == "infinity" {
		*p = endless
		return nil
	}
	d, err := time.ParseDuration(s)
	*p = waitLimit(d)
	return err
}

// awaited is the condition that --for names.
func awaited(what string) (func(control.Status) bool, error) {
	peers, counts := strings.CutPrefix(what, "peers=")
	n, err := strconv.Atoi(peers)
	switch {
	case what == "quorum":
		return output.HasQuorum, nil
	case what == "writes":
		return func(s control.Status) bool { return output.HasQuorum(s) && s.Headline() == "" }, nil
	case what == "place":
		return output.Placed, nil
	case counts && err == nil && n > 0:
		return func(s control.Status) bool { return s.Fleet != nil && s.Fleet.BoardsAlive >= n }, nil
	}
	return nil, exit.Usage("use quorum, writes, place, or peers=N where N is at least 1, such as peers=3",
		"--for %s: invalid condition", what)
}

func (g *Group) wait(ctx context.Context, what string, timeout time.Duration, done func(control.Status) bool) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if fleet := g.Laptop.Fleet; fleet != nil && what == "place" { // another board may have taken over the answers
		done = func(s control.Status) bool { return s.Board.ID == fleet.Target().ID && output.Placed(s) }
	}
	last := g.Follow(ctx, output.BoardProgress, "", func(string) {}, done)
	switch {
	case last != nil && done(*last):
		if clause := output.OutageClause(*last); clause != "" && output.HasQuorum(*last) {
			fmt.Fprintf(g.Stderr, "agent: wait: warning: %s\n  hint: to wait until writes work, run %s\n",
				g.Reader().Reported(output.Escaped(clause)),
				g.Reader().Quoted("agent wait --for writes"))
		}
		return nil
	case g.Laptop.Unreached() != nil:
		err := g.Laptop.Unreached()
		return exit.New(exit.Timeout, fmt.Errorf("timed out after %v: %w", timeout, err), exit.Of(err).Hint)
	case last == nil && g.Laptop.Fleet.Via() != "":
		return exit.New(exit.Timeout, fmt.Errorf("no board responded through %s within %v", g.Laptop.Fleet.Via(), timeout),
			problem.Hint("run `agent status` to see why"))
	case last == nil && g.Laptop.Fleet != nil:
		return exit.New(exit.Timeout, fmt.Errorf("no board responded within %v", timeout),
			problem.RemoteNotFound.Remedy())
	case last == nil:
		return exit.New(exit.Timeout, fmt.Errorf("the agent did not respond within %v", timeout),
			`check whether it is running with "agent service status"`)
	}
	missed := fmt.Sprintf("timed out waiting for %s after %v", what, timeout)
	if what == "quorum" && output.OutageClause(*last) != "" && !output.HasQuorum(*last) {
		missed = fmt.Sprint("timed out after ", timeout) // the headline says that there is none
	}
	return exit.New(exit.Timeout, fmt.Errorf("%s: %s", missed, g.Reader().Reported(output.WaitText(*last))),
		output.NextHint(*last))
}
