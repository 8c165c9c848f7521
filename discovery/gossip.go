package discovery

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/rs/zerolog"
)

// ErrNotAlive is what Send returns for a board that is not known to be alive.
var ErrNotAlive = errors.New("the board is offline or unknown")

const (
	// maxMessages bounds the queue of messages that nobody has fetched yet. All boards of the largest fleet may answer
	// a proposer at once.
	maxMessages = 512
	// oneRound is a round of gossip in a small fleet, with some to spare. memberlist's Leave and UpdateNode would wait
	// for the last repetition of their news, which takes four rounds or more (RetransmitMult in config.go). By then
	// the first boards have long passed it on.
	oneRound     = 210 * time.Millisecond
	leaveTimeout = 900 * time.Millisecond
)

// Gossip is this board's part in the gossip of its fleet.
type Gossip struct {
	config     Config
	log        zerolog.Logger
	list       *memberlist.Memberlist
	view       *view
	bridge     *logBridge
	rejections *rejections
	ring       *memberlist.Keyring
	rtts       *rtts
	joiner     *joiner
	beacons    *beacons
	known      *known
	nat        *natCheck
	echoes     echoes
	link       linkWatch

	liveness   *liveness
	inbox      *inbox
	background *background

	viewed  chan struct{} // wakes watchView
	changed chan struct{}
	spread  chan struct{} // wakes the spreader

	mu          sync.Mutex
	metadata    Metadata
	metadataSet time.Time
	shared      []byte

	closing sync.Once
	closed  error
}

// Start begins to gossip and returns at once; boards turn up later. The end of
// ctx ends joining and beacons, Close is needed nevertheless.
func Start(ctx context.Context, c Config) (*Gossip, error) {
	if err := validate(c); err != nil {
		return nil, err
	}
	ring, err := c.Secrets.ring()
	if err != nil {
		return nil, err
	}
	c.Address = c.Address.Unmap()
	self := c.self()
	g := &Gossip{
		config: c, log: c.Log, metadata: c.Metadata, ring: ring,
		view:    newView(c.Metadata.Board, nodeName(c.Metadata.Board, self)),
		rtts:    newRTTs(),
		nat:     newNATCheck(),
		echoes:  echoes{waiting: map[string]chan struct{}{}, heard: map[string]time.Time{}},
		link:    linkWatch{due: make(chan struct{}, 1)},
		viewed:  make(chan struct{}, 1),
		changed: make(chan struct{}, 1),
		spread:  make(chan struct{}, 1),
	}
	g.rejections = newRejections(g.refused)
	g.bridge = newLogBridge(c.Log, g.rejections.add)
	g.inbox = newInbox(c.Metadata.Board, g.bridge)
	g.known = openKnown(c.KnownFile, c.Write, c.Log)
	if g.beacons, err = newBeacons(c); err != nil {
		return nil, err
	}
	g.joiner = newJoiner(g.joinerConfig(self))
	g.beacons.found = g.joiner.offer
	g.beacons.changed, g.beacons.backlog = g.signal, g.view.backlog
	g.beacons.living = func() int {
		boards, _, _ := g.view.countBoards()
		return boards
	}

	t, err := newTransport(self, c.Cluster, g.rejections.add, g.beacons.direct.answer, c.Visit)
	if err != nil {
		return nil, err
	}
	g.beacons.port, g.view.most = t.queries, mostNodes(c.Expected)
	g.joiner.reached = t.reached.Load
	g.background = newBackground(ctx)
	g.liveness = g.newLiveness()
	g.bridge.lost, g.bridge.suspect, g.bridge.missed = g.doubtDatagrams, g.liveness.suspect, g.link.miss
	if g.list, err = memberlist.Create(g.memberlistConfig(self, t)); err != nil {
		g.background.end()
		return nil, errors.Join(fmt.Errorf("cannot start gossip on address %s port %d: %w", c.Address, c.Port, err), t.Shutdown())
	}
	g.liveness.begins(g.list)
	g.background.start(g.liveness.askQueued)
	g.background.start(g.joiner.run)
	g.background.start(g.known.run)
	g.background.start(g.watchView)
	g.background.start(g.spreadMetadata)
	g.background.start(g.checkNAT)
	g.background.start(g.watchLink)
	if c.MDNS {
		g.background.start(g.beacons.run)
	}
	return g, nil
}

// Peers gives one entry per board, this one left out, sorted by board ID; boards
// that are known but not alive as well.
func (g *Gossip) Peers() []Peer { return g.view.peers() }

// Trips gives, by board ID, how long a datagram to a living board and its answer
// take, for those that answered lately: the median of the last ones, because one
// that was late tells of a busy moment.
func (g *Gossip) Trips() map[string]time.Duration {
	all := map[string]time.Duration{}
	for _, p := range g.view.read() {
		name := nodeName(p.Board, netip.AddrPortFrom(p.Address, uint16(p.Port)))
		if d, ok := g.rtts.of(name); ok && p.Alive {
			all[p.Board] = d
		}
	}
	return all
}

// WithoutDatagrams gives the living boards that answer by TCP alone: something drops UDP between them and this board.
func (g *Gossip) WithoutDatagrams() (lost []Peer) {
	for _, p := range g.view.read() {
		if p.Alive && g.rtts.isLost(nodeName(p.Board, netip.AddrPortFrom(p.Address, uint16(p.Port)))) {
			lost = append(lost, p)
		}
	}
	return lost
}

// Overflow tells how many boards are taken at the most, if gossip showed more within the last minute; else 0.
func (g *Gossip) Overflow() int {
	if g.view.hasOverflowed(time.Minute) {
		return mostNodes(g.config.Expected)
	}
	return 0
}

// Shadows gives the living entries with our board ID at another address: those of twins.
func (g *Gossip) Shadows() []Peer { return g.view.shadows() }

// Contested gives boards that share an address: each that is shown where another board answers, and that other one,
// which may be this one. For some seconds after a board left its address to another one, that looks the same.
func (g *Gossip) Contested() []Peer { return g.view.contested() }

// SetMetadata spreads new metadata and does not wait for it to arrive. Another board's metadata is refused with a log
// line.
func (g *Gossip) SetMetadata(b Metadata) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case b == g.metadata:
	case b.Board != g.config.Metadata.Board:
		g.log.Error().Str("metadata_of", b.Board).Msg("ignored an update with another board's gossip metadata, and kept " +
			"the previous metadata. This is a bug in Muster, please report it")
	default:
		g.metadata, g.metadataSet = b, time.Now()
		poke(g.spread)
	}
}

// SetShared sets what every board is handed at push/pull: when either joins, and
// about every 30 s, in a large fleet less often. nil: nothing.
func (g *Gossip) SetShared(b []byte) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.shared = slices.Clone(b)
}

// answersWithin is how long boards on one link take to answer a beacon question, with some to spare.
const answersWithin = 200 * time.Millisecond

// Looks reports whether the first question for beacons may still be answered: who is nearby is not known yet.
func (g *Gossip) Looks() bool {
	g.beacons.mu.Lock()
	defer g.beacons.mu.Unlock()
	return !g.beacons.asks.IsZero() && time.Since(g.beacons.asks) < answersWithin
}

// Beacons gives the beacons of the last two minutes, or for longer in a large fleet; those of other fleets as well.
func (g *Gossip) Beacons() []ReceivedBeacon { return g.beacons.list() }

// Nearby gives the addresses in the beacons that have this fleet's name and secret.
func (g *Gossip) Nearby() []netip.Addr { return g.beacons.nearby() }

// Rejected gives the senders that were refused since the start, the latest 64.
func (g *Gossip) Rejected() []Rejection { return g.rejections.list() }

// Close spreads the latest metadata and says good-bye (at most a second for both, and not at all if ctx has ended or
// the address is gone), stops everything and waits for it.
func (g *Gossip) Close(ctx context.Context) error {
	g.closing.Do(func() {
		limit := leaveTimeout
		if deadline, ok := ctx.Deadline(); ok {
			limit = min(limit, time.Until(deadline))
		}
		wait := min(2*oneRound*g.config.slower(), limit)
		if ctx.Err() == nil && wait > 0 && canSendFrom(g.config.Address) {
			// In memberlist's queue the good-bye replaces the metadata, which may say that this board powers off.
			sleep(ctx, min(wait-g.metadataAge(), limit-wait))
			g.background.end()
			if err := g.list.Leave(wait); err != nil {
				g.log.Debug().Err(err).Msg("stopped gossip before the leave message was fully broadcast, so other " +
					"boards may take longer to notice. No action is needed")
			}
		}
		g.halt()
	})
	return g.closed
}

func (g *Gossip) metadataAge() time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	return time.Since(g.metadataSet)
}

// halt stops without a word, as a power cut does.
func (g *Gossip) halt() {
	g.background.end()
	if err := g.list.Shutdown(); err != nil {
		g.closed = fmt.Errorf("cannot stop gossip: %w", err)
	}
	g.background.halt()
}

// spreadMetadata hands metadata updates to memberlist, whose UpdateNode blocks.
//
// memberlist v0.7.0 reuses the IDs in its broadcast queue (queue.go, idGen), so a relayed update can replace this
// board's own before that is sent. A small fleet has no pause between updates and is most exposed. There the last
// update is repeated, at random moments so that the boards seldom collide again.
func (g *Gossip) spreadMetadata(ctx context.Context) {
	const repeats = 3
	var repeat <-chan time.Time
	for left := 0; ; {
		select {
		case <-ctx.Done():
			return
		case <-repeat:
			left--
		case <-g.spread:
			left = repeats
		}
		if repeat = nil; left > 0 && g.list.NumMembers() < smallFleet {
			repeat = time.After(time.Second + rand.N(time.Second))
		}
		// The only error is that the time is up. memberlist keeps sending the update all the same.
		_ = g.list.UpdateNode(metadataPause(g.list.NumMembers()))
	}
}

func (g *Gossip) seen(n *memberlist.Node) {
	news, err := g.view.put(n)
	switch {
	case errors.Is(err, errUnproven):
		at, _ := netip.AddrFromSlice(n.Addr)
		g.liveness.prove(unproven{name: n.Name, at: netip.AddrPortFrom(at.Unmap(), n.Port),
			urgent: g.view.urgent(n.Name), settled: g.view.settled(n.Name)})
	case err != nil:
		g.bridge.line(zerolog.WarnLevel, "ignored invalid gossip metadata: "+err.Error()+
			". That board's status may be outdated. If this repeats, compare the boards' Muster versions")
	case news:
		g.viewChanged()
	}
}

func (g *Gossip) viewChanged() { poke(g.viewed) }

// viewRest is how long changes of the view are gathered, for each ten boards: a larger view costs more to read.
const viewRest = 10 * time.Millisecond

// watchView does what follows from a changed view. A large fleet that is switched on changes it a thousand times a
// second, and once is enough for many changes.
func (g *Gossip) watchView(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-g.viewed:
		}
		peers := g.view.read()
		g.known.update(peers)
		g.joiner.viewChanged()
		if !slices.ContainsFunc(peers, func(p Peer) bool { return p.Alive }) {
			// Nobody is left: perhaps because the others have another secret by now, of which their beacons tell.
			poke(g.beacons.again)
		}
		g.signal()
		sleep(ctx, viewRest*g.config.slower()*time.Duration(len(peers)/10))
	}
}

func (g *Gossip) refused(r Rejection) {
	g.log.Warn().Stringer("address", r.Address).Str("why", r.Why).Msg("ignored a gossip message that this board " +
		"cannot accept, usually because its sender has a different secret. If that " +
		"address is a board of this fleet, run `agent doctor`")
	g.signal()
}

func (g *Gossip) signal() { poke(g.changed) }

// poke wakes whoever waits on a channel with room for one, now or later.
func poke(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
