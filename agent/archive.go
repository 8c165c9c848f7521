package agent

import (
	"context"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/statedir"
	"muster/bootstrap"
)

// archiveData moves the data directory into the archive and begins a new life. After a power cut between any two steps,
// the next start resumes from the recorded intent.
func (a *Agent) archiveData(ctx context.Context, act bootstrap.Action) error {
	if a.board.record.Aside == nil && act.Remake {
		if ready, err := a.recovery.prepare(&a.board, a.fleet); err != nil || !ready {
			return err
		}
	}
	if a.board.record.Aside == nil {
		if err := a.board.recordArchiveIntent(act, &a.recovery); err != nil {
			return err
		}
	}
	in, blank := *a.board.record.Aside, a.board.disk.State == bootstrap.DiskEmpty
	next := a.board.record
	next.Record = next.SetAside(bootstrap.Outcome{Life: in.Life, Leaves: in.Left, Gone: in.Gone, Remade: in.Remake})
	if next.Aside = nil; in.Remake {
		if err := a.board.dir.Exchange(in.Entry, next); err != nil {
			return err
		}
	} else if err := a.board.dir.Archive().SetAside(in.Entry); err != nil {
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
			Str("cluster_id", bootstrap.FormatID(in.Plan.ClusterID())).Msg("this board now holds the data of the " +
			"new cluster")
	} else if blank {
		a.board.log.Info().Str("state", in.Reason.Row).Str("life", next.Life).Msg("this board begins a new life")
	} else {
		a.board.log.Warn().Str("state", in.Reason.Row).Str("archive", in.Name).Str("life", next.Life).
			Msg("data was archived; the board continues as an empty one")
	}
	a.recovery = recovery{}
	a.orders.Order, a.changer.seat, a.pruner.checkedAt, a.pruner.archivedAt = "", bootstrap.Seat{}, time.Time{},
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
	if a.fleet.peers.gossip != nil {
		a.fleet.agree.share(a.fleet.peers.gossip)
	}
	return nil
}

// recordArchiveIntent persists everything that archiveData needs to resume.
func (b *board) recordArchiveIntent(act bootstrap.Action, rec *recovery) error {
	name, err := b.dir.Archive().NextName(string(act.Row), b.record.Life)
	if err != nil {
		return err
	}
	in := statedir.Aside{Life: statedir.NewLife(), Left: act.Leaves,
		Entry: statedir.Entry{Name: name, Reason: statedir.ReasonFor(b.state, act)}}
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
	next.Intent, next.Aside = bootstrap.Begins(act), &in
	if err := b.dir.Keep(&b.record, next); err != nil {
		return err
	}
	b.watched = in.Life
	return nil
}

const (
	// pruneEvery is the pruning interval. pruneSoon replaces it while a warning is active, which the owner may act on,
	// or while the quorum's log position is unknown.
	pruneEvery = time.Hour
	pruneSoon  = time.Minute
	// pruneAfter delays the first pruning after archiving. An earlier quorum read may have come from the very data that
	// was archived. By then the badges also show the quorum's log position.
	pruneAfter = 20 * time.Second
)

// pruner prunes the archive in the background, because that can take long on a slow card.
type pruner struct {
	task
	checkedAt  time.Time // start of the last pruning
	archivedAt time.Time // when data was last archived
	crowded    string    // warning from the last pruning, or ""
}

// due reports whether it is time to prune. h is the quorum's log position.
func (p *pruner) due(now time.Time, h bootstrap.Holding) bool {
	every := pruneEvery
	if p.crowded != "" || !h.Known() {
		every = pruneSoon
	}
	return now.Sub(p.checkedAt) >= every && now.Sub(p.archivedAt) >= pruneAfter
}

// prune starts a pruning if one is due, the board is idle, and a quorum of its own cluster has just answered.
func (p *pruner) prune(ctx context.Context, b *board, keep int, act bootstrap.Action) {
	h := bootstrap.Held(b.state)
	if act.Do != bootstrap.Wait || b.record.Aside != nil || p.busy || h.Cluster == "" || h.Cluster != b.cluster() ||
		!p.due(b.state.Now, h) {
		return
	}
	p.checkedAt = b.state.Now
	dir, log := b.dir, b.log
	p.begin(ctx, func(context.Context) outcome {
		warning, err := dir.Archive().Clear(keep, h, log)
		return outcome{action: act, err: err, warning: warning}
	})
}

// done handles the result of a pruning.
func (p *pruner) done(out outcome, log zerolog.Logger) {
	p.busy = false
	if out.err != nil {
		log.Warn().Err(out.err).Msg("the archive could not be pruned; it will be retried later")
	}
	p.crowded = out.warning
}
