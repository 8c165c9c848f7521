package discovery

import (
	"fmt"
	"net/netip"
	"sync"

	"github.com/rs/zerolog"
)

// Send gives a message to a board over a stream: no error means that the board's
// kernel took it. It is ErrNotAlive if the board is neither known to be alive nor
// has sent a message itself, and takes no longer than about 3 s.
func (g *Gossip) Send(board string, payload []byte) error {
	return g.send(board, payload, true)
}

// SendDatagram is Send in one UDP packet, for a short message to a board that streams do not reach. It may be lost.
func (g *Gossip) SendDatagram(board string, payload []byte) error {
	return g.send(board, payload, false)
}

func (g *Gossip) send(board string, payload []byte, stream bool) error {
	at, ok := g.view.at(board)
	if !ok {
		at, ok = g.inbox.heard(board)
	}
	if !ok {
		return fmt.Errorf("cannot send to board %s: %w", board, ErrNotAlive)
	}
	b := frame(g.config.Metadata.Board, g.config.self(), payload)
	if err := g.liveness.post(at, nodeName(board, at), stream, b); err != nil {
		return fmt.Errorf("cannot send to board %s: %w", board, err)
	}
	return nil
}

// Messages gives what other boards sent. It is never closed; if nobody reads, the
// oldest are dropped.
func (g *Gossip) Messages() <-chan Message { return g.inbox.messages }

// Changed has room for one: something about peers, beacons or rejections changed.
func (g *Gossip) Changed() <-chan struct{} { return g.changed }

// inbox has what other boards sent, until the agent reads it.
type inbox struct {
	board    string // this one
	bridge   *logBridge
	messages chan Message

	mu      sync.Mutex
	senders map[string]netip.AddrPort // by board ID, of messages
}

func newInbox(board string, bridge *logBridge) *inbox {
	return &inbox{board: board, bridge: bridge, messages: make(chan Message, maxMessages),
		senders: map[string]netip.AddrPort{}}
}

func (i *inbox) receive(b []byte, shared bool) {
	from, at, payload, err := unframe(b)
	if err != nil {
		i.bridge.line(zerolog.WarnLevel, "incoming gossip message dropped: "+err.Error()+
			". If this repeats, compare the boards' Muster versions")
		return
	}
	if from == i.board {
		return // a twin's, or what we said before a move: not a word from somebody else
	}
	if !shared {
		i.hear(from, at)
	}
	m := Message{From: from, Payload: payload, Shared: shared}
	for {
		select {
		case i.messages <- m:
			return
		default:
		}
		select {
		case <-i.messages:
			i.bridge.line(zerolog.WarnLevel, "incoming gossip message queue full, oldest message dropped. If this "+
				"repeats, check whether this board is overloaded")
		default:
		}
	}
}

// hear remembers where a board sent from. A board that has just come may ask
// before gossip has shown it here; the answer must not be lost.
func (i *inbox) hear(board string, at netip.AddrPort) {
	i.mu.Lock()
	defer i.mu.Unlock()
	putBounded(i.senders, board, at)
}

// putBounded stores a recent fact about a board. A full table starts again, because nothing else removes the boards
// that are gone, and those that are there soon add themselves.
func putBounded[V any](table map[string]V, board string, value V) {
	if _, known := table[board]; !known && len(table) >= maxEntries {
		clear(table)
	}
	table[board] = value
}

func (i *inbox) heard(board string) (netip.AddrPort, bool) {
	i.mu.Lock()
	defer i.mu.Unlock()
	at, ok := i.senders[board]
	return at, ok
}
