package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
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
		Example: `  sudo agent rollout start 1.4.rollout`,
		Args:    oneFile,
		RunE:    func(cmd *cobra.Command, args []string) error { return a.startOrder(cmd.Context(), args[0], o) },
	}
	o.add(cmd)
	return cmd
}

func (a *app) startOrder(ctx context.Context, file string, o applyOptions) error {
	f, err := regular.Open(file)
	if err != nil {
		return usage(`name the file that "agent rollout sign" wrote`, "%w", err)
	}
	defer f.Close()
	if err := a.checkApply(o); err != nil {
		return err
	}
	const copyAgain = `no board was changed; copy the file again, or make it anew with "agent rollout sign"`
	bundle, err := signed.ReadBundle(f)
	if err != nil {
		return &failure{code: exitRefused, err: err, hint: copyAgain}
	}
	key, err := a.client().CheckOrder(ctx, bundle.Envelope)
	if err != nil {
		return refusedRollout(err)
	}
	order, err := bundle.Unverified() // the agent has just verified it
	if err == nil {
		err = bundle.Packages(order, checkPackage)
	}
	if err != nil {
		return &failure{code: exitRefused, err: err, hint: copyAgain}
	}
	reports, err := a.client().Reports(ctx)
	if err != nil {
		return err
	}
	boards, objections := candidates(order, reports)
	if objections = append(objections, order.Objections(key, boards)...); len(objections) > 0 {
		return &failure{code: exitRefused, lines: objections, err: errors.New("not all boards can follow this order"),
			hint: "no board was changed"}
	}
	text := startText(order, boards, reports)
	if o.check {
		return a.sayln(printableLines(text + "\n" + onlyChecked))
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
		return a.sayln(`the order was taken; "agent rollout" shows its progress`)
	}
	return a.awaitOrder(ctx, o, order, bundle.ID(), reports)
}

// checkPackage makes root's checks of a package before any board is bothered with it.
func checkPackage(p signed.Package, r io.Reader) error {
	f, err := os.CreateTemp("", "muster-*.deb")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	if err := errors.Join(p.Copy(f, r), f.Close()); err != nil {
		return err
	}
	return p.CheckFile(f.Name())
}

func followedSerial(f *control.Following, kind rollout.Kind) int64 {
	return signed.Record{Package: f.Package, Reboot: f.Reboot}.Serial(kind)
}

// candidates returns the living boards, and an objection for those of which too little is known.
func candidates(order signed.Order, reports control.Reports) (boards []signed.Candidate, objections []string) {
	old := slices.Clone(reports.Older)
	for i, r := range reports.Boards {
		if r.Following == nil {
			old = append(old, r.Name)
			continue
		}
		b := signed.Board{Version: r.Version, Arch: r.Following.Arch, Followed: followedSerial(r.Following, order.Kind)}
		boards = append(boards, signed.Candidate{Board: b, Name: r.Name, Keys: r.Settings["owner_keys"], Room: r.Room,
			Starts: i == 0})
	}
	if len(old) > 0 {
		objections = append(objections, strings.Join(old, ", ")+": the agent takes no signed orders; upgrade it "+
			"with apt first, or see what `agent status` says there")
	}
	if len(reports.Silent) > 0 {
		objections = append(objections, strings.Join(reports.Silent, ", ")+": no answer in time; try again")
	}
	return boards, objections
}

// startText says what the order will do.
func startText(order signed.Order, boards []signed.Candidate, reports control.Reports) string {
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
		last = "The boards reboot one at a time. This board's reboot ends the command, but not the rollout."
	}
	return strings.Join(append(lines, last), "\n") + batchNote(len(reports.Boards)-len(voters))
}

const (
	askBoardsEvery = time.Second
	// lagPatience is how long a board may lag while nothing rolls. It covers the spread of the order.
	lagPatience = 45 * time.Second
)

// awaitOrder follows the rollout until the living boards have followed the order, or no more of them will.
func (a *app) awaitOrder(ctx context.Context, o applyOptions, order signed.Order, id string,
	before control.Reports) error {
	ctx, stop := untilSignal(ctx)
	defer stop()
	waiting := ctx
	if o.timeout > 0 {
		var cancel context.CancelFunc
		waiting, cancel = context.WithTimeout(ctx, o.timeout)
		defer cancel()
	}
	var last orderOutcome
	var asked time.Time
	rolled := time.Now()
	p := a.followRollout(waiting, func(p control.Rollout) bool {
		if p.State == rollout.Running {
			rolled = time.Now()
		}
		if p.State == rollout.Halted {
			return true
		}
		if p.State == rollout.Running || time.Since(asked) < askBoardsEvery {
			return false
		}
		reports, err := a.client().Reports(waiting)
		if asked = time.Now(); err != nil {
			return false
		}
		last = outcomeOf(order, id, before, reports)
		return last.failure != "" || len(last.lagging) == 0 || time.Since(rolled) > lagPatience
	})
	const goesOn = `the rollout goes on; "agent rollout" shows it, and "agent rollout cancel" stops it`
	switch {
	case ctx.Err() != nil:
		return &failure{code: exitFailed, err: errors.New("interrupted"), hint: goesOn}
	case waiting.Err() != nil:
		return &failure{code: exitTimeout, err: fmt.Errorf("after %v: %s", o.timeout, p.Text), hint: goesOn}
	case p.State == rollout.Halted:
		return &failure{code: exitFailed, err: errors.New(p.Text), hint: p.Hint}
	case last.failure != "":
		return &failure{code: exitFailed, err: errors.New(last.failure),
			hint: strings.TrimSuffix("no further board follows this order; "+p.Hint, "; ")}
	case len(last.unable)+len(last.lagging) > 0:
		return &failure{code: exitFailed, err: errors.New("not all boards have followed the order"),
			lines: append(last.unable, last.lagging...), hint: "the order stands, and they follow it when they can"}
	}
	text := "all boards that are on have followed the order"
	if len(last.gone) > 0 {
		text += "; still to follow: " + strings.Join(last.gone, ", ")
	}
	return a.sayln(printableLines(text))
}

// orderOutcome is what the boards say of an order while nothing rolls.
type orderOutcome struct {
	failure         string
	unable, lagging []string // a line for each board
	gone            []string
}

func outcomeOf(order signed.Order, id string, before, reports control.Reports) orderOutcome {
	// An agent that has restarted has forgotten the boards that are off.
	out := orderOutcome{gone: slices.Concat(before.Gone, reports.Gone)}
	for _, r := range before.Boards {
		out.gone = append(out.gone, r.Name)
	}
	slices.Sort(out.gone)
	out.gone = slices.Compact(out.gone)
	for _, name := range slices.Concat(reports.Silent, reports.Older) {
		out.lagging = append(out.lagging, name+": it does not answer")
	}
	for _, r := range reports.Boards {
		out.gone = slices.DeleteFunc(out.gone, func(name string) bool { return name == r.Name })
		switch f := r.Following; {
		case f != nil && f.Failures[id] != "":
			out.failure = f.Failures[id]
		case f != nil && followedSerial(f, order.Kind) >= order.Serial:
		case f != nil && f.Troubles[id] != "":
			out.unable = append(out.unable, r.Name+": "+f.Troubles[id])
		default:
			out.lagging = append(out.lagging, r.Name+": it has not begun; `agent rollout` there says why")
		}
	}
	return out
}
