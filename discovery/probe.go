package discovery

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"time"
)

// A probe tests the path to another board's gossip port now. Datagrams are echoed without the agent's loop, so a busy
// agent does not look like a firewall.

const (
	// probeRepeat is the pause between the datagrams of one probe: one lost packet is no fault.
	probeRepeat = 250 * time.Millisecond
	// probeTries is how many datagrams must stay unanswered for probeRepeat each, before that counts.
	probeTries = 6
	// probeControls is how many more small datagrams must pass while the large ones stay unanswered, before that counts.
	probeControls = 2
	// ethernetMTU is the size of the large probe's IP packet. The kernel fragments it on a link that is known to carry
	// less, so it is lost only where a smaller MTU is not reported.
	ethernetMTU = 1500
)

// echo is the payload of frameEcho. Spaces follow it in a large probe.
type echo struct {
	Ask    string `json:"ask,omitempty"`
	Answer string `json:"answer,omitempty"`
}

// Reach is the result of a probe.
type Reach struct {
	Stream error // why no TCP connection took a message
	Small  bool  // a small datagram was echoed
	Large  bool  // a full-sized datagram was echoed
	Heard  bool  // a datagram of the other board's own probe arrived meanwhile
	Busy   bool  // silence shows nothing, because this process or the other board ran too little during the probe
}

// echoes are the probes that wait for an answer, and those that other boards have sent.
type echoes struct {
	mu      sync.Mutex
	waiting map[string]chan struct{} // by echo.Ask
	heard   map[string]time.Time     // by board ID
}

// expect registers a new echo.
func (e *echoes) expect() (id string, answered chan struct{}, forget func()) {
	id, answered = strconv.FormatUint(rand.Uint64(), 36), make(chan struct{}, 1)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.waiting[id] = answered
	return id, answered, func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		delete(e.waiting, id)
	}
}

// Probe tests the path to a board's gossip port, until all of it has worked or ctx ends. The stream takes up to 2.5 s.
func (g *Gossip) Probe(ctx context.Context, board string, at netip.AddrPort) (r Reach) {
	began, name := time.Now(), nodeName(board, at)
	var probes sync.WaitGroup
	probes.Go(func() { r.Stream = g.liveness.post(at, name, true, g.echoFrame(echo{}, 0)) })
	var small, large int
	var stalled bool
	awaitingLarge, largeEnded := context.WithCancel(ctx)
	probes.Go(func() {
		if r.Small, small = g.echoed(ctx, name, at, 0); r.Small {
			stalled = !g.keepsEchoing(awaitingLarge, name, at)
		}
	})
	probes.Go(func() {
		defer largeEnded()
		r.Large, large = g.echoed(ctx, name, at, fullFrame(at.Addr(), g.config.Cluster))
	})
	probes.Wait()
	r.Busy = !r.Small && small < probeTries || !r.Large && (large < probeTries || stalled)
	g.echoes.mu.Lock()
	defer g.echoes.mu.Unlock()
	r.Heard = g.echoes.heard[board].After(began)
	return r
}

// doubtDatagrams counts a probe of memberlist that only TCP answered in time. On a starved board the datagram was just
// late, and memberlist ignores late answers. So an echo follows, whose answer ends the count whenever it arrives.
func (g *Gossip) doubtDatagrams(node string) {
	g.rtts.lost(node)
	_, where, _ := strings.Cut(node, "@")
	if at, err := netip.ParseAddrPort(where); err == nil {
		g.background.start(func(ctx context.Context) {
			if g.liveness.started(ctx) {
				_ = g.liveness.post(at, node, false, g.echoFrame(echo{Ask: "late"}, 0)) // then it is lost
			}
		})
	}
}

// fullFrame returns the size of a frame that fills an Ethernet packet.
func fullFrame(to netip.Addr, label string) int {
	const udp, labelHeader = 8, 2
	ip := 40
	if to.Is4() {
		ip = 20
	}
	return ethernetMTU - ip - udp - labelHeader - len(label) - minCiphertext // which counts the message's type
}

func (g *Gossip) echoFrame(e echo, size int) []byte {
	payload, _ := json.Marshal(e) // strings cannot fail
	b := frameOf(frameEcho, g.config.Metadata.Board, g.config.self(), payload)
	for len(b) < size {
		b = append(b, ' ')
	}
	return b
}

// echoed repeats a datagram of at least size bytes until it is echoed or ctx ends. It counts the tries that failed.
func (g *Gossip) echoed(ctx context.Context, name string, at netip.AddrPort, size int) (ok bool, missed int) {
	id, answered, forget := g.echoes.expect()
	defer forget()
	for ; ; missed++ {
		_ = g.liveness.post(at, name, false, g.echoFrame(echo{Ask: id}, size)) // a local firewall fails the write
		select {
		case <-answered:
			return true, missed
		case <-ctx.Done():
			return len(answered) > 0, missed
		case <-time.After(probeRepeat):
		}
	}
}

// keepsEchoing reports whether further small datagrams are echoed before ctx ends. A single one is no proof that the
// size matters, because an overloaded board may stall or resume between a small datagram and a large one.
func (g *Gossip) keepsEchoing(ctx context.Context, name string, at netip.AddrPort) bool {
	for range probeControls {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(probeRepeat):
		}
		if ok, _ := g.echoed(ctx, name, at, 0); !ok {
			return false
		}
	}
	return true
}

// hearEcho answers a probe, or takes in the answer to one. It reports whether b was either.
func (g *Gossip) hearEcho(b []byte) bool {
	if len(b) == 0 || b[0] != frameEcho {
		return false
	}
	var e echo
	from, at, payload, err := unframe(b)
	if err != nil || json.Unmarshal(payload, &e) != nil {
		return true
	}
	if e.Answer != "" {
		g.rtts.echoed(nodeName(from, at))
	}
	g.echoes.mu.Lock()
	if e.Ask != "" {
		putBounded(g.echoes.heard, from, time.Now())
	}
	poke(g.echoes.waiting[e.Answer])
	g.echoes.mu.Unlock()
	select {
	case <-g.liveness.ready:
		if e.Ask != "" {
			_ = g.liveness.post(at, nodeName(from, at), false, g.echoFrame(echo{Answer: e.Ask}, 0)) // it asks again
		}
	default:
	}
	return true
}

// HasAddress reports whether this machine still has the address that it gossips from.
func (g *Gossip) HasAddress() bool { return canSendFrom(g.config.Address) }
