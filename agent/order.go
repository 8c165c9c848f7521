package agent

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"muster/agent/control"
	"muster/agent/internal/api"
	"muster/bootstrap"
)

// handleOrder judges an order by what is known now.
func (a *Agent) handleOrder(o api.Order) {
	why := ""
	switch {
	case a.fleet != nil && bootstrap.OrderWaits(a.board.state, o.Kind):
		a.orders.early = append(a.orders.early, o)
		return
	case o.Kind == bootstrap.OrderRestart:
		a.restart.ask(time.Now(), reasonToRestart(a.board.config.Version))
	case o.Kind == bootstrap.OrderJoin:
		why = a.board.rejoin()
	case a.fleet == nil:
		why = "this board has no profile and belongs to no fleet"
	case o.Kind == bootstrap.OrderExpel && bootstrap.BacklogRefusal(a.board.state) != "":
		why = bootstrap.BacklogRefusal(a.board.state)
	case o.Kind == bootstrap.OrderExpel && o.Check:
		why = a.fleet.rotator.ExpelRefusal(a.board.forRotation(), o.Expelled)
	case o.Kind == bootstrap.OrderRotate, o.Kind == bootstrap.OrderRotateFinish, o.Kind == bootstrap.OrderRotateStop,
		o.Kind == bootstrap.OrderExpel:
		o.Answer <- a.fleet.rotator.Order(a.board.forRotation(), o.Kind, o.Expelled)
		return
	case o.Cancel:
		o.Answer <- a.cancelRecovery()
		return
	case o.Kind == bootstrap.OrderRecover && a.board.record.Intent.Do == bootstrap.IntentRecover &&
		o.From != a.board.record.Intent.From:
		why = "this board is already making a new cluster from " + cmp.Or(a.board.record.Intent.From, "its data") +
			"; wait for that, or call it off with `agent recover --cancel`"
	case o.Kind == bootstrap.OrderRecover && a.board.record.Intent.Do == bootstrap.IntentRecover:
		// Another owner, or another board, gave the same order.
		o.Answer <- ""
		return
	default:
		s := a.board.state
		s.Succession = o.Succession
		why = bootstrap.OrderRefusal(s, o.Kind, a.fleet.backups.Inventory())
	}
	if why == "" && !o.Check && o.Kind != bootstrap.OrderRestart && o.Kind != bootstrap.OrderJoin {
		a.orders.Ordered = bootstrap.Ordered{Order: o.Kind, At: time.Now(), Succession: o.Succession}
		a.board.log.Warn().Str("order", string(o.Kind)).Msg("an order was taken")
	}
	o.Answer <- why
}

// cancelRecovery ends an order to recover, and returns why that is not possible, or "".
func (a *Agent) cancelRecovery() string {
	switch {
	case a.board.record.Intent.Do != bootstrap.IntentRecover && a.orders.Order != bootstrap.OrderRecover:
		return "this board does not make a new cluster"
	case a.board.record.Aside != nil:
		return "the new cluster is complete and takes the place of the old one right now"
	}
	a.orders.Order = ""
	next := a.board.record
	if next.Intent.Do == bootstrap.IntentRecover {
		next.Intent = bootstrap.Intent{}
	}
	if err := errors.Join(a.board.dir.Keep(&a.board.record, next), a.recovery.drop(a.board.dir)); err != nil {
		return err.Error()
	}
	a.board.log.Warn().Msg("the order to make a new cluster was called off")
	return ""
}

// rejoin lets a board that has left take a seat again.
func (s *board) rejoin() (why string) {
	if s.record.Intent.Do != bootstrap.IntentLeft {
		return ""
	}
	next := s.record
	next.Intent = bootstrap.Intent{}
	if err := s.dir.Keep(&s.record, next); err != nil {
		return err.Error()
	}
	s.log.Info().Msg("this board takes part again")
	return ""
}

// recoverByProfile gives the order to recover in the owner's name, once a minute while the decision asks for it.
func (a *Agent) recoverByProfile(ctx context.Context) {
	if !bootstrap.RecoversByProfile(a.board.state) || time.Since(a.recoveredAt) < recoverAgain {
		return
	}
	// It goes on to be tried, and is told once.
	first := a.recoveredAt.IsZero()
	if a.recoveredAt = time.Now(); first {
		a.board.log.Warn().Msg("the quorum is lost for good, and the profile says that the boards then make a new " +
			"cluster by themselves (heal.recover: proven)")
	}
	go func() {
		if _, refusal, err := a.server.Recover(ctx, control.Recovery{}); first && (refusal != "" || err != nil) {
			a.board.log.Warn().AnErr("error", err).Str("refusal", refusal).Msg("no new cluster is made yet")
		}
	}()
}

// recoverAgain is how long an order that the profile gives may take until it is given again.
const recoverAgain = time.Minute

// handleExpulsion judges an order that another board has passed on, and returns why it is refused, or "".
func (a *Agent) handleExpulsion(from string, e api.ForwardedExpulsion) string {
	switch {
	case !slices.Contains(e.Boards, from):
		return "only a board that is itself expelled passes the order on"
	case bootstrap.StillLooks(a.board.state):
		// take would put the order off, and the loop must not wait for its own answer.
		return api.JustStarted
	}
	answer := make(chan string, 1)
	a.handleOrder(api.Order{Kind: bootstrap.OrderExpel, Check: e.Check, Expelled: e.Boards, Answer: answer})
	return <-answer
}

// orders are what the owner has ordered and the loop has not begun.
type orders struct {
	bootstrap.Ordered
	early []api.Order // that cannot be judged yet
}

// waiting gives the orders that came before enough was known, to judge them once more.
func (o *orders) waiting() []api.Order {
	early := o.early
	o.early = nil
	return early
}
