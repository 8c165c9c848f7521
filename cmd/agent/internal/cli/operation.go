package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
)

// OperationOptions are the flags of a command that asks the agent for an operation.
type OperationOptions struct {
	Yes     bool
	Timeout time.Duration
}

func (o *OperationOptions) Add(flags *pflag.FlagSet) {
	flags.BoolVarP(&o.Yes, "yes", "y", false, "do not ask for confirmation")
	flags.DurationVar(&o.Timeout, "timeout", 2*time.Minute, "how long to wait for completion")
}

// OperationCommand completes a command that takes nothing but OperationOptions.
func (a *App) OperationCommand(run func(context.Context, OperationOptions) error, cmd *cobra.Command) *cobra.Command {
	var o OperationOptions
	o.Add(cmd.Flags())
	cmd.Args = NoArgs
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := a.CheckOperation(o); err != nil {
			return err
		}
		return run(cmd.Context(), o)
	}
	return cmd
}

// CheckOperation refuses what could never be confirmed before the agent is asked for
// anything.
func (a *App) CheckOperation(o OperationOptions) error {
	if o.Timeout <= 0 {
		return BadTimeout(o.Timeout)
	}
	return a.CanConfirm(o.Yes)
}

// ConfirmAndPerform is ConfirmOperation followed by Perform, for an operation that has no dry run.
func (a *App) ConfirmAndPerform(ctx context.Context, o OperationOptions, before control.Status, text string,
	what Operation) error {
	announce, err := a.ConfirmOperation(ctx, o.Yes, text)
	if err != nil {
		return err
	}
	what.OnAccepted = announce
	return a.Perform(ctx, o, before, what)
}

// Sender returns the Send of an [Operation] that is a command without arguments.
func (a *App) Sender(command control.Command) func(context.Context) error {
	return func(ctx context.Context) error { return a.Client().Command(ctx, command) }
}

// Operation is a request to the agent, and how to tell that it was carried out.
type Operation struct {
	Send                func(context.Context) error
	Done                func(control.Status) bool
	Progress            func(control.Status) string // the progress line; nil: OperationProgress
	OnAccepted          func()                      // nil, or called once the agent has accepted it
	Success, Incomplete string                      // what to say when it was carried out, and when it was not
	TimeoutHint         problem.Remedy              // zero: say that the agent drops a request that it cannot start
	Verify              func() error                // nil, or checks after Done that the result is the intended one
}

// Perform sends the request and shows its progress, until it is carried out or the time is up.
func (a *App) Perform(ctx context.Context, o OperationOptions, before control.Status, what Operation) error {
	ctx, stop := UntilSignal(ctx)
	defer stop()
	if err := what.Send(ctx); err != nil {
		return NotAccepted(err)
	}
	if what.OnAccepted != nil {
		what.OnAccepted()
	}
	if what.Progress == nil {
		what.Progress = a.OperationProgress
	}
	say := a.ProgressLines()
	last, done := a.FollowOperation(ctx, o.Timeout, before, what.Progress, say, what.Done)
	switch {
	case done:
		if what.Verify != nil {
			if err := what.Verify(); err != nil {
				return err
			}
		}
		say(what.Success)
		return nil
	case ctx.Err() != nil:
		return exit.Fail("interrupted", problem.Hint("the agent has accepted the request and continues with it. Run "+
			`"agent status" to see the result`))
	}
	if err := a.Laptop.Unreached(); err != nil {
		return exit.New(exit.Timeout, fmt.Errorf("the request was accepted, but its result is unknown after %v: %w",
			o.Timeout, err), exit.Of(err).Hint)
	}
	hint := what.TimeoutHint.Else(problem.Hint("the agent drops a request that it cannot start within 30s. Check " +
		`the result with "agent status". If nothing has changed, run the ` +
		"command again later"))
	return exit.New(exit.Timeout, fmt.Errorf("timed out after %v, and %s: %s", o.Timeout, what.Incomplete,
		a.Reader().Reported(output.WaitText(last))), last.Board.Remedy().Then(hint))
}

// NotAccepted is the failure of a request that the agent did not accept, or may not have received.
func NotAccepted(err error) *exit.Failure {
	f := exit.Of(err)
	if f.Code == exit.Failed && f.Hint.IsZero() {
		f.Hint = problem.Hint(`the agent may or may not have received the request. Check with "agent status"`)
	}
	return f
}

// OperationProgress is the usual line of progress of an operation.
func (a *App) OperationProgress(s control.Status) string {
	return output.OperationProgress(s, a.Reader())
}
