package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
)

func (a *app) leaveVerb() *cobra.Command {
	return a.orderVerb(a.leave, &cobra.Command{
		Use:   "leave",
		Short: "Remove this board from the cluster, and disable its service",
		Long: `Removes this board from the cluster: hands over leadership, removes the etcd
member, archives its data, and stops and disables the service. A standby, if
there is one, replaces the member automatically. The command refuses (exit code
5) if the cluster would lose its quorum or the only copy of its data, and during
this board's turn in a rollout.

The service is disabled first, so that a power cut does not bring the board
back; after a refusal the service is enabled again. Once begun, the removal
continues even if this command times out (exit code 4) or is interrupted. Run
the command again to wait for the end and stop the service. An agent that runs
without the service (join --foreground) stays idle once its board has left,
until you stop it. "agent join" adds the board again, with no data.`,
		Example: `  agent leave                 asks first
  agent leave --yes           from a script`,
		GroupID: groupMembers,
	})
}

// hasLeft tells whether the board has left: nothing of it runs, and it stays out
// until it is told to join.
func hasLeft(s control.Status) bool {
	return s.Board.State == output.StateLeave && s.Board.Role == "none" && !s.Board.Holding &&
		slices.Contains(s.Board.WaitsFor, "agent join")
}

func (a *app) leave(ctx context.Context, o orderOptions) error {
	before, err := a.client().StatusToOrder(ctx)
	if errors.Is(err, control.ErrNoAgent) && !errors.Is(err, fs.ErrPermission) {
		return exit.New(exit.NoAgent, err,
			`a board that has left has no agent running; otherwise start it: "systemctl start muster"`)
	}
	if err != nil {
		return err
	}
	service, err := a.service.serves(ctx, control.SocketPath(a.global.runDir))
	if err != nil {
		return fmt.Errorf("look for the service: %w", err)
	}
	if hasLeft(before) {
		say := a.progressLines()
		say("this board has left already")
		return a.stayOut(ctx, service, say)
	}
	announce, err := a.confirmOrder(ctx, o.yes, leaveText(before))
	if err != nil {
		return err
	}
	ctx, stop := untilSignal(ctx)
	defer stop()
	disabled := false
	if service {
		if disabled, err = a.service.disable(ctx); err != nil {
			f := exit.New(exit.Failed, fmt.Errorf("disable the service: %w", err),
				"nothing was ordered; run it as root")
			return a.enableAgain(ctx, disabled && ctx.Err() != nil, f)
		}
	}
	say := a.progressLines()
	if begun, failed := a.orderLeave(ctx, before, o.timeout, announce, say); failed != nil {
		return a.enableAgain(ctx, disabled && !begun, failed)
	}
	return a.stayOut(ctx, service, say)
}

// leaveText says what is about to happen to whom.
func leaveText(s control.Status) string {
	does, cluster := "leaves its fleet", ""
	if s.Fleet != nil {
		does, cluster = "leaves", " cluster "+s.Fleet.Cluster
	}
	if s.Board.Role == "voter" || s.Board.Role == "learner" {
		does = "gives up its seat"
		if cluster != "" {
			cluster = " in" + cluster
		}
	}
	if seats := output.SeatCount(s); seats != "" {
		cluster += " (" + seats + ")"
	}
	return thisBoard(s) + " " + does + cluster + " and stays out."
}

// orderLeave gives the order, unless an earlier one is being carried out, and
// follows it to its end. begun tells whether the board was seen to carry it out:
// such an order stands.
func (a *app) orderLeave(ctx context.Context, before control.Status, timeout time.Duration, announce func(),
	say func(string)) (begun bool, failed *exit.Failure) {
	begun = before.Board.State == output.StateLeave
	if !begun {
		if err := a.client().Leave(ctx); err != nil {
			return false, notTaken(err)
		}
	}
	announce()
	last, done := a.followOrder(ctx, timeout, before, say, func(s control.Status) bool {
		begun = begun || s.Board.State == output.StateLeave
		return hasLeft(s)
	})
	if done {
		return begun, nil
	}
	again := `"agent leave" again waits for the end and stops the service`
	if ctx.Err() != nil {
		return begun, exit.Fail("interrupted", "the order still applies; "+again)
	}
	f := exit.New(exit.Timeout, fmt.Errorf(
		"after %v this board has not left yet; the order still applies: %s", timeout, waitText(last)), again)
	if !begun {
		f.Err = fmt.Errorf("after %v the order has not been begun: %s", timeout, waitText(last))
		f.Hint = problem.Hint("the agent has dropped the order without carrying it out; run the command again later")
	}
	f.Hint = last.Board.Advice().Then(f.Hint)
	return begun, f
}

// stayOut makes sure that a board that has left stays out.
func (a *app) stayOut(ctx context.Context, service bool, say func(string)) error {
	if !service {
		say("its agent does not run as the service: it stays idle until it is ended; \"agent join --profile FILE\" " +
			"lets this board take part again")
		return nil
	}
	_, err := a.service.disable(ctx)
	if err == nil {
		err = a.service.stop(ctx)
	}
	if err != nil {
		return exit.New(exit.Failed, fmt.Errorf("stop the service: %w", err),
			`this board has left; as root, "systemctl disable --now muster" keeps it out`)
	}
	say(`the service is stopped and disabled; "agent join --profile FILE" brings this board back`)
	return nil
}

// enableLimit bounds putting the service back as it was, also after a signal.
const enableLimit = 10 * time.Second

// enableAgain undoes the disabling of a board that goes on: after the next power
// cut its seat must not stay empty.
func (a *app) enableAgain(ctx context.Context, disabled bool, f *exit.Failure) error {
	if !disabled {
		return f
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), enableLimit)
	defer cancel()
	if err := a.service.enable(ctx); err != nil {
		f.Err = fmt.Errorf("%w; and the service stays disabled: %w", f.Err, err)
		f.Hint = problem.Hint(`this board goes on and would not come back after a power cut: as root, "systemctl enable muster"`)
	}
	return f
}
