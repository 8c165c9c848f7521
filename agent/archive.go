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
		if err := a.board.intendArchive(act, &a.recovery); err != nil {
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
	if err := a.fleet.agree.reborn(a.fleet.founder(&a.board)); err != nil {
		return err
	}
	if a.fleet.peers.gossip != nil {
		a.fleet.agree.share(a.fleet.peers.gossip)
	}
	return nil
}

// intendArchive writes down what is about to happen.
func (s *board) intendArchive(act bootstrap.Action, made *recovery) error {
	name, err := s.dir.Archive().NextName(string(act.Row), s.record.Life)
	if err != nil {
		return err
	}
	in := statedir.Aside{Life: statedir.NewLife(), Left: act.Leaves,
		Entry: statedir.Entry{Name: name, Reason: statedir.ReasonFor(s.state, act)}}
	if act.Remake {
		in.Life, in.Plan, in.Remake = made.life, made.plan, true
	}
	if act.Copied {
		in.ID, in.Fingerprints = s.hardware.BoardID(), s.hardware.Fingerprints
	}
	if act.Plan != nil {
		in.Plan = act.Plan
	}
	in.Gone = bootstrap.Replaced(in.Plan, s.state.Plan, in.Remake)
	next := s.record
	next.Intent, next.Aside = bootstrap.Begins(act), &in
	if err := s.dir.Keep(&s.record, next); err != nil {
		return err
	}
	s.watched = in.Life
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
func (c *pruner) due(now time.Time, h bootstrap.Holding) bool {
	every := pruneEvery
	if c.crowded != "" || !h.Known() {
		every = pruneSoon
	}
	return now.Sub(c.checkedAt) >= every && now.Sub(c.archivedAt) >= pruneAfter
}

// prune bounds the archive beside the loop, in a quiet moment after a
// quorum of this board's cluster has answered.
func (c *pruner) prune(ctx context.Context, s *board, keep int, act bootstrap.Action) {
	h := bootstrap.Held(s.state)
	if act.Do != bootstrap.Wait || s.record.Aside != nil || c.busy || h.Cluster == "" || h.Cluster != s.cluster() ||
		!c.due(s.state.Now, h) {
		return
	}
	c.checkedAt = s.state.Now
	dir, log := s.dir, s.log
	c.begin(ctx, func(context.Context) outcome {
		warning, err := dir.Archive().Clear(keep, h, log)
		return outcome{action: act, err: err, warning: warning}
	})
}

// done takes what came of it.
func (c *pruner) done(out outcome, log zerolog.Logger) {
	c.busy = false
	if out.err != nil {
		log.Warn().Err(out.err).Msg("the archive could not be cleared; it will be retried later")
	}
	c.crowded = out.warning
}
