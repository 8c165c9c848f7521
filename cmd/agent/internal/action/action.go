// Package action signs a command for one board on a laptop, sends it, and follows it. The board runs the same code as
// for the local command, so its checks, progress and exit codes apply.
package action

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"aead.dev/minisign"
	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/ownerkey"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/signed"
)

// Help ends the help of each command that a laptop can sign for one board.
const Help = `

On a laptop, name the board with --board. The request is signed with your key
from "agent init", and is valid once, for that board only.`

// AddKeyFlags adds --key and --passphrase-file to a command that needs them only on a laptop.
func AddKeyFlags(a *cli.App, cmd *cobra.Command, key *ownerkey.Options) {
	key.AddFlags(cmd.Flags())
	cmd.PreRunE = func(*cobra.Command, []string) error {
		if a.Laptop.Fleet == nil && *key != (ownerkey.Options{}) {
			return exit.Usage("leave them out, or name a board with --profile FILE and --board",
				"--key and --passphrase-file work only with --board")
		}
		return nil
	}
}

// Request is one action, from the first look at its board to its end.
type Request struct {
	Name   string              // of the board
	Before control.ActionState // the board as the owner sees it at the prompt

	app    *cli.App
	action signed.Action
	board  control.BoardRef
	key    ownerkey.File
	signed signed.Envelope
}

// Prepare finds the board of --board, and refuses an action that it could not accept. It completes a's cluster and
// target.
func Prepare(ctx context.Context, app *cli.App, key ownerkey.Options, a signed.Action) (*Request, error) {
	board, byAddress, err := app.Laptop.Fleet.Named(ctx)
	if err != nil {
		return nil, err
	}
	app.Laptop.Subject = board
	r := &Request{Name: app.Reader().Board(), app: app, action: a, board: control.BoardRef{ID: board.ID, Address: board.Address}}
	if r.key, err = key.Load(ctx, app); err != nil {
		return nil, r.orLogIn(err)
	}
	r.Before, err = app.Client().Call(ctx, control.GetActionState, r.board)
	switch {
	case err != nil && !board.Alive:
		return nil, exit.New(exit.NoAgent, fmt.Errorf("%s is offline, so nothing was sent", board.Name),
			problem.ActionOffline.Remedy(board.Name))
	case err != nil:
		return nil, r.orLogIn(err)
	case len(r.Before.Keys) == 0:
		return nil, r.orLogIn(exit.Refuse(r.Name+" does not accept signed commands, because its profile has no "+
			"`owner_keys`", problem.Remedy{}))
	case !r.Before.Service && (a.Verb == signed.Reboot || a.Verb == signed.Hostname):
		return nil, exit.Refuse("the agent on "+r.Name+" does not run as a service, so it cannot have root run "+
			string(a.Verb), problem.ActionNeedsService.Remedy())
	}
	// A reboot stores nothing, and root may be able to write a host name where the agent cannot write.
	if fault := r.Before.Status.Board.DiskFault(); fault != "" && a.Verb != signed.Reboot && a.Verb != signed.Hostname {
		return nil, exit.Refuse(r.Name+"'s disk "+fault+", so it cannot carry out "+string(a.Verb),
			problem.DiskStopsCommand.Remedy())
	}
	if r.Before.Target.Board != board.ID && r.Before.Status.Board.ID != board.ID {
		return nil, exit.Refuse("the ID of "+r.Name+" has just changed", problem.ActionOutdated.Remedy())
	}
	// A board must not choose which cluster a laptop signs for.
	r.action.Cluster, r.action.Target = app.Laptop.Profile.Cluster, r.Before.Target
	r.board.ID = r.Before.Target.Board
	if !byAddress && r.Before.Status.Board.State != string(bootstrap.Twin) { // a twin's directory omits the other one
		r.board.Address = "" // it may change at a reboot
	}
	return r, nil
}

// orLogIn adds the local command to the hint of a failure. A laptop shows it as an ssh command.
func (r *Request) orLogIn(err error) error {
	command := "agent " + string(r.action.Verb)
	if r.action.Name != "" {
		command += " " + quote.Shell(r.action.Name)
	}
	f := exit.Of(err)
	step := problem.Step{Text: "run `" + command + "`", Board: r.board.ID, Tags: string(problem.Console)}
	if !f.Hint.IsZero() {
		step.Text, step.Alternative = "or "+step.Text, true
	}
	f.Hint.Steps = f.Hint.Steps.Union(problem.Steps{step.Running(command)})
	return f
}

// Perform asks for confirmation, sends the action, and shows its progress until done reports true. The question comes
// before the signature, because any board that has seen the signature could pass it on. done also gets the outcome of
// root's command, which is zero until root has started it.
func (r *Request) Perform(ctx context.Context, yes bool, question string, limit time.Duration,
	done func(control.ActionState) bool) error {
	announce, err := r.app.ConfirmOperation(ctx, yes, question)
	if err != nil {
		return err
	}
	key, err := r.key.Unlock(ctx, r.app)
	if err != nil {
		return err
	}
	if !slices.Contains(r.Before.Keys, key.Public().(minisign.PublicKey).String()) {
		return r.orLogIn(exit.Refuse("your signing key is not in "+r.Name+"'s `owner_keys`",
			problem.Note("name another key with --key")))
	}
	if r.signed, err = signed.SignAction(r.action, key); err != nil {
		return err
	}
	running, stop := cli.UntilSignal(ctx)
	defer stop()
	if err = r.app.Client().Send(running, control.Act, control.ActionRequest{Board: r.board, Signed: r.signed}); err != nil {
		// A refusal is the named board's, so it goes without the name of a board that has passed it on.
		err = cli.NotAccepted(cmp.Or(exit.On(r.Name, problem.Refused(err).Err()), err))
	} else {
		announce()
		r.app.Laptop.Fleet.ExpectRestarts()
		err = r.follow(running, limit, done)
	}
	if err != nil && running.Err() != nil && r.action.Verb == signed.Reboot {
		stop() // a second signal ends the command at once
		return r.withdraw(context.WithoutCancel(ctx))
	}
	return err
}

// Say prints a line about the board.
func (r *Request) Say(text string) error { return r.app.Println(output.Printable(text)) }
