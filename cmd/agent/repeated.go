package main

import (
	"errors"
	"fmt"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/remote"
	"muster/internal/problem"
)

// unrepeatable is a command that can do harm if it takes effect twice.
//
// A laptop cannot tell a retry from a new command with the same words, so all of these commands follow one rule. If the
// laptop has not seen the outcome of the last run, the next run reports that and changes nothing. The run after it is
// a new command. On a board, where the fleet is nil, the methods do nothing.
type unrepeatable struct {
	key  string         // of its record in the laptop's cache
	name string         // of the command
	code int            // with which a repetition exits
	next problem.Remedy // what to do before running it again
}

var (
	// A second one would undo the first.
	profileBackOnce = unrepeatable{remote.Digest("profile back"), "profile back", exit.Failed, problem.SeeEarlierBack.Remedy()}
	// A second one could pass over another board.
	rolloutResumeOnce = unrepeatable{remote.Digest("rollout resume"), "rollout resume", exit.Refused,
		problem.ResumeRepeated.Remedy()}
	// A second one could replace the cluster that the first has made, whatever its arguments are.
	recoverOnce = unrepeatable{"recovery", "recover", exit.Failed, problem.SeeEarlierRecovery.Remedy()}
)

// check fails once after a run whose outcome was not seen.
func (u unrepeatable) check(fleet *remote.Fleet) error {
	if sent, found := fleet.Unseen(u.key); found {
		return u.report(fleet, sent, "it may have taken effect")
	}
	return nil
}

// report ends a repetition with what is known of the earlier run.
func (u unrepeatable) report(fleet *remote.Fleet, sent remote.Sent, outcome string) error {
	u.seen(fleet)
	return exit.New(u.code, fmt.Errorf("nothing was changed now: the %q that this computer sent on %s was interrupted, and %s",
		u.name, sent.At.Local().Format("2006-01-02 at 15:04"), outcome), u.next.Then(problem.NewOrder.Remedy()).String())
}

// send records the command, and then makes its request.
func (u unrepeatable) send(fleet *remote.Fleet, request func() error) error {
	fleet.Remember(u.key, remote.Sent{})
	err := request()
	if err != nil && (exit.Of(err).Code == exit.Refused || errors.Is(err, control.ErrNoAgent)) {
		u.seen(fleet)
	}
	return err
}

// seen says that the operator has been told the outcome.
func (u unrepeatable) seen(fleet *remote.Fleet) { fleet.Forget(u.key) }
