package membership

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/action"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/ownerkey"
	"muster/cmd/agent/internal/poll"
	"muster/internal/problem"
	"muster/internal/signed"
)

// boardOptions are the flags of a command for this board, or on a laptop for the board of --board.
type boardOptions struct {
	cli.OperationOptions
	key ownerkey.Options
}

func (g *Group) boardCommand(run func(context.Context, boardOptions) error, cmd *cobra.Command) *cobra.Command {
	var key ownerkey.Options
	action.AddKeyFlags(g.App, cmd, &key)
	cmd.Long += action.Help
	return g.OperationCommand(func(ctx context.Context, o cli.OperationOptions) error {
		return run(ctx, boardOptions{o, key})
	}, cmd)
}

// decideAboutData runs yield or claim. plan gets the board's status, and returns the question and the operation.
func (g *Group) decideAboutData(ctx context.Context, o boardOptions, verb signed.Verb,
	plan func(before control.Status) (string, cli.Operation, error)) error {
	if g.Laptop.Fleet == nil {
		before, err := g.Client().StatusForChange(ctx)
		if err != nil {
			return err
		}
		question, what, err := plan(before)
		if err != nil {
			return err
		}
		return g.ConfirmAndPerform(ctx, o.OperationOptions, before, question, what)
	}
	r, err := action.Prepare(ctx, g.App, o.key, signed.Action{Verb: verb})
	if err != nil {
		return err
	}
	question, what, err := plan(r.Before.Status)
	if err != nil {
		return exit.On(r.Name, err)
	}
	err = r.Perform(ctx, o.Yes, question, o.Timeout, func(s control.ActionState) bool { return what.Done(s.Status) })
	if err != nil {
		return err
	}
	return r.Say(what.Success)
}

// leaveFromLaptop has the board of --board leave, and then removes it from the fleet's lists.
func (g *Group) leaveFromLaptop(ctx context.Context, o boardOptions) error {
	r, err := action.Prepare(ctx, g.App, o.key, signed.Action{Verb: signed.Leave, Timeout: o.Timeout})
	if err != nil {
		return err
	}
	if err := checkDatabaseMayLose(r.Before.Status); err != nil {
		return exit.On(r.Name, err)
	}
	var watch leaveWatch
	var withdrawn error
	err = r.Perform(ctx, o.Yes, leaveText(r.Before.Status, g.Reader()), o.Timeout, func(s control.ActionState) bool {
		if !watch.ended(s.Status) {
			return false
		}
		withdrawn = watch.failure(s.Status)
		return true
	})
	if err = cmp.Or(err, exit.On(r.Name, withdrawn)); err != nil {
		return err
	}
	board := g.Laptop.Subject
	later := g.Reader().Quoted("agent forget " + board.Name)
	text := r.Name + " has left the fleet, and is no longer listed."
	if !r.Before.Service {
		text = r.Name + " has left the fleet. Its agent is not running as a service, so it stays idle until you " +
			"stop it. Then run " + later + "."
	} else if err := g.forgetOnceStopped(ctx, r.Before.Target.Board); err != nil {
		text = fmt.Sprintf("%s has left the fleet, but is still listed: %s. Run %s later.", r.Name,
			problem.Of(err).Fault, later)
	}
	if r.Before.Status.PostgreSQL != nil {
		text += "\n" + cardHasRows
	}
	// A rotation would hand the new secret to that card. The ID works after the name is forgotten.
	return r.Say(text + "\nIts SD card still holds the fleet's secret. Erase the card before you give it away, or " +
		"lock it out with " + g.Reader().Quoted("agent expel "+r.Before.Target.Board) + ".")
}

// forgetPatience allows for the agent's stop, and for gossip to notice it.
const forgetPatience = 30 * time.Second

func (g *Group) forgetOnceStopped(ctx context.Context, board string) (err error) {
	ctx, cancel := context.WithTimeout(ctx, forgetPatience)
	defer cancel()
	for range poll.Every(ctx, time.Second) {
		g.Laptop.Fleet.UseAnyBoard()
		_, failed := g.Client().Call(ctx, control.Forget, control.Forgetting{Boards: []string{board}})
		if failed == nil {
			return nil
		}
		if err == nil || ctx.Err() == nil {
			err = failed
		}
	}
	return cmp.Or(err, ctx.Err())
}

// stopDelay lets a laptop see that the board has left, even if it can reach no other board.
const stopDelay = 2 * time.Second

// LeaveAsSigned is root's part of a leave that was signed on a laptop. The caller has verified the signature.
func (g *Group) LeaveAsSigned(ctx context.Context, a signed.Action) error {
	now, err := g.Client().Call(ctx, control.GetActionState, control.BoardRef{})
	if err != nil {
		return err
	}
	if p := a.Changed(now.Target); p.ID != "" {
		return exit.Decline(p)
	}
	service := *g.Service
	service.Stop = func(ctx context.Context) error {
		time.Sleep(stopDelay)
		return g.Service.Stop(ctx)
	}
	local := Group{App: g.App, Service: &service}
	return local.leave(ctx, boardOptions{Yes: true, Timeout: a.Timeout})
}
