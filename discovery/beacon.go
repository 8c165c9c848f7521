package discovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"muster/internal/quote"
)

const (
	beaconService = "_muster._udp"
	beaconVersion = "1"
	queryTime     = 700 * time.Millisecond // for the answers to one query
	queryFast     = 1500 * time.Millisecond
	queryFailed   = 5 * time.Second
	fastQueries   = 400 // about a quarter of an hour
	querySlow     = 60 * time.Second
	// A board that sees manyBoards is found by the queries of the others, and slows down without waiting for all.
	manyBoards     = 30
	beaconLifetime = 2 * time.Minute
	maxBeacons     = 512
	maxBeaconField = 63 // of a name
	maxBeaconValue = 120
)

type beaconKey struct {
	board, cluster, fingerprint string
	address                     netip.Addr
}

// beacons shows this board by mDNS and looks for others. It is a convenience:
// correctness never rests on it, and what it sees is anybody's word.
type beacons struct {
	config  Config
	port    *queryPort
	found   func(netip.AddrPort) // a board with our cluster name and fingerprint
	changed func()
	living  func() int // how many boards gossip shows, this one included
	backlog func() int // how many more it shows that have not answered yet
	now     func() time.Time
	again   chan struct{} // ask at once: the boards of another secret are of this fleet now

	mu      sync.Mutex
	asks    time.Time     // when the first question went out; zero: none has
	pause   time.Duration // between two questions, once the fleet has settled
	secrets Secrets
	answers *responder // of questions by multicast; nil while it does not answer
	direct  *responder // of questions to the gossip port
	seen    map[beaconKey]ReceivedBeacon
}

func newBeacons(c Config) (*beacons, error) {
	direct, err := newResponder(c, func() ([]net.Addr, error) { return nil, nil })
	direct.tellsSource, direct.ipv4 = true, func() netip.Addr { return ipv4Beside(c.Address) }
	return &beacons{config: c, now: time.Now, secrets: c.Secrets, direct: direct,
		again: make(chan struct{}, 1),
		seen:  make(map[beaconKey]ReceivedBeacon)}, err
}

// asking notes that answers may come from now on.
func (b *beacons) asking() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.asks.IsZero() {
		b.asks = b.now()
		time.AfterFunc(answersWithin, b.changed) // a founding waits for this moment
	}
}

func (b *beacons) list() []ReceivedBeacon {
	b.mu.Lock()
	defer b.mu.Unlock()
	out := make([]ReceivedBeacon, 0, len(b.seen))
	now := b.now()
	for key, s := range b.seen {
		if now.Sub(s.Seen) > max(beaconLifetime, 2*b.pause) {
			delete(b.seen, key)
			continue
		}
		out = append(out, s)
	}
	slices.SortFunc(out, func(a, b ReceivedBeacon) int {
		return cmp.Or(strings.Compare(a.Board, b.Board), a.Address.Compare(b.Address),
			strings.Compare(a.Fingerprint, b.Fingerprint))
	})
	return out
}

func (b *beacons) nearby() (at []netip.Addr) {
	all := b.list()
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, s := range all {
		if b.ours(s) {
			at = append(at, s.Address)
		}
	}
	return at
}

// ours reports whether a received beacon has this fleet's name and secret. The caller holds the lock.
func (b *beacons) ours(s ReceivedBeacon) bool {
	return s.Cluster == b.config.Cluster && b.secrets.Understands(s.Fingerprint)
}

// note records a received beacon. If it comes from a board of this fleet, note offers that board to be joined.
func (b *beacons) note(s ReceivedBeacon, port int) {
	if b.keep(s) {
		b.found(netip.AddrPortFrom(s.Address, uint16(port)))
	}
}

// keep records a received beacon, and reports whether it shows another board of this fleet.
func (b *beacons) keep(s ReceivedBeacon) (ours bool) {
	if s.Board == b.config.Metadata.Board && s.Address == b.config.Address {
		return false
	}
	key := beaconKey{s.Board, s.Cluster, s.Fingerprint, s.Address}
	b.mu.Lock()
	_, known := b.seen[key]
	if !known && len(b.seen) >= maxBeacons {
		// True boards answer every question, so the one that was silent for the longest is the likeliest
		// to be made up.
		delete(b.seen, slices.MinFunc(slices.Collect(maps.Keys(b.seen)), func(x, y beaconKey) int {
			return b.seen[x].Seen.Compare(b.seen[y].Seen)
		}))
	}
	news := b.seen[key].Replaced != s.Replaced
	b.seen[key] = s
	ours = b.ours(s)
	b.mu.Unlock()
	if !known || news {
		b.changed()
	}
	return ours
}

// run shows and looks until ctx ends.
func (b *beacons) run(ctx context.Context) {
	ifi, v4, v6, err := multicastInterface(b.config.Address)
	if err != nil {
		b.config.Log.Info().Err(err).Msg("mDNS is not available, continuing without it. If the boards do not find " +
			"each other, list their addresses as seeds in the profile")
		return
	}
	if r, err := b.respond(ifi); err != nil {
		b.config.Log.Info().Err(err).Str("interface", ifi.Name).
			Msg("cannot announce this board by mDNS, continuing without it. If the other boards do not find this " +
				"board, list its address as a seed in the profile")
	} else {
		defer r.close()
	}
	b.asking()
	told, settled := false, false
	for round := 0; ; round += b.slowdown() {
		if !v4 {
			_, v4, _, _ = multicastInterface(b.config.Address) // a lease may come later
		}
		err := b.query(ctx, ifi, v4, v6)
		if err != nil && !told {
			told = true
			b.config.Log.Info().Err(err).Str("interface", ifi.Name).Msg("cannot search for boards by mDNS, retrying. " +
				"If the boards do not find each other, list their addresses as seeds in the profile")
		}
		settled = settled || b.living() >= b.config.Expected || b.living()+b.backlog() >= manyBoards ||
			round >= fastQueries
		wait := jitter(queryFast * time.Duration(b.slowdown()))
		switch {
		case settled:
			wait = b.slowDown()
		case err != nil:
			wait = queryFailed
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		case <-b.again:
		}
	}
}

// slowdown is the factor on the pauses between questions. Every board answers every question, so in a large fleet each
// one asks less often.
func (b *beacons) slowdown() int { return 1 + (b.living()+b.backlog())/10 }

// slowDown returns how long a board of a settled fleet waits until it asks again. Answers are kept twice as long.
func (b *beacons) slowDown() time.Duration {
	pause := querySlow * time.Duration(b.slowdown())
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.pause = pause; pause == querySlow {
		return pause
	}
	return jitter(pause) // so that some board still asks about once a minute
}

// respond answers questions on an interface until the responder is closed.
func (b *beacons) respond(ifi *net.Interface) (*responder, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	c := b.config
	c.Secrets = b.secrets
	r, err := respond(ifi, c)
	b.answers = r
	return r, err
}

// change shows other secrets from now on.
func (b *beacons) change(s Secrets) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	// Drop the beacons that carry a secret which this board is giving up. Their senders have probably changed the
	// secret too, and would be reported as boards of another fleet. A board that still has it is found again by the
	// next query.
	maps.DeleteFunc(b.seen, func(key beaconKey, _ ReceivedBeacon) bool {
		return b.secrets.Understands(key.fingerprint) && !s.Understands(key.fingerprint)
	})
	b.secrets = s
	poke(b.again)
	c := b.config
	c.Secrets = s
	if b.answers == nil {
		return b.direct.show(c)
	}
	return errors.Join(b.direct.show(c), b.answers.show(c))
}

func beaconText(c Config) []string {
	text := []string{
		"v=" + beaconVersion, "c=" + c.Cluster, "f=" + c.Secrets.Used.Fingerprint,
		"p=" + strconv.Itoa(c.Port), "n=" + quote.Cut(c.Metadata.Name, maxBeaconField),
	}
	return append(text, c.Secrets.replacedText()...)
}

// plausible reports whether another board can have that address.
func plausible(a netip.Addr) bool {
	return a.IsValid() && !a.IsUnspecified() && !a.IsMulticast() && !a.IsLoopback() &&
		!(a.Is6() && a.IsLinkLocalUnicast())
}

// multicastInterface finds the interface that carries an address, and which IP
// versions it speaks.
func multicastInterface(address netip.Addr) (ifi *net.Interface, v4, v6 bool, err error) {
	all, err := net.Interfaces()
	if err != nil {
		return nil, false, false, fmt.Errorf("cannot list interfaces: %w", err)
	}
	for _, candidate := range all {
		addrs, err := candidate.Addrs()
		if err != nil {
			continue
		}
		carries := false
		v4, v6 = false, false
		for _, a := range addrs {
			p, err := netip.ParsePrefix(a.String())
			if err != nil {
				continue
			}
			carries = carries || p.Addr().Unmap() == address
			v4 = v4 || p.Addr().Is4()
			v6 = v6 || p.Addr().Is6()
		}
		if !carries {
			continue
		}
		if candidate.Flags&net.FlagMulticast == 0 || candidate.Flags&net.FlagLoopback != 0 {
			return nil, false, false, fmt.Errorf("interface %s does not support multicast", candidate.Name)
		}
		return &candidate, v4, v6, nil
	}
	return nil, false, false, fmt.Errorf("no interface has the address %s", address)
}
