package sim

import (
	"slices"
	"time"

	"muster/bootstrap"
	"muster/bootstrap/founding"
)

// Somebody without the key records what boards say and plays it again later. Gossip is encrypted, and nothing in a
// packet says when it was sent.

// packet is one that was sent, with the time.
type packet struct {
	at       time.Duration
	metadata bootstrap.Peer
	seq      int
	message  *founding.Message // nil: a metadata update
}

// record keeps a packet, if the scenario plays any again.
func (w *World) record(p packet) {
	if w.taping {
		p.at = w.now
		w.tape = append(w.tape, p)
	}
}

// replay plays what was sent in some seconds of the past, to all boards, again and again.
func (w *World) replay(f Fault) {
	from := f.At - time.Duration(f.N)*time.Millisecond
	const span, every = 10 * time.Second, 3 * time.Second
	var played []packet
	for _, p := range w.tape {
		if p.at >= from && p.at < from+span {
			played = append(played, p)
		}
	}
	w.say("%d packets are played again", len(played))
	for after := time.Duration(0); after <= f.For; after += every {
		for i, p := range played {
			w.after(after+time.Duration(i)*time.Millisecond, func() { w.playAgain(p) })
		}
	}
}

func (w *World) playAgain(p packet) {
	for _, o := range w.boards {
		a := o.agent
		switch {
		case a == nil || o.host == "":
		case p.message == nil:
			a.overhear(p.metadata, p.seq)
		case a.gossipID() == p.message.To:
			m := *p.message
			a.meanwhile(func() { a.receive(m) })
		}
	}
}

// overhear receives a metadata update that may be a recording. One that brings a board back to life, or shows another
// life of it, only leads to a question to its address: see discovery/liveness_challenge.go.
func (a *agent) overhear(c bootstrap.Peer, seq int) {
	v := a.peers[c.ID]
	switch o := a.w.at(c.Address); {
	case v != nil && v.Alive && v.Life == c.Life:
		a.hear(c, seq)
	case a.w.plant.gullible:
		a.hear(c, max(seq, a.w.seq))
	case o != nil && o.agent != nil && o.agent.gossipID() == c.ID && a.w.visible(a.b, o):
		a.w.seq++
		a.hear(o.agent.metadata(), a.w.seq)
	}
}

// replaysPackets reports whether a scenario plays packets again.
func replaysPackets(s Scenario) bool {
	return slices.ContainsFunc(s.Faults, func(f Fault) bool { return f.Kind == Replay })
}
