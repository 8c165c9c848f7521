package agent

import (
	"context"
	"slices"
	"time"

	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/founding"
)

// giveUp sets the data directory aside and begins a new life. Each step may be
// the last before a power cut; the next start goes on where this one ended.
func (a *Agent) giveUp(ctx context.Context, act bootstrap.Action) error {
	if a.self.board.Aside == nil && act.Remake {
		if ready, err := a.remaking.remake(&a.self, a.fleet); err != nil || !ready {
			return err
		}
	}
	if a.self.board.Aside == nil {
		if err := a.self.intendGiveUp(act, &a.remaking); err != nil {
			return err
		}
	}
	in, blank := *a.self.board.Aside, a.self.disk.State == bootstrap.DiskEmpty
	next := a.self.board
	next.Record = next.SetAside(bootstrap.Outcome{Life: in.Life, Leaves: in.Left, Gone: in.Gone, Remade: in.Remake})
	if next.Aside = nil; in.Remake {
		if err := a.self.dir.Exchange(in.Entry, next); err != nil {
			return err
		}
	} else if err := a.self.dir.Archive().SetAside(in.Entry); err != nil {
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
	if err := a.self.dir.Keep(&a.self.board, next); err != nil {
		return err
	}
	if in.Remake {
		a.self.log.Warn().Str("archive", in.Name).Str("life", next.Life).Str("cluster_id_before", in.Gone).
			Str("cluster_id", bootstrap.FormatID(in.Plan.ClusterID())).Msg("this board now holds the data of the " +
			"new cluster")
	} else if blank {
		a.self.log.Info().Str("state", in.Reason.Row).Str("life", next.Life).Msg("this board begins a new life")
	} else {
		a.self.log.Warn().Str("state", in.Reason.Row).Str("archive", in.Name).Str("life", next.Life).
			Msg("data was set aside; the board goes on as an empty one")
	}
	a.remaking = remaking{}
	a.orders.Order, a.operator.seat, a.cleaner.lookedAt, a.cleaner.asideAt = "", bootstrap.Seat{}, time.Time{},
		time.Now()
	a.runner.Forget()
	a.self.inspect()
	if in.ID != "" {
		return a.reopen()
	}
	// The next life promises, and no message of the former one is answered.
	if err := a.fleet.agree.reborn(a.fleet.founder(&a.self)); err != nil {
		return err
	}
	if a.fleet.others.gossip != nil {
		a.fleet.agree.share(a.fleet.others.gossip)
	}
	return nil
}

// intendGiveUp writes down what is about to happen.
func (s *self) intendGiveUp(act bootstrap.Action, made *remaking) error {
	name, err := s.dir.Archive().NextName(string(act.Row), s.board.Life)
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
	next := s.board
	next.Intent, next.Aside = bootstrap.Begins(act), &in
	if err := s.dir.Keep(&s.board, next); err != nil {
		return err
	}
	s.watched = in.Life
	return nil
}

// takePlan takes another plan for the one that was known here.
func (f *fleet) takePlan(s *self, plan founding.Plan) error {
	gone := bootstrap.FormatID(s.state.Plan.ClusterID())
	if next := s.board; !slices.Contains(next.Yielded, gone) {
		next.Record = next.Forgoes(gone)
		if err := s.dir.Keep(&s.board, next); err != nil {
			return err
		}
	}
	if err := f.agree.takePlan(plan); err != nil {
		return err
	}
	s.log.Warn().Str("cluster_id_before", gone).Str("cluster_id", bootstrap.FormatID(plan.ClusterID())).
		Msg("this board goes to the other cluster of its fleet")
	f.agree.share(f.others.gossip)
	return nil
}

// pledge writes an intent down.
func (a *Agent) pledge(_ context.Context, act bootstrap.Action) error {
	next := a.self.board
	next.Intent = act.Intent
	if err := a.self.dir.Keep(&a.self.board, next); err != nil {
		return err
	}
	a.orders.Begun(act.Intent)
	if act.Intent.Do == "" {
		return a.remaking.drop(a.self.dir)
	}
	return nil
}
