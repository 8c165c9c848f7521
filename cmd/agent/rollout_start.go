package main

import (
	"cmp"
	"context"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/rollouts/orders"
	"muster/internal/problem"
	"muster/internal/regular"
	"muster/internal/rollout"
	"muster/internal/signed"
)

func (a *app) rolloutStartVerb() *cobra.Command {
	var o applyOptions
	cmd := &cobra.Command{
		Use:   "start FILE",
		Short: "Upgrade or reboot all boards by a signed order",
		Long: `Checks the file from "agent rollout sign" against all running boards, asks for
confirmation, and starts the rollout. The boards fetch the packages from each
other, and carry out the order one at a time. A large fleet takes its later
standbys in batches. Boards that are off follow when they return.

The command returns when all running boards are done. The exit code is 1 if the
rollout has failed or is halted, or a board cannot carry out the order, and 5 if
the order was refused and nothing has changed. A reboot of this board ends the
command, but the rollout continues.`,
		Example: `  sudo agent rollout start 1.4.rollout
  agent rollout start 1.4.rollout --profile lab.yaml      from another computer`,
		Args: oneFile,
		RunE: func(cmd *cobra.Command, args []string) error { return a.startOrder(cmd.Context(), args[0], o) },
	}
	o.add(cmd)
	return cmd
}

func (a *app) startOrder(ctx context.Context, file string, o applyOptions) error {
	f, err := a.openOrder(ctx, file)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := a.checkApply(o); err != nil {
		return err
	}
	copyAgain := problem.OrderDamaged.Remedy()
	bundle, err := signed.ReadBundle(f)
	if err != nil {
		return exit.New(exit.Refused, err, copyAgain)
	}
	orders.AwaitPrevious(ctx, a.client().Rollout)
	key, err := a.client().CheckOrder(ctx, bundle.Envelope)
	if err != nil {
		return refusedRollout(err)
	}
	order, err := bundle.Unverified() // the agent has just verified it
	if err == nil {
		err = bundle.Packages(order, orders.CheckPackage)
	}
	if err != nil {
		return exit.New(exit.Refused, err, copyAgain)
	}
	reports, err := a.client().Reports(ctx)
	if err != nil {
		return err
	}
	boards, err := orders.Admit(order, key, reports)
	if err != nil {
		return err
	}
	text := startText(order, boards, reports, a.laptop.fleet == nil)
	if o.check {
		return a.sayln(output.Printable(text + "\n" + onlyChecked))
	}
	if err := a.confirm(ctx, o.yes, text); err != nil {
		return err
	}
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return err
	}
	if err := a.client().StartOrder(ctx, f); err != nil {
		return refusedRollout(err)
	}
	if o.noWait {
		return a.sayln("the order was taken; " + a.reader().Quoted("agent rollout") + " shows its progress")
	}
	return a.awaitOrder(ctx, o, order, bundle.ID(), reports)
}

// openOrder opens a rollout file so that it can be read twice: to check it, and to send it.
func (a *app) openOrder(ctx context.Context, file string) (*os.File, error) {
	if file == standardStream {
		f, err := a.copyInput(ctx, exit.Refused)
		if err == nil {
			_ = os.Remove(f.Name()) // at once, because the order may reboot this board
		}
		return f, err
	}
	f, err := regular.Open(file)
	if err != nil {
		return nil, exit.Usage(`name the file that "agent rollout sign" wrote`, "%w", err)
	}
	return f, nil
}

// startText says what the order will do.
func startText(order signed.Order, boards []signed.Candidate, reports control.Reports, onBoard bool) string {
	lines := []string{"The order: " + orderText(order) + "."}
	var idle []string
	for _, b := range boards {
		if order.DutyOf(b.Board) == (signed.Duty{}) {
			idle = append(idle, b.Name)
		}
	}
	if len(idle) > 0 {
		lines = append(lines, "Boards with this version or a newer one keep it: "+strings.Join(idle, ", ")+".")
	}
	if len(reports.Gone) > 0 {
		lines = append(lines, "Boards that are off follow when they return: "+strings.Join(reports.Gone, ", ")+".")
	}
	voters := slices.DeleteFunc(slices.Clone(reports.Boards), func(r control.Report) bool { return r.Role != "voter" })
	if len(voters)+len(reports.GoneVoters) == 1 {
		lines = append(lines, "There is one voter, so the cluster stops while that board restarts.")
	}
	last := "The boards change one at a time. One that is not healthy then goes back, and stops the order."
	if order.Kind == rollout.Reboot {
		if last = "The boards reboot one at a time."; onBoard {
			last += " This board's reboot ends the command, but not the rollout."
		}
	}
	return strings.Join(append(lines, last), "\n") + batchNote(len(reports.Boards)-len(voters))
}

// awaitOrder follows the rollout until the living boards have followed the order, or no more of them will.
func (a *app) awaitOrder(ctx context.Context, o applyOptions, order signed.Order, id string,
	before control.Reports) error {
	var last orders.Outcome
	p, err := a.awaitRollout(ctx, o.timeout, "stops it", last.Watch(a.client(), order, id, before))
	if err := cmp.Or(err, last.Err(p)); err != nil {
		return err
	}
	text := "all boards that are on have followed the order"
	if len(last.Gone) > 0 {
		text += "; still to follow: " + strings.Join(last.Gone, ", ")
	}
	return a.sayln(output.Printable(text))
}
