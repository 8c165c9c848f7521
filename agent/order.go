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

// take judges an order by what is known now.
func (a *Agent) take(o api.Order) {
	why := ""
	switch {
	case a.fleet != nil && bootstrap.OrderWaits(a.self.state, o.What):
		a.orders.early = append(a.orders.early, o)
		return
	case o.What == bootstrap.OrderRestart:
		a.restart.ask(time.Now(), reasonToRestart(a.self.config.Version))
	case o.What == bootstrap.OrderJoin:
		why = a.self.takePart()
	case a.fleet == nil:
		why = "this board has no profile and belongs to no fleet"
	case o.What == bootstrap.OrderExpel && bootstrap.BacklogRefusal(a.self.state) != "":
		why = bootstrap.BacklogRefusal(a.self.state)
	case o.What == bootstrap.OrderExpel && o.Check:
		why = a.fleet.rotator.ExpelRefusal(a.self.asSeen(), o.Expelled)
	case o.What == bootstrap.OrderRotate, o.What == bootstrap.OrderRotateFinish, o.What == bootstrap.OrderRotateStop,
		o.What == bootstrap.OrderExpel:
		o.Answer <- a.fleet.rotator.ChangeSecret(a.self.asSeen(), o.What, o.Expelled)
		return
	case o.Cancel:
		o.Answer <- a.callOff()
		return
	case o.What == bootstrap.OrderRecover && a.self.board.Intent.Do == bootstrap.IntentRecover &&
		o.From != a.self.board.Intent.From:
		why = "this board is already making a new cluster from " + cmp.Or(a.self.board.Intent.From, "its data") +
			"; wait for that, or call it off with `agent recover --cancel`"
	case o.What == bootstrap.OrderRecover && a.self.board.Intent.Do == bootstrap.IntentRecover:
		// Another owner, or another board, gave the same order.
		o.Answer <- ""
		return
	default:
		s := a.self.state
		s.Succession = o.Succession
		why = bootstrap.OrderRefusal(s, o.What, a.fleet.keeper.Inventory())
	}
	if why == "" && !o.Check && o.What != bootstrap.OrderRestart && o.What != bootstrap.OrderJoin {
		a.orders.Ordered = bootstrap.Ordered{Order: o.What, At: time.Now(), Succession: o.Succession}
		a.self.log.Warn().Str("order", string(o.What)).Msg("an order was taken")
	}
	o.Answer <- why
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

// recoverByProfile gives the order to recover in the owner's name, once a minute while the decision asks for it.
func (a *Agent) recoverByProfile(ctx context.Context) {
	if !bootstrap.RecoversByProfile(a.self.state) || time.Since(a.recoveredAt) < recoverAgain {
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

// takeExpulsion judges an order that another board has passed on, and returns why it is refused, or "".
func (a *Agent) takeExpulsion(from string, e api.PassedExpulsion) string {
	switch {
	case !slices.Contains(e.Boards, from):
		return "only a board that is itself expelled passes the order on"
	case bootstrap.StillLooks(a.self.state):
		// take would put the order off, and the loop must not wait for its own answer.
		return api.StillLooks
	}
	answer := make(chan string, 1)
	a.take(api.Order{What: bootstrap.OrderExpel, Check: e.Check, Expelled: e.Boards, Answer: answer})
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
