package agent

import (
	"context"
	"errors"
	"fmt"
	"time"

	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// archiveData moves the data directory into the archive and begins a new life. After a power cut between any two steps,
// the next start resumes from the recorded intent.
func (a *Agent) archiveData(ctx context.Context, act bootstrap.Action) error {
	if a.board.record.Archiving == nil && act.Remake {
		ready, err := a.prepareRecovery()
		if errors.Is(err, etcd.ErrUnsound) {
			go a.fleet.backups.Reassess(ctx, a.board.record.Intent.From)
		}
		if err != nil || !ready {
			return err
		}
	}
	if a.board.record.Archiving == nil {
		if err := a.fleet.rescueDatabase(ctx, &a.board, act); err != nil {
			return err
		}
		if err := a.board.recordArchiveIntent(act, &a.recovery); err != nil {
			return err
		}
	}
	in, blank := *a.board.record.Archiving, a.board.disk.State == bootstrap.DiskEmpty
	next := a.board.record
	next.Record = next.AfterArchiving(bootstrap.Outcome{Life: in.Life, Leaves: in.Left, Gone: in.Gone, Remade: in.Remake})
	if next.Archiving = nil; in.Remake {
		if err := a.board.dir.Exchange(in.Entry, next); err != nil {
			return err
		}
	} else if err := a.board.dir.Archive().Add(in.Entry); err != nil {
		return err
	}
	if in.Plan != nil {
		if err := a.fleet.agree.takePlan(*in.Plan); err != nil {
			return err
		}
	}
	if in.ID != "" {
		next.ID, next.Fingerprints, next.Origin = in.ID, in.Fingerprints, bootstrap.Origin{}
	}
	if err := a.board.dir.Keep(&a.board.record, next); err != nil {
		return err
	}
	if in.Remake {
		a.board.log.Warn().Str("archive", in.Name).Str("life", next.Life).Str("cluster_id_before", in.Gone).
			Str("cluster_id", bootstrap.FormatID(in.Plan.ClusterID())).Msg("this board now uses the data of the " +
			"new cluster, and has moved its old data to the archive. No action is needed")
	} else if blank {
		a.board.log.Info().Str("state", in.Reason.Row).Str("life", next.Life).Msg("this board has no etcd data, and " +
			"is starting over as an empty board. No action is needed")
	} else {
		a.board.log.Warn().Str("state", in.Reason.Row).Str("archive", in.Name).Str("life", next.Life).
			Msg("the etcd data was moved to the archive, and this board continues without data. Run `agent status` " +
				"to see its new role")
	}
	a.recovery = recovery{}
	a.requests.Request, a.changer.seat, a.pruner.checkedAt, a.pruner.archivedAt = "", bootstrap.Seat{}, time.Time{},
		time.Now()
	a.etcd.Reset()
	a.board.inspect()
	if in.ID != "" {
		return a.reopen()
	}
	// From here on only the new life makes promises; messages for the old one get no answer.
	if err := a.fleet.agree.setLife(a.fleet.founder(&a.board)); err != nil {
		return err
	}
	a.fleet.agree.share()
	return nil
}

// recordArchiveIntent persists everything that archiveData needs to resume.
func (b *board) recordArchiveIntent(act bootstrap.Action, rec *recovery) error {
	name, err := b.dir.Archive().NextName(string(act.Row), b.record.Life)
	if err != nil {
		return err
	}
	in := statedir.Archiving{Life: statedir.NewLife(), Left: act.Leaves,
		Name: name, Reason: statedir.ReasonFor(b.state, act)}
	if act.Remake {
		in.Life, in.Plan, in.Remake = rec.life, rec.plan, true
	}
	if act.Copied {
		in.ID, in.Fingerprints = b.hardware.BoardID(), b.hardware.Fingerprints
	}
	if act.Plan != nil {
		in.Plan = act.Plan
	}
	in.Gone = bootstrap.Replaced(in.Plan, b.state.Plan, in.Remake)
	next := b.record
	next.Intent, next.Archiving = bootstrap.Begins(act), &in
	if err := b.dir.Keep(&b.record, next); err != nil {
		return err
	}
	b.watched = in.Life
	return nil
}

// beforeStart returns the work before a start: a copy of the data into the archive if act asks for one, and then next,
// which may be nil. Without that copy the member must not start, because its leader would truncate the only log that
// has those writes.
func (b *board) beforeStart(act bootstrap.Action, next func(context.Context)) func(context.Context) error {
	archive, log, reason := b.dir.Archive(), b.log, statedir.ReasonFor(b.state, act)
	reason.Why = "this member's raft log ends with in-flight writes that the rest of the cluster does not have"
	return func(ctx context.Context) error {
		if act.Preserve {
			name, err := archive.Preserve(reason)
			if err != nil {
				return fmt.Errorf("%s. etcd cannot start until the data has been copied to the archive, which "+
					"failed: %w", reason.Why, err)
			}
			log.Warn().Str("archive", name).Msg(reason.Why + ". A copy of the data was saved in the archive, and " +
				"etcd now starts and discards those writes")
		}
		if next != nil {
			next(ctx)
		}
		return nil
	}
}
