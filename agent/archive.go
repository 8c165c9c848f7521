package agent

import (
	"context"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/statedir"
	"muster/bootstrap"
)

// archiveData sets the data directory aside and begins a new life. Each step may be
// the last before a power cut; the next start goes on where this one ended.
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
			Msg("data was set aside; the board goes on as an empty one")
	}
	a.recovery = recovery{}
	a.orders.Order, a.changer.seat, a.pruner.checkedAt, a.pruner.archivedAt = "", bootstrap.Seat{}, time.Time{},
		time.Now()
	a.etcd.Reset()
	a.board.inspect()
	if in.ID != "" {
		return a.reopen()
	}
	// The next life promises, and no message of the former one is answered.
	if err := a.fleet.agree.setLife(a.fleet.founder(&a.board)); err != nil {
		return err
	}
	if a.fleet.peers.gossip != nil {
		a.fleet.agree.share(a.fleet.peers.gossip)
	}
	return nil
}

// recordArchiveIntent writes down what is about to happen.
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
	// pruneEvery is how often the archive is looked through; clearSoon while that has
	// told the owner of it, who may act on it, or could not tell.
	pruneEvery = time.Hour
	pruneSoon  = time.Minute
	// pruneAfter is how long after data was set aside that is first done. A quorum whose
	// answer counts then has answered since: the one before may have been the one whose
	// data this is. And the badges show by then how far it was.
	pruneAfter = 20 * time.Second
)

// pruner looks through the archive: it may take long on a slow card.
type pruner struct {
	task
	checkedAt  time.Time // when the archive was last looked through
	archivedAt time.Time // when data was last set aside
	crowded    string    // what the owner should know of the archive, as last looked through
}

// due reports whether to look through the archive, while the quorum has what h says.
func (p *pruner) due(now time.Time, h bootstrap.Holding) bool {
	every := pruneEvery
	if p.crowded != "" || !h.Known() {
		every = pruneSoon
	}
	return now.Sub(p.checkedAt) >= every && now.Sub(p.archivedAt) >= pruneAfter
}

// prune bounds the archive beside the loop, in a quiet moment after a
// quorum of this board's cluster has answered.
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

// done takes what came of it.
func (p *pruner) done(out outcome, log zerolog.Logger) {
	p.busy = false
	if out.err != nil {
		log.Warn().Err(out.err).Msg("the archive could not be cleared; it will be retried later")
	}
	p.crowded = out.warning
}
