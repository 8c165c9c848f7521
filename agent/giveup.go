package agent

import (
	"context"
	"slices"
	"time"

	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/founding"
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

// takePlan takes another plan for the one that was known here.
func (f *fleet) takePlan(s *board, plan founding.Plan) error {
	gone := bootstrap.FormatID(s.state.Plan.ClusterID())
	if next := s.record; !slices.Contains(next.Yielded, gone) {
		next.Record = next.Forgoes(gone)
		if err := s.dir.Keep(&s.record, next); err != nil {
			return err
		}
	}
	if err := f.agree.takePlan(plan); err != nil {
		return err
	}
	s.log.Warn().Str("cluster_id_before", gone).Str("cluster_id", bootstrap.FormatID(plan.ClusterID())).
		Msg("this board goes to the other cluster of its fleet")
	f.agree.share(f.peers.gossip)
	return nil
}

// recordIntent writes an intent down.
func (a *Agent) recordIntent(_ context.Context, act bootstrap.Action) error {
	next := a.board.record
	next.Intent = act.Intent
	if err := a.board.dir.Keep(&a.board.record, next); err != nil {
		return err
	}
	a.orders.Begun(act.Intent)
	if act.Intent.Do == "" {
		return a.recovery.drop(a.board.dir)
	}
	return nil
}
