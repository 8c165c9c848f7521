package main

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/agent/control"
	"muster/agent/placing"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/profiles"
)

// orderOptions are the flags of a verb that gives the agent an order.
type orderOptions struct {
	yes     bool
	timeout time.Duration
}

func (o *orderOptions) add(flags *pflag.FlagSet) {
	flags.BoolVarP(&o.yes, "yes", "y", false, "do not ask for confirmation")
	flags.DurationVar(&o.timeout, "timeout", 2*time.Minute, "how long to wait for completion")
}

// orderVerb completes a verb that takes nothing but orderOptions.
func (a *app) orderVerb(run func(context.Context, orderOptions) error, cmd *cobra.Command) *cobra.Command {
	var o orderOptions
	o.add(cmd.Flags())
	cmd.Args = noArgs
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := a.checkOrder(o); err != nil {
			return err
		}
		return run(cmd.Context(), o)
	}
	return cmd
}

// checkOrder refuses what could never be confirmed before the agent is asked for
// anything.
func (a *app) checkOrder(o orderOptions) error {
	if o.timeout <= 0 {
		return badTimeout(o.timeout)
	}
	return a.canConfirm(o.yes)
}

func (a *app) canConfirm(yes bool) error {
	if !yes && !(output.IsTerminal(a.stdin) && output.IsTerminal(a.stderr)) {
		return exit.Usage("add --yes to continue without confirmation", "cannot ask for confirmation: %s", a.whyNoPrompt())
	}
	return nil
}

// confirm says what is about to happen, and asks unless yes is set. The question
// goes to stderr, so that it is seen while the output goes to a file.
func (a *app) confirm(ctx context.Context, yes bool, text string) error {
	text = output.Printable(a.fleetLine() + text)
	if yes {
		_ = a.sayln(text)
		return nil
	}
	_ = output.Print(a.stderr, text+" Continue? [y/N] ", 0)
	answer, err := bufio.NewReader(contextReader{ctx, a.stdin}).ReadString('\n')
	switch strings.ToLower(strings.TrimSpace(answer)) {
	case "y", "yes":
		if err == nil {
			return nil
		}
	}
	return exit.Fail("not confirmed", "nothing was changed. To continue, run the command again and answer y")
}

// fleetLine names the fleet that a command is about to change, which the command line need not show. It returns "" on a
// board whose profile cannot be read.
func (a *app) fleetLine() string {
	if l := a.laptop; l.fleet != nil {
		return fmt.Sprintf("Fleet: %s (from %s)\n", l.own.Cluster, quote.Text(fileName(l.profile.text)))
	}
	if p, err := profiles.Load(placing.ProfilePath(a.global.configDir)); err == nil {
		return "Fleet: " + p.Cluster + "\n"
	}
	return ""
}

// confirmOrder is confirm for an order that the agent may still refuse. With yes it prints nothing yet: the caller
// calls announce once the order is accepted.
func (a *app) confirmOrder(ctx context.Context, yes bool, text string) (announce func(), err error) {
	if yes {
		return func() { _ = a.confirm(ctx, true, text) }, nil
	}
	return func() {}, a.confirm(ctx, false, text)
}

// confirmAndOrder is confirmOrder and order, for an order that has no dry run.
func (a *app) confirmAndOrder(ctx context.Context, o orderOptions, before control.Status, text string,
	what ordered) error {
	announce, err := a.confirmOrder(ctx, o.yes, text)
	if err != nil {
		return err
	}
	what.taken = announce
	return a.order(ctx, o, before, what)
}

// ordered is an order to the agent, and how to tell that it was carried out.
type ordered struct {
	give     func(context.Context) error
	done     func(control.Status) bool
	words    func(control.Status) string // the progress line; nil: orderWords
	taken    func()                      // nil, or called once the agent has accepted it
	did, not string                      // what to say when it was carried out, and when it was not
	late     problem.Remedy              // what becomes of it when the time is up; zero: it lapses if it was not begun
	spoilt   func() error                // says what else came of it; nil: nothing can
}

// order gives an order and shows what comes of it, until it is carried out or the time is up.
func (a *app) order(ctx context.Context, o orderOptions, before control.Status, what ordered) error {
	ctx, stop := untilSignal(ctx)
	defer stop()
	if err := what.give(ctx); err != nil {
		return notTaken(err)
	}
	if what.taken != nil {
		what.taken()
	}
	if what.words == nil {
		what.words = orderWords
	}
	say := a.progressLines()
	last, done := a.followOrder(ctx, o.timeout, before, what.words, say, what.done)
	switch {
	case done:
		if what.spoilt != nil {
			if err := what.spoilt(); err != nil {
				return err
			}
		}
		say(what.did)
		return nil
	case ctx.Err() != nil:
		return exit.Fail("interrupted", problem.Hint("the agent has accepted the request and continues with it. Run "+
			`"agent status" to see the result`))
	}
	if err := a.laptop.unreached(); err != nil {
		return exit.New(exit.Timeout, fmt.Errorf("the request was accepted, but its result is unknown after %v: %w", o.timeout, err), exit.Of(err).Hint)
	}
	hint := cmp.Or(what.late, problem.Hint("the agent drops a request that it cannot start within 30s. Check "+
		`the result with "agent status". If nothing has changed, run the `+
		"command again later"))
	return exit.New(exit.Timeout, fmt.Errorf("timed out after %v, and %s: %s", o.timeout, what.not, waitText(last)), last.Board.Advice().Then(hint))
}

// thisBoard names the board for an owner.
func thisBoard(s control.Status) string {
	if s.Board.Name == "" {
		return "This board"
	}
	return "This board, " + s.Board.Name + ","
}

// notTaken is the failure of an order that the agent did not take, or may not
// have taken.
func notTaken(err error) *exit.Failure {
	f := exit.Of(err)
	if f.Code == exit.Failed && f.Hint == (problem.Remedy{}) {
		f.Hint = problem.Hint(`the agent may or may not have received the request. Check with "agent status"`)
	}
	return f
}

func badTimeout(d time.Duration) error {
	return exit.Usage("give a duration such as 90s or 5m", "--timeout %v: must be greater than 0", d)
}
