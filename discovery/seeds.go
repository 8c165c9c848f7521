package discovery

import (
	"cmp"
	"context"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
)

const (
	lookupTimeout = 3 * time.Second
	slowJoin      = 30 * time.Second
	// slowJoiners is how many boards of a fleet make an attempt in each slowJoin, on average.
	slowJoiners = 5
	// rarestAttempt is after how many slow rounds a board makes one at the latest: a seed may be in its profile alone.
	rarestAttempt = 10
	// maxJoins bounds the joins that are under way at a time, for each source of candidates.
	maxJoins = 32
	// Beside the seeds, eagerJoins start at once, and each further one joinStagger later, as in RFC 8305, section 5.
	// One join that works usually brings all the other candidates.
	eagerJoins  = 8
	joinStagger = 100 * time.Millisecond
	// largeFleetStagger replaces joinStagger in a large fleet, where joins that overlap make each other time out.
	largeFleetStagger = time.Second
	// maxOffers bounds the candidates that beacons brought: anybody can send beacons.
	maxOffers = 64
	// resyncAfter is the number of vain rounds after which a board that sees fewer
	// than it expects compares notes with one it sees already: what a burst of
	// joins lost would else be found by the next push/pull, up to 30 s later.
	resyncAfter = 4
	// burstRounds take about 25 s. For that long after a burst of joins most boards know only a part of the fleet.
	burstRounds = 10
)

// pause is the time until the next round of joining: 100 ms, 200 ms and so on up
// to 5 s; slow after `fast` rounds.
func pause(attempt, fast int) time.Duration {
	if attempt >= fast {
		return slowJoin
	}
	return min(100*time.Millisecond<<min(attempt, 10), 5*time.Second)
}

// The joiner retries quickly for a number of rounds, and then only every slowJoin.
const (
	// fastAtFirst, about ten minutes, applies until the fleet has been complete once, because boards may still be
	// booting.
	fastAtFirst = 120
	// fastLater, about a minute, applies whenever a complete fleet loses a board.
	fastLater = 16
)

// source says where a candidate comes from. Each source has its own places, so that none can crowd out another.
type source int

const (
	fromSeeds source = iota
	fromMemory
	fromBeacons
)

type joinerConfig struct {
	self        netip.AddrPort
	seeds       []Seed
	expected    int
	log         zerolog.Logger
	known       func() []netip.AddrPort
	countBoards func() (boards int, alive, absent []netip.AddrPort)
	pending     func() []netip.AddrPort // boards that gossip shows, and whose answer is worth waiting for
	lookup      func(ctx context.Context, host string) ([]netip.Addr, error)
	join        func(netip.AddrPort) error
	spent       func() bool // the budget has no join left; may be nil
	reached     func() bool // a connection to another board has been made; may be nil up to largeFleet
}

// joiner contacts seeds, known peers and boards seen by beacon until the fleet is complete.
type joiner struct {
	joinerConfig
	changed chan struct{} // the view changed: judge again
	fresh   chan struct{} // a new candidate: go at once
	tasks   sync.WaitGroup
	first   atomic.Pointer[netip.AddrPort] // where the first join worked
	inLine  atomic.Int32                   // calls of joinLater that are under way

	slowRounds int // belongs to run; begins anywhere, so that boards make their attempts in different rounds

	mu       sync.Mutex
	offers   []netip.AddrPort
	underWay map[string]bool // addresses being joined, hosts being looked up
	taken    [fromBeacons + 1]int
	attempts map[Seed]seedAttempt
	// joinFailures says why the last join at a seed's address failed; "" if it worked.
	joinFailures map[netip.AddrPort]string
}

func newJoiner(c joinerConfig) *joiner {
	return &joiner{
		joinerConfig: c,
		slowRounds:   rand.IntN(1 << 20),
		changed:      make(chan struct{}, 1),
		fresh:        make(chan struct{}, 1),
		underWay:     make(map[string]bool),
		attempts:     make(map[Seed]seedAttempt),
		joinFailures: make(map[netip.AddrPort]string),
	}
}

func (j *joiner) viewChanged() { poke(j.changed) }

// offer names a candidate that a beacon brought.
func (j *joiner) offer(at netip.AddrPort) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if slices.Contains(j.offers, at) {
		return
	}
	if j.offers = append(j.offers, at); len(j.offers) > maxOffers {
		j.offers = j.offers[1:]
	}
	poke(j.fresh)
}

// withdraw forgets an offer that came to nothing; a board that is there shows its beacon again.
func (j *joiner) withdraw(at netip.AddrPort) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.offers = slices.DeleteFunc(j.offers, func(o netip.AddrPort) bool { return o == at })
}

// whole reports whether as many boards as expected are alive, and none is missed.
// The second half matters for fleets larger than expected: two halves of a cut
// network may be complete each and still have to find each other again.
func (j *joiner) whole() bool {
	boards, _, absent := j.countBoards()
	return boards >= j.expected && len(absent) == 0
}

// cutOff reports whether this board has lost all the boards that it had met, as when the router restarts. Joining does
// not become slow then: no other board can reach it either, and the fleet should meet again soon after its network is
// back. A large fleet is exempt, because all of its boards would join each other at once.
func (j *joiner) cutOff() bool {
	_, alive, absent := j.countBoards()
	return len(alive) == 0 && len(absent) > 0 && j.expected <= largeFleet
}

func (j *joiner) run(ctx context.Context) {
	defer j.tasks.Wait()
	timer := time.NewTimer(0)
	defer timer.Stop()
	attempt, fast := 0, fastAtFirst
	wasWhole, due := false, true
	for {
		whole := j.whole()
		if whole {
			attempt, fast = 0, fastLater
		}
		if j.cutOff() {
			attempt = min(attempt, fast-1)
		}
		// A view that has just shrunk is worth an attempt at once; a grown one is not.
		switch due = due || (wasWhole && !whole); {
		case due && whole:
			// Two fleets that are complete each may be one: somebody must go and look.
			j.round(ctx, 0)
			timer.Reset(jitter(slowJoin))
		case due:
			j.round(ctx, attempt)
			timer.Reset(jitter(pause(attempt, fast)))
			attempt++
		}
		wasWhole, due = whole, false
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
			if due = !whole && attempt <= fast || j.attemptIsDue(); !due {
				timer.Reset(jitter(slowJoin))
			}
		case <-j.changed:
		case <-j.fresh:
			due = true
		}
	}
}

// attemptIsDue counts a slow round, and reports whether this board makes an attempt in it. In a large fleet only some
// boards try in each round, because each attempt at a dead address is a broadcast, and gossip tells all what one board
// finds.
func (j *joiner) attemptIsDue() bool {
	boards, _, _ := j.countBoards()
	j.slowRounds++
	return j.slowRounds%min(max(boards/slowJoiners, 1), rarestAttempt) == 0
}

// jitter spreads boards that were switched on by one switch: 3/4 to 5/4 of d.
func jitter(d time.Duration) time.Duration {
	return d*3/4 + rand.N(d/2+1)
}

// round starts a join with every candidate that is not a living member already.
// It waits for none, so that a dead one holds up nobody.
func (j *joiner) round(ctx context.Context, attempt int) {
	_, alive, absent := j.countBoards()
	pending := j.pending()
	met := slices.Concat(alive, pending)
	for _, s := range j.seeds {
		port := cmp.Or(uint16(s.Port), j.self.Port())
		if a, err := netip.ParseAddr(s.Host); err == nil {
			at := netip.AddrPortFrom(a.Unmap(), port)
			j.noteSeed(s, []netip.AddrPort{at}, nil)
			j.try(ctx, fromSeeds, at, met)
			continue
		}
		j.start(fromSeeds, "host "+j.seedText(s), func() { j.lookupAndTry(ctx, s, port) })
	}
	if !j.mayJoin() || j.leavesToOthers(attempt, len(alive), len(absent)) {
		return
	}
	j.mu.Lock()
	offers := slices.Clone(j.offers)
	j.mu.Unlock()
	// Beacons are anybody's word: known boards come first, and no order of offers can be counted on to hide one.
	rand.Shuffle(len(offers), func(a, b int) { offers[a], offers[b] = offers[b], offers[a] })
	for _, at := range slices.Concat(j.known(), absent) {
		j.try(ctx, fromMemory, at, met)
	}
	for _, at := range offers {
		j.try(ctx, fromBeacons, at, met)
	}
	if attempt >= resyncAfter && len(alive) > 0 && len(pending) == 0 {
		j.resync(alive, attempt%2 == 0 || attempt < burstRounds && len(absent) == 0)
	}
}

// resync compares notes with one living board: any one, or the one that this board joined first. That is usually a
// seed: the others have joined there too, so it knows them all.
func (j *joiner) resync(alive []netip.AddrPort, withFirst bool) {
	at := alive[rand.IntN(len(alive))]
	if first := j.first.Load(); withFirst && first != nil && slices.Contains(alive, *first) {
		at = *first
	}
	j.start(fromMemory, "resync", func() { _ = j.join(at) })
}

// try joins an address, unless it needs no join or one is under way.
func (j *joiner) try(ctx context.Context, from source, at netip.AddrPort, met []netip.AddrPort) {
	switch {
	case at == j.self || ctx.Err() != nil || slices.Contains(met, at):
	case from == fromSeeds:
		j.start(from, at.String(), func() { j.atOnce(at) })
	default:
		j.start(from, at.String(), func() { j.joinLater(ctx, at) })
	}
}

// atOnce is the join for seeds. They never wait: blank boards must hear of a cluster before they found one.
func (j *joiner) atOnce(at netip.AddrPort) {
	err := j.join(at)
	j.noteJoin(at, err)
	if err != nil {
		// Most candidates are boards that are off; the owner's question "who is
		// missing" is answered by the view, not by a line per attempt.
		j.log.Trace().Err(err).Stringer("address", at).Msg("gossip join failed, which is normal if the board at that " +
			"address is offline")
		j.withdraw(at)
		return
	}
	j.first.CompareAndSwap(nil, &at)
}

// joinLater is the join for other candidates. Behind eagerJoins others it waits, and joins only if that is still
// needed.
func (j *joiner) joinLater(ctx context.Context, at netip.AddrPort) {
	large, eager := j.expected > largeFleet, int32(eagerJoins)
	if large {
		eager = 1
	}
	behind := time.Duration(j.inLine.Add(1) - eager)
	defer j.inLine.Add(-1)
	if behind > 0 {
		// Dead addresses cost nothing, and must not delay the look for a twin.
		if !sleep(ctx, behind*joinStagger) || large && j.reached() && !sleep(ctx, behind*(largeFleetStagger-joinStagger)) ||
			!j.mayJoin() || slices.Contains(j.met(), at) {
			return
		}
	}
	j.atOnce(at)
}

// sleep reports whether d has passed before ctx ended.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// leavesToOthers reports whether this board skips a round, because it has met a large fleet, in which only a few boards
// need to look for the missing boards. A board that restarts would otherwise be joined by all the others at once.
func (j *joiner) leavesToOthers(attempt, alive, absent int) bool {
	return j.expected > largeFleet && absent > 0 && 1+alive+absent >= j.expected && attempt <= fastLater &&
		rand.N(max(alive/slowJoiners, 1)) > 0
}

func (j *joiner) mayJoin() bool { return j.spent == nil || !j.spent() }

// met gives the addresses that need no join.
func (j *joiner) met() []netip.AddrPort {
	_, alive, _ := j.countBoards()
	return slices.Concat(alive, j.pending())
}

// start runs a task unless one of the same name is under way, or its source has no place left.
func (j *joiner) start(from source, name string, task func()) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.underWay[name] || j.taken[from] >= maxJoins {
		return
	}
	j.underWay[name] = true
	j.taken[from]++
	j.tasks.Go(func() {
		defer func() {
			j.mu.Lock()
			delete(j.underWay, name)
			j.taken[from]--
			j.mu.Unlock()
		}()
		task()
	})
}

func (j *joiner) lookupAndTry(ctx context.Context, s Seed, port uint16) {
	looking, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	found, err := j.lookup(looking, s.Host)
	if ctx.Err() != nil {
		return
	}
	var addresses []netip.AddrPort
	for _, a := range found {
		addresses = append(addresses, netip.AddrPortFrom(a.Unmap(), port))
	}
	j.noteSeed(s, addresses, err)
	met := j.met()
	for _, at := range addresses {
		j.try(ctx, fromSeeds, at, met)
	}
}
