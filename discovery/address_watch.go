package discovery

import (
	"context"
	"fmt"
	"net/netip"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"muster/internal/problem"
)

const (
	// quietTime is how long the kernel must be silent before a change is believed:
	// an address that moves is first gone and then there.
	quietTime = 300 * time.Millisecond
	// maxSettleTime limits the wait for network changes to stop, which on some machines they never do.
	maxSettleTime = 2 * time.Second
	rereadGap     = 30 * time.Second
	// firstRetry is the pause before the fleet is asked again about an address; it doubles up to rereadGap. A switch
	// may pass nothing for half a minute after a cable is plugged in.
	firstRetry = time.Second
	// lostAddressWait is how long a board waits for an address that is gone before a doubtful one takes its place. A
	// DHCP client that takes an address away and puts it back needs some seconds, and a router's advertisement or a VPN
	// may come before a lease.
	lostAddressWait = 15 * time.Second
)

// AddressNews is what an AddressWatch has to tell: the address to advertise, or why there is
// none now. An address that is gone is still the one by which others know the board.
type AddressNews struct {
	Choice Choice
	None   *NoAddressError // nil: Choice is there
	// Astray names the address that the board has lost, while Choice reaches no other board; else it is nil.
	Astray *NoAddressError
}

// AddressWatch follows the kernel's own notices of links, addresses and routes; a slow re-read
// is the net below.
type AddressWatch struct {
	// News holds the newest only, and is closed when the context ends.
	News chan AddressNews

	selector Selector
	read     func() (Network, error)
	log      zerolog.Logger
	fleet    Fleet
	known    func() []netip.Addr                // where boards were seen; may be nil
	ask      askFunc                            // nil: the fleet is never asked
	browse   func(from netip.Addr) []netip.Addr // the boards on the network of an address; nil: it never searches
	seeds    func() []netip.Addr                // set with browse
	found    netip.Addr                         // the address from which a search last found the fleet
	current  Choice
	beside   []netip.Addr // what else was on its link while current was there
	subnet   netip.Prefix // of current, when it was last there
	last     AddressNews
	passed   netip.Addr // the better address that is not taken
	trouble  string
	told     bool
	goneAt   time.Time     // since when current is gone; zero: it is there
	lostAt   time.Time     // since when another one waits to take its place; zero: none does
	missedAt time.Time     // when current.Lost was first missed; zero: before the agent started
	retry    time.Duration // the last pause between two questions to the fleet
	wake     chan struct{}

	mu           sync.Mutex
	others       []netip.Addr
	nearby       []netip.Addr          // IPv4 addresses in the fleet's beacons
	probeAddress func(netip.Addr) bool // whether a machine answers at an address; nil: that is never asked
}

func newAddressWatch(s Selector, held Choice, read func() (Network, error), log zerolog.Logger) *AddressWatch {
	if held.Lost.Instead != held.Address || held.For != s.String() {
		held.Lost = Loss{}
	}
	return &AddressWatch{News: make(chan AddressNews, 1), selector: s, read: read, log: log, current: held,
		wake: make(chan struct{}, 1)}
}

// WatchAddress tells the address to advertise as soon as there is one, and every later change,
// until ctx ends. held is what this board advertised when its agent last ran. The board leaves an address only for one
// that the fleet reaches.
func (f Fleet) WatchAddress(ctx context.Context, s Selector, held Choice, log zerolog.Logger) (*AddressWatch, error) {
	w := newAddressWatch(s, held, ReadNetwork, log)
	if f.Cluster != "" {
		w.fleet, w.known = f, func() []netip.Addr { return KnownAddresses(f.KnownFile) }
		w.ask = func(from netip.Addr, at []netip.Addr) []netip.Addr { return f.ask(ctx, from, at) }
		w.KnockAt(f.Port)
		if f.Search != nil {
			w.browse = func(from netip.Addr) []netip.Addr { return f.browse(ctx, from) }
			w.seeds = func() []netip.Addr { return f.Search.seedAddresses(ctx) }
		}
	}
	if s.Fixed.IsValid() {
		w.News <- AddressNews{Choice: Choice{Address: s.Fixed, For: s.String()}}
		context.AfterFunc(ctx, func() { close(w.News) })
		return w, nil
	}
	unsubscribe, err := subscribe(ctx, w.wake)
	if err != nil {
		return nil, err
	}
	go func() {
		defer close(w.News)
		w.run(ctx)
		unsubscribe()
	}()
	return w, nil
}

// Others sets the addresses at which other living boards of the fleet are.
func (w *AddressWatch) Others(at []netip.Addr) {
	w.mu.Lock()
	// A board that comes frees no address, and so changes no choice, unless it is the first one to ask.
	matters := !slices.Equal(w.others, at) && (len(w.others) == 0 && w.ask != nil ||
		slices.ContainsFunc(w.others, func(a netip.Addr) bool { return !slices.Contains(at, a) }))
	w.others = at
	w.mu.Unlock()
	if matters {
		poke(w.wake)
	}
}

// Nearby sets the addresses that the fleet's beacons show. A board on IPv6 needs them if the others have moved to IPv4
// in its absence: it knows only their former addresses, and gossip does not cross IP versions.
func (w *AddressWatch) Nearby(at []netip.Addr) {
	at = slices.DeleteFunc(slices.Clone(at), netip.Addr.Is6)
	w.mu.Lock()
	matters := len(w.nearby) == 0 && len(at) > 0 && len(w.others) == 0
	w.nearby = at
	w.mu.Unlock()
	if matters {
		poke(w.wake)
	}
}

func (w *AddressWatch) run(ctx context.Context) {
	for {
		again := w.look()
		select {
		case <-ctx.Done():
			return
		case <-w.wake:
			settle(ctx, w.wake)
			w.retry = 0
		case <-time.After(again):
		}
	}
}

// settle returns when there was no event for quietTime.
func settle(ctx context.Context, events <-chan struct{}) {
	limit := time.After(maxSettleTime)
	for {
		select {
		case <-ctx.Done():
			return
		case <-limit:
			return
		case <-time.After(quietTime):
			return
		case <-events:
		}
	}
}

// look reads the kernel's view, tells what is new, and returns when to look again.
func (w *AddressWatch) look() time.Duration {
	again := rereadGap
	if w.search() {
		again = jitter(searchPause) // or two boards could keep moving to each other's network
	}
	v, err := w.read()
	if err != nil {
		w.logProblem(err)
		return rereadGap
	}
	w.mu.Lock()
	others, probeAddress := w.others, w.probeAddress
	w.mu.Unlock()
	living := others
	link, there := v.linkOf(w.current.Address)
	switch {
	case there:
		w.beside, w.goneAt = v.on(link), time.Time{}
	case w.goneAt.IsZero():
		w.goneAt = time.Now()
	}
	if left := lostAddressWait - time.Since(w.goneAt); !there && w.current.Address.IsValid() && len(others) > 0 {
		// A board without its address hears nothing of the others: two that swap theirs would wait for each other.
		switch {
		case left <= 0:
			others, living = nil, nil
		case probeAddress == nil || !v.mayHaveSwapped(w.current.Address, others):
			again = left
		case probeAddress(w.current.Address):
			w.log.Info().Stringer("last", w.current.Address).Msg("another machine is using this board's previous " +
				"address, so this board stops waiting to get it back and chooses a new one automatically")
			others = nil
		default:
			again = min(left, addressProbeEvery)
		}
	}
	ranked, none := w.selector.rank(v, w.current, others)
	o := w.options(v, ranked, living)
	if w.selector == (Selector{}) && !o.redirected || o.free() {
		o.ranked = o.preferFleetsNetwork(v, w.found, others)
	}
	if len(o.ranked) == 0 {
		w.lack(none)
		return again
	}
	if !there && w.lostAt.IsZero() {
		w.lostAt = time.Now()
	}
	left := lostAddressWait - time.Since(w.lostAt)
	o.waited = left <= 0
	next := o.choose()
	if next.unsettled {
		w.retry = min(max(2*w.retry, firstRetry), rereadGap)
		again = min(again, w.retry)
	}
	if next.waits {
		w.lack(noAddress(fmt.Sprintf("the board lost its address %s, and will switch to %s unless the old address "+
			"returns shortly", w.current.Address, next.ip), problem.AddressLost.Remedy()))
		return min(again, left)
	}
	return min(again, w.take(v, next, o))
}

// options gathers what the choice of an address rests on.
func (w *AddressWatch) options(v Network, ranked []candidate, living []netip.Addr) options {
	o := options{ranked: ranked, held: w.current, subnet: w.subnet, beside: w.beside, fleet: w.fleet, ask: w.ask,
		redirected: w.current.For != w.selector.String()}
	if w.ask == nil {
		return o
	}
	o.living, o.known = v.withoutOwn(living), v.withoutOwn(slices.Concat(living, w.known()))
	if w.current.Address.Is6() && len(o.living) == 0 && len(o.known) > 0 {
		w.mu.Lock()
		o.known = v.withoutOwn(slices.Concat(o.known, w.nearby))
		w.mu.Unlock()
	}
	if _, there := v.linkOf(w.current.Address); there && !w.told {
		// Silence takes time, and the board must not start without the address that it has.
		o.ask = func(netip.Addr, []netip.Addr) []netip.Addr { return nil }
	}
	return o
}

// withoutOwn sorts addresses, and removes those at which the board would answer itself.
func (v Network) withoutOwn(at []netip.Addr) []netip.Addr {
	at = slices.DeleteFunc(slices.Clone(at), func(a netip.Addr) bool {
		return slices.ContainsFunc(v.Addrs, func(own Addr) bool { return own.Prefix.Addr() == a })
	})
	slices.SortFunc(at, netip.Addr.Compare)
	return slices.Compact(at)
}

// take tells a verdict if it is news. It returns the latest time for the next look.
func (w *AddressWatch) take(v Network, next verdict, o options) time.Duration {
	news := AddressNews{Choice: Choice{Address: next.ip, Grade: next.grade, For: w.selector.String(), Link: next.link,
		Lost: next.lost}}
	moves := next.ip != w.current.Address
	if moves && next.lost.Alone && !w.current.Lost.Alone {
		w.missedAt, w.retry = w.lostAt, 0
	}
	if moves {
		// The next look may find the new address gone already.
		w.beside, w.goneAt = v.on(next.Link), time.Time{}
		w.log.Debug().Stringer("address", next.ip).Msg("address found")
	}
	if best := o.ranked[0]; next.ip == best.ip {
		w.passed = netip.Addr{}
	} else if w.passed != best.ip && w.told {
		w.passed = best.ip
		w.log.Info().Stringer("address", next.ip).Stringer("preferred", best.ip).Str("interface", best.link).
			Msg("not switching to the preferred address, because the other boards may not be able to reach it. No " +
				"action is needed")
	}
	w.trouble, w.lostAt, w.subnet = "", time.Time{}, next.Prefix
	again := rereadGap
	// Gossip may pass where questions do not: through NAT, or by TCP alone.
	met := slices.ContainsFunc(o.living, func(a netip.Addr) bool { return a.Is4() == next.ip.Is4() })
	if _, back := v.linkOf(next.lost.Address); next.lost.Alone && !back && !met && w.fleet.Boards > 1 {
		// Boards that have all moved need some seconds to meet.
		if left := lostAddressWait - time.Since(w.missedAt); left > 0 {
			again = left
		} else {
			news.Astray = v.whyLost(next.lost, next.candidate)
		}
	}
	w.tell(news)
	if moves && next.lost.Alone {
		return firstRetry
	}
	return again
}

// lack tells why there is no address.
func (w *AddressWatch) lack(none *NoAddressError) {
	w.logProblem(none)
	w.tell(AddressNews{Choice: w.current, None: none})
}

// logProblem logs a problem when it first appears.
func (w *AddressWatch) logProblem(err error) {
	if w.trouble == err.Error() {
		return
	}
	w.trouble = err.Error()
	e := w.log.Warn().Err(err)
	if w.current.Address.IsValid() {
		e = e.Stringer("last", w.current.Address)
	}
	e.Msg("waiting for an address that other boards can reach. Once this board has one, the agent continues automatically")
}

// tell passes on what differs from the last news.
func (w *AddressWatch) tell(n AddressNews) {
	same := reflect.DeepEqual
	if w.told && n.Choice == w.last.Choice && same(n.None, w.last.None) && same(n.Astray, w.last.Astray) {
		return
	}
	w.current, w.last, w.told = n.Choice, n, true
	select {
	case <-w.News: // nobody fetched the one before; it is not true any more
	default:
	}
	w.News <- n
}
