package api

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"muster/agent/control"
	"muster/agent/internal/resumable"
	"muster/agent/snapshots"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/internal/problem"
)

// Restore writes keys from a snapshot or an archive entry back into the cluster, as a resumable operation, and recounts
// that entry's lost writes.
func (s *Server) Restore(ctx context.Context, how control.Restoring,
	report func(control.Difference) error) (done control.Restored, err error) {
	v, err := s.inFleet()
	if err == nil && how.Resume == "" && how.From != "" {
		err = v.mayRead(ctx, how.From)
	}
	switch {
	case err != nil:
		return done, err
	case how.Resume != "":
		return v.resumeRestore(ctx, how)
	case how.Check:
		if done, err = v.Backups.Restore(ctx, how, report); err == nil && done.Returned+done.Changed+done.Removed == 0 {
			v.Operations.Fulfilled(v.restoreSubject(how))
			if how.Prefix == "" { // no restore follows that could end a report whose count is out of date
				v.Auditor.Restored(ctx, v.State.Self.ID, how.From)
			}
		}
		return done, err
	}
	run := v.Operations.BeginAs(how.ID, bootstrap.CommandRestore, v.restoreSubject(how), how.Prefix)
	if run.WatchEarlier(!how.Missing && how.After == 0 && !how.IsUndo()) {
		how.Reuse = false // a comparison that is reused reports no keys
		tell := report
		report = func(d control.Difference) error {
			if !d.Held {
				run.Changes(d.Key, d.Now == nil)
			}
			return tell(d)
		}
	}
	lastIfRemote(ctx, run)
	done, err = v.Backups.RestoreResumably(ctx, how, report, v.unfinished(run))
	switch {
	case err == nil:
		run.Finish()
		v.Auditor.Restored(ctx, v.State.Self.ID, how.From)
	case done.Saved == "" && ctx.Err() == nil && !run.Outlives():
		run.Drop() // nothing was changed, and the caller is there to hear why
	case run.Stop():
		done.Unfinished = run.ID()
	}
	return done, err
}

// mayRead keeps the archive from other machines: it may hold data that was never this fleet's.
func (v *View) mayRead(ctx context.Context, source string) error {
	entries, err := v.Archive.Entries()
	if slices.ContainsFunc(entries, func(e statedir.Archived) bool { return e.Name == source }) {
		return onlyLocally(ctx, problem.RemoteOwnData, source+" is in a board's archive, which cannot be read from "+
			"another computer")
	}
	return err
}

func (v *View) resumeRestore(ctx context.Context, how control.Restoring) (control.Restored, error) {
	run, err := v.Operations.Resume(bootstrap.CommandRestore, how.Resume, how.Check)
	if err != nil {
		return control.Restored{}, err
	}
	if !how.Check {
		lastIfRemote(ctx, run)
	}
	done, err := v.Backups.Resume(ctx, v.unfinished(run), how.Check)
	switch {
	case how.Check:
	case err == nil:
		run.Finish()
		v.Auditor.Restored(ctx, v.State.Self.ID, done.From)
	case run.Stop():
		done.Unfinished = run.ID()
	}
	return done, err
}

// unfinished lets a restore store its rest with the operation, and name the restore that undoes it.
func (v *View) unfinished(run *resumable.Run) snapshots.Unfinished {
	return snapshots.Unfinished{Note: run.Note(), Plan: run.Plan(), Saved: func(undo control.Snapshot, prefix string) {
		run.Supersede()
		run.UndoneBy(subjectOf(undo.SHA256, control.Restoring{Prefix: prefix}))
	}, Planned: run.Narrow}
}

// restoreSubject knows a snapshot by its content, because a file gets another name each time it is given.
func (v *View) restoreSubject(how control.Restoring) string {
	known, _ := v.Backups.Find(how.Snapshot())
	return subjectOf(cmp.Or(known.SHA256, how.From), how)
}

func subjectOf(source string, how control.Restoring) string {
	return resumable.Subject("restore", source, how.Prefix, fmt.Sprint(how.Missing, how.After, how.Revision))
}
