package agent

import (
	"context"
	"net"
	"net/netip"
	"strconv"
	"time"

	"muster/agent/internal/supervisor"
	"muster/discovery"
)

// firstAddressWait is how long a board waits for its first address before it says that
// it has none; reading them from the kernel takes a millisecond.
const firstAddressWait = 500 * time.Millisecond

// address is where this board is in its network.
type address struct {
	watched *discovery.AddressWatch   // nil once that has ended
	ip      netip.Addr                // zero: no address yet
	lacks   *discovery.NoAddressError // why it is not there now; nil: it is
}

// url is that of a port of this board; "" without an address.
func (a address) url(tls bool, port int) string {
	if !a.ip.IsValid() {
		return ""
	}
	scheme := "http"
	if tls {
		scheme = "https"
	}
	return scheme + "://" + net.JoinHostPort(a.ip.String(), strconv.Itoa(port))
}

// avoidPeers keeps this board from moving to where another one is.
func (a *address) avoidPeers(g *discovery.Gossip) {
	if g == nil || a.watched == nil {
		return
	}
	var others []netip.Addr
	for _, peer := range g.Peers() {
		if peer.Alive {
			others = append(others, peer.Address)
		}
	}
	a.watched.Others(others)
}

// firstAddress gives the first look at the addresses a moment, so that a board
// that has one does not begin by saying that it has none.
func (f *fleet) firstAddress(ctx context.Context, b *board, child *supervisor.Etcd) {
	select {
	case n, ok := <-f.address.watched.News:
		if ok {
			f.handleAddress(ctx, b, child, n)
		}
	case <-time.After(firstAddressWait):
	case <-ctx.Done():
	}
}

// handleAddress takes the kernel's news of this board's address.
func (f *fleet) handleAddress(ctx context.Context, b *board, child *supervisor.Etcd, n discovery.AddressNews) {
	f.address.lacks = n.None
	if n.None != nil {
		return
	}
	moved := f.address.ip.IsValid() && n.Choice.Address != f.address.ip
	choice := n.Choice
	if b.config.Address.IsValid() {
		choice = discovery.Choice{} // nothing was chosen
	}
	if moved || choice != b.record.Address {
		next := b.record
		next.Address = choice
		if moved {
			next.Seq++
		}
		if err := b.dir.Keep(&b.record, next); err != nil {
			b.log.Error().Err(err).Msg("this board's address is not on disk")
			// The others must find it where it is now, whatever its disk does.
			b.record = next
		}
	}
	if n.Choice.Address != f.address.ip {
		f.move(ctx, b, child, n.Choice.Address)
	}
}

// move takes this board to a new address: certificate, badge and gossip name
// follow at once. Its member follows by a decision.
func (f *fleet) move(ctx context.Context, b *board, child *supervisor.Etcd, at netip.Addr) {
	e := b.log.Info().Stringer("address", at)
	if f.address.ip.IsValid() {
		e = e.Stringer("before", f.address.ip)
	}
	e.Msg("this board's address")
	f.address.ip = at
	if f.endpoint != nil {
		f.endpoint.Moved()
	}
	if err := f.closeGossip(ctx); err != nil {
		b.log.Warn().Err(err).Msg("gossip at the old address did not end in order")
	}
	f.agree.setSelf(f.founder(b))
	f.startGossip(ctx, b, child)
	// What the quorum said before is of before the move.
	f.refreshMembers()
}

// addressText is an address as text, "" for none.
func addressText(a netip.Addr) string {
	if !a.IsValid() {
		return ""
	}
	return a.String()
}
