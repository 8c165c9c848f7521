package main

import (
	"context"
	"errors"
	"fmt"

	"muster/agent/adopting"
	"muster/agent/control"
	"muster/agent/placing"
	"muster/agent/statedir"
	"muster/internal/quote"
)

// undoAdoption goes back to the old server. After a power cut it can be run again.
func (a *app) undoAdoption(ctx context.Context, o adoptOptions) error {
	if err := a.needRootToAdopt("--undo"); err != nil {
		return err
	}
	journal, err := a.journalToUndo()
	if err != nil {
		return err
	}
	// Also asked before the agent is stopped, so that a refusal costs the cluster nothing.
	if err := a.canUndo(ctx, journal, o); err != nil {
		return err
	}
	if o.check {
		fmt.Fprintln(a.stdout, "it can be undone: the same command without --check does it")
		return nil
	}
	question := "The old server in " + quote.Text(journal.Server.Data) + " gets its member back."
	if err := a.confirm(ctx, o.yes, question); err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx)
	service, err := a.service.serves(ctx, control.SocketPath(a.global.runDir))
	if service = service && err == nil; service {
		if err := a.service.stop(ctx); err != nil {
			return err
		}
	}
	err = a.goBack(ctx, journal, o)
	if err == nil && journal.HadProfile {
		// With a profile the agent would compete with the old server at the next boot.
		if installed, _ := a.service.installed(ctx); installed {
			_, err = a.service.disable(ctx)
		}
	} else if service {
		err = errors.Join(err, a.service.enableStart(ctx, false))
	}
	return err
}

// journalToUndo fails unless an adoption is unfinished, or its copy is still in the state directory.
func (a *app) journalToUndo() (*adopting.Journal, error) {
	journal, err := adopting.ReadJournal(a.global.configDir)
	if err != nil {
		return nil, err
	}
	copied, err := statedir.MemberData(a.global.stateDir)
	if err != nil {
		return nil, err
	}
	if _, unfinished := statedir.Adopting(a.global.stateDir); journal == nil || !unfinished && copied == "" {
		return nil, &failure{code: exitRefused, err: errors.New("this board has no unfinished adoption"),
			hint: "`agent eject` leaves an adopted member to a stock etcd"}
	}
	return journal, nil
}

func (a *app) canUndo(ctx context.Context, journal *adopting.Journal, o adoptOptions) error {
	err := journal.CanUndo(ctx, a.global.stateDir)
	if !errors.Is(err, adopting.ErrNoWayBack) {
		return err
	}
	resume, unfinished := statedir.Adopting(a.global.stateDir)
	if !unfinished {
		return &failure{code: exitRefused, err: err, hint: "run `" + o.resume(placing.ProfilePath(a.global.configDir)) +
			"` on the boards that are not adopted yet"}
	}
	return &failure{code: exitRefused, err: err, hint: "run `" + resume + "`; if this member's data is beyond repair, " +
		"run `agent etcdctl member remove " + journal.Own + "` on another board, then --undo and " +
		"`agent join --profile FILE` here"}
}

func (a *app) goBack(ctx context.Context, journal *adopting.Journal, o adoptOptions) error {
	d, err := a.lockStateDir()
	if err != nil {
		return err
	}
	defer d.Close()
	if err := a.canUndo(ctx, journal, o); err != nil {
		return err
	}
	runs := false
	err = journal.Restore(d, o.undoCommand())
	if err == nil {
		err = a.removePlacedProfile(journal)
	}
	if err == nil {
		runs, err = journal.Restart(ctx)
	}
	if err == nil {
		err = journal.Abandon(a.global.configDir, d)
	}
	switch {
	case err != nil:
		return &failure{code: exitFailed, err: err,
			hint: "no data is lost; once the cause is gone, run `" + o.undoCommand() + "`"}
	case runs:
		fmt.Fprintln(a.stdout, "the old server runs again; undo the adoption on the boards of the other members too")
	default:
		fmt.Fprintln(a.stdout, "the data is back in "+quote.Text(journal.Server.Data)+"; no server was started")
	}
	return nil
}
