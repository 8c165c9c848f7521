package discovery

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"
)

const (
	// quietTime is how long the kernel must be silent before a change is believed:
	// an address that moves is first gone and then there.
	quietTime = 300 * time.Millisecond
	// maxUnrest ends the wait for silence on a machine that is never silent.
	maxUnrest = 2 * time.Second
	rereadGap = 30 * time.Second
	// patience is how long a board waits for an address that is gone before one takes its place that was
	// beside it on its link, or an IPv6 one the place of an IPv4 one. A DHCP client that takes an address away
	// and puts it back needs some seconds, and a router's advertisement comes before a lease.
	patience = 15 * time.Second
)

// AddressNews is what an AddressWatch has to tell: the address to advertise, or why there is
// none now. An address that is gone is still the one by which others know the board.
type AddressNews struct {
	Choice Choice
	None   *NoAddressError // nil: Choice is there
}

// AddressWatch follows the kernel's own notices of links, addresses and routes; a slow re-read
// is the net below.
type AddressWatch struct {
	// News holds the newest only, and is closed when the context ends.
	News chan AddressNews

	selector Selector
	read     func() (Network, error)
	log      zerolog.Logger
	current  Choice
	home     Choice       // which current replaced when it was gone: the board goes back to it
	beside   []netip.Addr // what else was on its link while current was there
	none     *NoAddressError
	trouble  string
	told     bool
	goneAt   time.Time // since when current is gone; zero: it is there
	lostAt   time.Time // since when another one waits to take its place; zero: none does
	wake     chan struct{}

	mu     sync.Mutex
	others []netip.Addr
	knock  func(netip.Addr) bool // whether a machine answers at an address; nil: that is never asked
}

func newAddressWatch(s Selector, held Choice, read func() (Network, error), log zerolog.Logger) *AddressWatch {
	return &AddressWatch{News: make(chan AddressNews, 1), selector: s, read: read, log: log, current: held,
		wake: make(chan struct{}, 1)}
}

// WatchAddress tells the address to advertise as soon as there is one, and every later change,
// until ctx ends. held is what this board advertised when its agent last ran.
func WatchAddress(ctx context.Context, s Selector, held Choice, log zerolog.Logger) (*AddressWatch, error) {
	w := newAddressWatch(s, held, ReadNetwork, log)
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
	// A board that comes frees no address, and so changes no choice.
	freed := !slices.Equal(w.others, at) &&
		slices.ContainsFunc(w.others, func(a netip.Addr) bool { return !slices.Contains(at, a) })
	w.others = at
	w.mu.Unlock()
	if freed {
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
		case <-time.After(again):
		}
	}
}

// settle returns when there was no event for quietTime.
func settle(ctx context.Context, events <-chan struct{}) {
	limit := time.After(maxUnrest)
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
	v, err := w.read()
	if err != nil {
		w.complain(err)
		return rereadGap
	}
	w.mu.Lock()
	others, knock := w.others, w.knock
	w.mu.Unlock()
	held := w.current
	if _, back := v.linkOf(w.home.Address); back {
		held = w.home
	}
	again := rereadGap
	link, there := v.linkOf(w.current.Address)
	switch {
	case there:
		w.beside, w.goneAt = v.on(link), time.Time{}
	case w.goneAt.IsZero():
		w.goneAt = time.Now()
	}
	if left := patience - time.Since(w.goneAt); !there && w.current.Address.IsValid() && len(others) > 0 {
		// A board without its address hears nothing of the others: two that swap theirs would wait for each other.
		switch {
		case left <= 0:
			others = nil
		case knock == nil || !v.mayHaveSwapped(w.current.Address, others):
			again = left
		case knock(w.current.Address):
			w.log.Info().Stringer("last", w.current.Address).Msg("another machine has this board's last address")
			others = nil
		default:
			again = min(left, knockEvery)
		}
	}
	choice, err := w.selector.Pick(v, held, others)
	if err == nil && !there && choice.Address != held.Address &&
		(w.current.Address.Is4() && choice.Address.Is6() || slices.Contains(w.beside, choice.Address)) {
		if w.lostAt.IsZero() {
			w.lostAt = time.Now()
		}
		if left := patience - time.Since(w.lostAt); left > 0 {
			again = left
			err = &NoAddressError{fmt.Sprintf("its address %s is gone; if it does not come back at once, %s takes "+
				"its place", w.current.Address, choice.Address),
				"check the cable and the DHCP server"}
		}
	}
	if none, ok := errors.AsType[*NoAddressError](err); ok {
		w.complain(err)
		if w.none == nil || *w.none != *none {
			w.tell(AddressNews{Choice: w.current, None: none})
		}
		return again
	}
	w.trouble, w.lostAt = "", time.Time{}
	if !w.told || w.none != nil || choice != w.current {
		if choice.Address != w.current.Address {
			w.home = Choice{}
			if !there {
				w.home = w.current
			}
			// The next look may find the new address gone already.
			link, _ = v.linkOf(choice.Address)
			w.beside, w.goneAt = v.on(link), time.Time{}
		}
		w.log.Debug().Stringer("address", choice.Address).Msg("address found")
		w.tell(AddressNews{Choice: choice})
	}
	return again
}

// complain logs a trouble when it begins.
func (w *AddressWatch) complain(err error) {
	if w.trouble == err.Error() {
		return
	}
	w.trouble = err.Error()
	e := w.log.Warn().Err(err)
	if w.current.Address.IsValid() {
		e = e.Stringer("last", w.current.Address)
	}
	e.Msg("waiting for an address")
}

func (w *AddressWatch) tell(n AddressNews) {
	w.current, w.none, w.told = n.Choice, n.None, true
	select {
	case <-w.News: // nobody fetched the one before; it is not true any more
	default:
	}
	w.News <- n
}
