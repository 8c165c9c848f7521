package agent

import (
	"cmp"
	"context"
	"errors"
	"time"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/profiles"
)

// take judges an order by what is known now.
func (a *Agent) take(o order) {
	why := ""
	switch {
	case (o.what == bootstrap.OrderClaim || o.what == bootstrap.OrderRotate || o.what == bootstrap.OrderExpel) &&
		a.fleet != nil && bootstrap.StillLooks(a.self.state):
		a.orders.early = append(a.orders.early, o)
		return
	case o.what == bootstrap.OrderRestart:
		a.restart.ask(time.Now(), reasonToRestart(a.self.config.Version))
	case o.what == bootstrap.OrderJoin:
		why = a.self.takePart()
	case a.fleet == nil:
		why = "this board has no profile and belongs to no fleet"
	case (o.what == bootstrap.OrderClaim || o.what == bootstrap.OrderExpel) &&
		bootstrap.BacklogRefusal(a.self.state) != "":
		why = bootstrap.BacklogRefusal(a.self.state)
	case o.what == bootstrap.OrderExpel && o.check:
		_, why = a.fleet.keys.followers(&a.self, o.expelled)
	case o.what == bootstrap.OrderRotate, o.what == bootstrap.OrderRotateFinish, o.what == bootstrap.OrderRotateStop,
		o.what == bootstrap.OrderExpel:
		o.answer <- a.fleet.changeSecret(&a.self, o.what, o.expelled)
		return
	case o.what == bootstrap.OrderLeave:
		why = bootstrap.LeaveRefusal(a.self.state)
	case o.what == bootstrap.OrderYield:
		why = bootstrap.YieldRefusal(a.self.state)
	case o.what == bootstrap.OrderClaim:
		why = bootstrap.ClaimRefusal(a.self.state)
	case o.cancel:
		o.answer <- a.callOff()
		return
	case o.what == bootstrap.OrderRecover && a.self.board.Intent.Do == bootstrap.IntentRecover &&
		o.From != a.self.board.Intent.From:
		why = "this board is already making a new cluster from " + cmp.Or(a.self.board.Intent.From, "its data") +
			"; wait for that, or call it off with `agent recover --cancel`"
	case o.what == bootstrap.OrderRecover && a.self.board.Intent.Do == bootstrap.IntentRecover:
		// Another owner, or another board, gave the same order.
		o.answer <- ""
		return
	case o.what == bootstrap.OrderRecover:
		s := a.self.state
		s.Succession = o.Succession
		if !bootstrap.ClusterWorks(s) {
			// Snapshots of a cluster that works are no reason against the one that is to replace it.
			why = a.fleet.keeper.lacks(o.From, s.Plan, snapshotsElsewhere(s))
		}
		if why == "" {
			why = bootstrap.RecoverRefusal(s)
		}
	}
	if why == "" && !o.check && o.what != bootstrap.OrderRestart && o.what != bootstrap.OrderJoin {
		a.orders.Ordered = bootstrap.Ordered{Order: o.what, At: time.Now(), Succession: o.Succession}
		a.self.log.Warn().Str("order", string(o.what)).Msg("an order was taken")
	}
	o.answer <- why
}

// callOff ends an order to recover, and returns why that is not possible, or "".
func (a *Agent) callOff() string {
	switch {
	case a.self.board.Intent.Do != bootstrap.IntentRecover && a.orders.Order != bootstrap.OrderRecover:
		return "this board does not make a new cluster"
	case a.self.board.Aside != nil:
		return "the new cluster is complete and takes the place of the old one right now"
	}
	a.orders.Order = ""
	next := a.self.board
	if next.Intent.Do == bootstrap.IntentRecover {
		next.Intent = bootstrap.Intent{}
	}
	if err := errors.Join(a.self.dir.Keep(&a.self.board, next), a.remaking.drop(a.self.dir)); err != nil {
		return err.Error()
	}
	a.self.log.Warn().Msg("the order to make a new cluster was called off")
	return ""
}

// takePart lets a board that has left take a seat again.
func (s *self) takePart() (why string) {
	if s.board.Intent.Do != bootstrap.IntentLeft {
		return ""
	}
	next := s.board
	next.Intent = bootstrap.Intent{}
	if err := s.dir.Keep(&s.board, next); err != nil {
		return err.Error()
	}
	s.log.Info().Msg("this board takes part again")
	return ""
}

// snapshotsElsewhere are the revisions of the newest snapshots on other living boards, by their names.
func snapshotsElsewhere(s bootstrap.State) map[string]int64 {
	newest, unique := map[string]int64{}, names(s)
	for _, p := range s.Peers {
		if p.Alive && p.Snapshot > 0 {
			newest[unique[p.ID]] = p.Snapshot
		}
	}
	return newest
}

// recoverProven gives the order in the owner's name, where the profile says so. Every board that is left does: the one
// with the newest data carries it out, once.
func (a *Agent) recoverProven(ctx context.Context) {
	if a.fleet == nil || a.fleet.profile.Heal.Recover != profiles.RecoverProven ||
		time.Since(a.recoveredAt) < recoverAgain || !bootstrap.LostForGood(a.self.state) {
		return
	}
	// It goes on to be tried, and is told once.
	first := a.recoveredAt.IsZero()
	if a.recoveredAt = time.Now(); first {
		a.self.log.Warn().Msg("the quorum is lost for good, and the profile says that the boards then make a new " +
			"cluster by themselves (heal.recover: proven)")
	}
	go func() {
		if _, refusal, err := a.server.Recover(ctx, control.Recovery{}); first && (refusal != "" || err != nil) {
			a.self.log.Warn().AnErr("error", err).Str("refusal", refusal).Msg("no new cluster is made yet")
		}
	}()
}

// recoverAgain is how long an order that the profile gives may take until it is given again.
const recoverAgain = time.Minute
