package discovery

import (
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/rs/zerolog"

	"muster/internal/format"
	"muster/internal/quote"
)

// delegate is what memberlist calls. None of it may block: memberlist holds its
// locks, or reads datagrams, meanwhile.
type delegate struct{ g *Gossip }

func (d delegate) NodeMeta(int) []byte {
	d.g.mu.Lock()
	defer d.g.mu.Unlock()
	return d.g.metadata.Text()
}

func (d delegate) NotifyMsg(b []byte) {
	if !d.g.hearEcho(b) && !d.g.liveness.hear(b) {
		d.g.inbox.receive(b, false)
	}
}

func (d delegate) GetBroadcasts(int, int) [][]byte { return nil }

func (d delegate) LocalState(bool) []byte {
	d.g.mu.Lock()
	defer d.g.mu.Unlock()
	if d.g.shared == nil {
		return nil
	}
	return frame(d.g.config.Metadata.Board, d.g.config.self(), d.g.shared)
}

func (d delegate) MergeRemoteState(b []byte, _ bool) {
	if len(b) > 0 {
		d.g.inbox.receive(b, true)
	}
}

// NotifyAlive refuses a node beyond those that the fleet can have. Whoever holds the key can make up any number of
// them, and each costs every board memory and probes.
func (d delegate) NotifyAlive(n *memberlist.Node) error {
	most := mostNodes(d.g.config.Expected)
	if d.g.view.room(n.Name, most) {
		return nil
	}
	return fmt.Errorf("the limit of %d boards has been reached, so gossip ignores additional ones. Check `boards` in "+
		"the profile", most)
}

func (d delegate) NotifyJoin(n *memberlist.Node) { d.g.seen(n) }

func (d delegate) NotifyUpdate(n *memberlist.Node) { d.g.seen(n) }

func (d delegate) NotifyLeave(n *memberlist.Node) {
	d.g.rtts.forget(n.Name)
	d.g.liveness.markDead(n.Name)
}

func (d delegate) NotifyConflict(existing, other *memberlist.Node) {
	d.g.bridge.line(zerolog.WarnLevel, fmt.Sprintf("gossip name %q at %s is also claimed by %s, which is ignored. If "+
		"this repeats, run `agent doctor`",
		quote.Cut(existing.Name, 80), existing.Address(), other.Address()))
}

func (d delegate) AckPayload() []byte { return nil }

// NotifyPingComplete is called for each probe that was answered in time: one
// board a second, one after another.
func (d delegate) NotifyPingComplete(n *memberlist.Node, rtt time.Duration, _ []byte) {
	d.g.rtts.add(n.Name, rtt)
}

// The first byte of everything that boards send each other tells what it is. A kind never changes its layout: a new
// layout gets a new number.
const (
	frameMessage  = 1
	frameQuestion = 2
	frameAnswer   = 3
	frameVouch    = 4
	frameNAT      = 5
	frameEcho     = 6
)

var errFrame = errors.New("not a valid Muster message")

// frame puts version and sender before a payload: its board ID, and where an
// answer finds it.
func frame(board string, at netip.AddrPort, payload []byte) []byte {
	return frameOf(frameMessage, board, at, payload)
}

func frameOf(kind byte, board string, at netip.AddrPort, payload []byte) []byte {
	where, _ := at.MarshalBinary() // never fails (Go 1.26 net/netip)
	b := make([]byte, 0, 2+len(board)+len(where)+len(payload))
	b = append(b, kind)
	b = append(b, board...)
	b = append(b, byte(len(where)))
	b = append(b, where...)
	return append(b, payload...)
}

// unframe takes apart what frame made. The payload is a copy: memberlist reuses the buffer.
func unframe(b []byte) (board string, at netip.AddrPort, payload []byte, err error) {
	const head = 1 + 16 + 1
	if len(b) < head || b[0] < frameMessage || !isBoardID(string(b[1:17])) || len(b) < head+int(b[17]) {
		return "", at, nil, errFrame
	}
	if b[0] > frameEcho {
		return "", at, nil, fmt.Errorf("a message of kind %d from board %s was %w", b[0], b[1:17], format.ErrNewer)
	}
	end := head + int(b[17])
	if err := at.UnmarshalBinary(b[head:end]); err != nil {
		return "", at, nil, errFrame
	}
	return string(b[1:17]), at, append([]byte{}, b[end:]...), nil
}
