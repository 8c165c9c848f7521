package main

import (
	"context"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/output"
)

func (a *app) waitVerb() *cobra.Command {
	what, timeout := "quorum", waitLimit(5*time.Minute)
	cmd := &cobra.Command{
		Use:   "wait",
		Short: "Wait until the cluster works, for units and scripts",
		Long: `Waits, and prints nothing, until the cluster has a quorum (quorum), until this board has its place
in it as a voter, learner or standby (place), or until N boards of the fleet are on, including this one
(peers=N). Ends with exit code 4 if it takes too long. It also waits for an agent that is not running yet.
A cluster with a quorum refuses writes while an alarm stands; /readyz covers that too.

A unit whose program cannot start without the cluster says instead:
  Wants=muster-quorum.target
  After=muster-quorum.target
At boot the unit then starts once the cluster has a quorum, however long that takes. The rest of
the boot does not wait.`,
		Example: `  agent wait && my-program
  agent wait --for peers=3 --timeout 10m`,
		GroupID: groupBoard,
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			done, err := awaited(what)
			if err != nil {
				return err
			}
			if timeout <= 0 {
				return usage("give a duration such as 90s or 5m", "--timeout %v: must be above 0", &timeout)
			}
			return a.wait(cmd.Context(), what, time.Duration(timeout), done)
		},
	}
	cmd.Flags().StringVar(&what, "for", what, "`WHAT`: quorum, place or peers=N")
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
		return func(s control.Status) bool { return s.Cluster.Quorum != nil && *s.Cluster.Quorum }, nil
	case what == "place":
		return output.Placed, nil
	case counts && err == nil && n > 0:
		return func(s control.Status) bool { return s.Fleet != nil && s.Fleet.BoardsAlive >= n }, nil
	}
	return nil, usage("accepted: quorum, place, or peers= with a number from 1, such as peers=3", "--for %s", what)
}

func (a *app) wait(ctx context.Context, what string, timeout time.Duration, done func(control.Status) bool) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	last := a.follow(ctx, "", func(string) {}, done)
	switch {
	case last != nil && done(*last):
		return nil
	case last == nil:
		return &failure{code: exitTimeout, err: fmt.Errorf("no agent answered for %v", timeout),
			hint: `"agent service status" tells whether it runs`}
	}
	return &failure{code: exitTimeout, err: fmt.Errorf("no %s after %v: %s", what, timeout, waitText(*last)),
		hint: last.Board.Hint}
}
