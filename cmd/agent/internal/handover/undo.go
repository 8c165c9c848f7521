package handover

import (
	"context"
	"errors"

	"muster/agent/adopting"
	"muster/agent/placing"
	"muster/agent/statedir"
	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
)

// JournalToUndo fails unless an adoption is unfinished, or its copy is still in the state directory.
func (a *Adoption) JournalToUndo() (*adopting.Journal, error) {
	journal, err := adopting.ReadJournal(a.ConfigDir)
	if err != nil {
		return nil, err
	}
	copied, err := statedir.MemberData(a.StateDir)
	if err != nil {
		return nil, err
	}
	if _, unfinished := statedir.Adopting(a.StateDir); journal == nil || !unfinished && copied == "" {
		return nil, exit.Refuse("this board has no unfinished adoption to undo",
			problem.EjectInstead.Remedy())
	}
	return journal, nil
}

// CanUndo refuses once the adopted cluster has made progress.
func (a *Adoption) CanUndo(ctx context.Context, journal *adopting.Journal) error {
	err := journal.CanUndo(ctx, a.StateDir)
	if !errors.Is(err, adopting.ErrNoWayBack) {
		return err
	}
	resume, unfinished := statedir.Adopting(a.StateDir)
	if !unfinished {
		return exit.New(exit.Refused, err, problem.UndoTooLate.Remedy(a.resume(placing.ProfilePath(a.ConfigDir))))
	}
	return exit.New(exit.Refused, err, problem.UndoImpossible.Remedy(resume, journal.Own))
}

// GoBack gives the old server its data, and reports whether it runs again. If the board keeps a profile, GoBack calls
// disable, because the agent would compete with the old server at the next boot.
func (a *Adoption) GoBack(ctx context.Context, journal *adopting.Journal, disable func() error) (runs bool, err error) {
	d, err := a.lockStateDir()
	if err != nil {
		return false, err
	}
	defer d.Close()
	if err := a.CanUndo(ctx, journal); err != nil {
		return false, err
	}
	err = journal.Restore(d, a.undoCommand())
	if err == nil {
		err = a.removePlacedProfile(journal)
	}
	if err == nil {
		runs, err = journal.Restart(ctx)
	}
	if err == nil && journal.HadProfile {
		err = disable()
	}
	if err == nil {
		// Last, because this lets an agent run, and ends the chance to repeat the command.
		err = journal.Abandon(a.ConfigDir, d)
	}
	if err != nil {
		return false, exit.New(exit.Failed, err,
			"no data was lost, but the rollback to the old server is not finished. Fix the cause, then run `"+
				a.undoCommand()+"`")
	}
	return runs, nil
}
