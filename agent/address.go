package agent

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"muster/agent/internal/supervisor"
	"muster/bootstrap"
	"muster/discovery"
	"muster/internal/problem"
	"muster/profiles"
)

// firstAddressWait is how long a board waits for its first address before reporting that it has none. Reading the
// addresses from the kernel takes a millisecond.
const firstAddressWait = 500 * time.Millisecond

// address tracks this board's network address.
type address struct {
	watched *discovery.AddressWatch   // nil after the watch has ended
	ip      netip.Addr                // zero: no address yet
	lacks   *discovery.NoAddressError // why there is no address now; nil if there is one
	astray  *discovery.NoAddressError // the address that was lost, while the present one reaches nobody
	detour  *discovery.NoAddressError // the route that leads away from the other boards
	checked time.Time                 // when detour was last determined
}

// watch begins to follow the address that the flags and the profile select.
func (a *address) watch(ctx context.Context, b *board, p *profiles.Profile, search discovery.Search) (err error) {
	others := discovery.Fleet{Cluster: p.Cluster, Port: uint16(p.Discovery.GossipPort), Boards: p.Boards,
		Joined: b.record.Fleet != nil, KnownFile: b.dir.Path(knownPeersFile), Search: &search}
	a.watched, err = others.WatchAddress(ctx, b.config.selector(p), b.record.Address, b.log)
	return err
}

// routesEvery is how often a board that hears no other looks at its routes.
const routesEvery = 5 * time.Second

// checkRoutes looks for a route that explains why this board hears no other.
func (a *address) checkRoutes(s bootstrap.State) {
	// Gossip takes more than a minute to give up all boards at once.
	failing := len(s.Blocked) > 0 && !bootstrap.QuorumAnswers(s)
	if !failing && slices.ContainsFunc(s.Peers, func(p bootstrap.Peer) bool { return p.Alive }) {
		a.detour = nil
	} else if boards := bootstrap.KnownAddresses(s); len(boards) > 0 && s.Now.Sub(a.checked) >= routesEvery {
		network, _ := discovery.ReadNetwork() // an unknown network has no detour
		a.detour, a.checked = network.Detour(a.ip, boards, discovery.HopTo), s.Now
	}
}

// cutOff says why this board reaches nobody although it has an address, or returns nil.
func (a address) cutOff() *discovery.NoAddressError { return cmp.Or(a.detour, a.astray) }

func (a address) warnings() []problem.Problem {
	off := a.cutOff()
	if off == nil {
		return nil
	}
	cause := problem.AddressAstray
	if off == a.detour {
		cause = problem.Detour
	}
	return bootstrap.Warn(problem.AddressGone.Found("this board is cut off: " + off.Why).
		Because(off.Help.As(cause)).Briefly("this board is cut off from the other boards"))
}

// url returns the URL of a port on this board, or "" without an address.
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

// avoidPeers prevents this board from choosing an address that a live peer uses, and tells the watch whom it can ask.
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
	a.watched.Nearby(g.Nearby())
}

// firstAddress briefly waits for the first address event, so that a board with an address does not start by reporting
// that it has none.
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

// handleAddress persists the address chosen after a kernel event, and moves the board if the address changed.
func (f *fleet) handleAddress(ctx context.Context, b *board, child *supervisor.Etcd, n discovery.AddressNews) {
	f.address.lacks, f.address.astray = n.None, n.Astray
	if n.None != nil {
		return
	}
	moved := f.address.ip.IsValid() && n.Choice.Address != f.address.ip
	choice := n.Choice
	if b.config.Address.IsValid() {
		choice = discovery.Choice{} // a fixed address is not a choice to persist
	}
	if moved || choice != b.record.Address {
		next := b.record
		next.Address = choice
		if moved {
			next.Seq++
		}
		if err := b.dir.Keep(&b.record, next); err != nil {
			b.log.Error().Err(err).Msg("this board's address could not be saved to board.json. The board uses the " +
				"address anyway. Check its disk")
			// Peers must learn the new address even if the disk fails.
			b.record = next
		}
	}
	if n.Choice.Address != f.address.ip {
		f.move(ctx, b, child, n.Choice.Address)
	}
}

// move switches the certificate, the gossip listener and the metadata to a new address at once. The member's peer URL
// is updated later, by a decision.
func (f *fleet) move(ctx context.Context, b *board, child *supervisor.Etcd, at netip.Addr) {
	e := b.log.Info().Stringer("address", at)
	if f.address.ip.IsValid() {
		e = e.Stringer("before", f.address.ip)
	}
	e.Msg("selected this board's IP address")
	f.address.ip = at
	if f.endpoint != nil {
		f.endpoint.Moved()
	}
	if err := f.closeGossip(ctx); err != nil {
		b.log.Warn().Err(err).Msg("gossip at the old address did not stop cleanly. It restarts at the new address, " +
			"so no action is needed")
	}
	f.agree.setSelf(f.founder(b))
	f.startGossip(ctx, b, child)
	// The cached member list predates the move.
	f.refreshMembers()
}

// addressText formats an address; the zero address is "".
func addressText(a netip.Addr) string {
	if !a.IsValid() {
		return ""
	}
	return a.String()
}
