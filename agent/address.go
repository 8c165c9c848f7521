package agent

import (
	"context"
	"net/netip"
	"time"

	"muster/agent/internal/supervisor"
	"muster/discovery"
)

// firstLook is how long a board waits for its first address before it says that
// it has none; reading them from the kernel takes a millisecond.
const firstLook = 500 * time.Millisecond

// firstAddress gives the first look at the addresses a moment, so that a board
// that has one does not begin by saying that it has none.
func (f *fleet) firstAddress(ctx context.Context, s *self, r *supervisor.Runner) {
	select {
	case n, ok := <-f.place.watched.News:
		if ok {
			f.addressNews(ctx, s, r, n)
		}
	case <-time.After(firstLook):
	case <-ctx.Done():
	}
}

// addressNews takes the kernel's news of this board's address.
func (f *fleet) addressNews(ctx context.Context, s *self, r *supervisor.Runner, n discovery.AddressNews) {
	f.place.lacks = n.None
	if n.None != nil {
		return
	}
	moved := f.place.at.IsValid() && n.Choice.Address != f.place.at
	choice := n.Choice
	if s.config.Address.IsValid() {
		choice = discovery.Choice{} // nothing was chosen
	}
	if moved || choice != s.board.Address {
		next := s.board
		next.Address = choice
		if moved {
			next.Seq++
		}
		if err := s.dir.Keep(&s.board, next); err != nil {
			s.log.Error().Err(err).Msg("this board's address is not on disk")
			// The others must find it where it is now, whatever its disk does.
			s.board = next
		}
	}
	if n.Choice.Address != f.place.at {
		f.move(ctx, s, r, n.Choice.Address)
	}
}

// move takes this board to a new address: certificate, badge and gossip name
// follow at once. Its member follows by a decision.
func (f *fleet) move(ctx context.Context, s *self, r *supervisor.Runner, at netip.Addr) {
	e := s.log.Info().Stringer("address", at)
	if f.place.at.IsValid() {
		e = e.Stringer("before", f.place.at)
	}
	e.Msg("this board's address")
	f.place.at = at
	if f.endpoint != nil {
		f.endpoint.Moved()
	}
	if err := f.closeGossip(ctx); err != nil {
		s.log.Warn().Err(err).Msg("gossip at the old address did not end in order")
	}
	f.agree.setSelf(f.founder(s))
	f.startGossip(ctx, s, r)
	// What the quorum said before is of before the move.
	f.askNow()
}
