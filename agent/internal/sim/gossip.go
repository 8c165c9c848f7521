package sim

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"muster/bootstrap"
	"muster/bootstrap/founding"
)

// heard is what a board last heard of another.
type heard struct {
	bootstrap.Peer
	seq int
	// beside is the life that this board still took for alive when it heard the present one.
	beside string
}

func (a *agent) sortedPeers() []*heard {
	return slices.SortedFunc(maps.Values(a.peers), func(x, y *heard) int { return cmp.Compare(x.ID, y.ID) })
}

// metadata is what this board tells about itself.
func (a *agent) metadata() bootstrap.Peer {
	b, log := a.b, bootstrap.LogPosition{}
	if a.server != nil {
		log = a.positionTold
	}
	disk := b.withWrites(a.facts)
	disk.Memory, disk.Errors = a.state.Disk.Memory, b.errors
	return bootstrap.Metadata(a.state, bootstrap.Own{
		Self: bootstrap.Self{ID: a.gossipID(), Life: b.disk.Life, Name: b.name(), Address: b.host,
			PeerURL: b.peerURL(), ClientURL: b.clientURL(), Memory: b.mib << 20},
		Want: a.want(), Disk: disk, Fits: a.fits(), Measures: b.measures(), Kept: b.disk.RaftTiming, Log: log, Plan: a.digest,
		Secret: a.secrets(), Rollout: a.roller.encodedMetadata(), Version: a.roller.version(), Seq: b.runs, Abrupt: b.abrupt,
	})
}

// gossipID is the ID under which this board is seen: a copied card does not
// pass for the board that it was made on.
func (a *agent) gossipID() string {
	if a.copied() {
		return a.b.hardware
	}
	return a.b.disk.id
}

// show tells the others if this board's gossip metadata has changed, and sends the plan to those that do not have it.
func (a *agent) show() {
	c := a.metadata()
	news := c
	news.Abrupt = false // its end is no news
	if c.RaftTiming == bootstrap.DefaultRaftTiming {
		// Who goes by nothing else learns nothing from it; the next exchange brings it.
		news.RaftTiming = 0
	}
	if news != a.shown {
		a.shown = news
		a.w.seq++
		a.w.record(packet{metadata: c, seq: a.w.seq})
		for _, o := range a.w.boards {
			if o != a.b {
				a.send(o, c, a.w.seq)
			}
		}
	}
	a.askWitnesses()
	a.askSecret()
	p := a.plan
	if p == nil {
		return
	}
	var lacking []string
	for _, v := range a.peers {
		if v.Alive && v.Plan != a.digest {
			lacking = append(lacking, v.ID)
		}
	}
	for _, board := range a.planTo.Next(a.w.time(), a.gossipID(), lacking) {
		a.w.deliver(a, founding.Message{Type: founding.TypeChosen, From: a.gossipID(), To: board,
			Terms: a.machine.Terms(), Plan: p})
	}
}

// send delivers a metadata update to a board, unless it gets lost.
func (a *agent) send(o *board, c bootstrap.Peer, seq int) {
	if a.w.lossy > 0 && a.w.random.Float64() < a.w.lossy {
		return
	}
	from := a.b
	a.w.after(5*time.Millisecond+a.w.some(a.w.late), func() {
		if o.agent != nil && a.w.visible(from, o) {
			o.agent.hear(c, seq)
		}
	})
}

// hear receives a metadata update.
func (a *agent) hear(c bootstrap.Peer, seq int) {
	if c.ID == a.gossipID() {
		return
	}
	v := a.peers[c.ID]
	if v == nil {
		v = &heard{}
		a.peers[c.ID] = v
	}
	if seq < v.seq {
		return
	}
	was, since := v.Alive, v.Since
	news := !was || v.Role != c.Role || v.Plan != c.Plan || v.Healthy != c.Healthy || v.Life != c.Life ||
		v.PeerURL != c.PeerURL || v.Seat != c.Seat || v.Restarts != c.Restarts || v.Mislists != c.Mislists ||
		v.Data != c.Data || v.Member != c.Member || v.Voters != c.Voters || v.Twin != c.Twin || v.Epoch != c.Epoch ||
		v.Unsettled != c.Unsettled || v.Rollout != c.Rollout
	if was && v.Life != c.Life {
		v.beside = v.Life
	}
	v.Peer, v.seq = c, seq
	v.Alive, v.Since = true, since
	if !was {
		v.Since = a.w.time()
	}
	if news {
		a.wake(0)
	}
}

// visible reports whether gossip travels between two boards, directly or by way of a
// third.
func (w *World) visible(a, b *board) bool {
	if a.agent == nil || b.agent == nil || a.host == "" || b.host == "" {
		return false
	}
	if w.open(a, b) {
		return true
	}
	for _, c := range w.boards {
		if c != a && c != b && c.agent != nil && c.host != "" && w.open(a, c) && w.open(c, b) {
			return true
		}
	}
	return false
}

// open reports whether packets travel both ways, and are understood.
func (w *World) open(a, b *board) bool { return w.near(a, b) && a.hears(b) && b.hears(a) }

// near reports whether packets travel both ways.
func (w *World) near(a, b *board) bool {
	return w.cut[[2]int{a.n, b.n}] == 0 && w.cut[[2]int{b.n, a.n}] == 0
}

// topology lets gossip find out what changed: that a board is there within a
// second or two, that it is gone within some seconds.
func (w *World) topology() {
	w.fabric.settle()
	for _, a := range w.boards {
		for _, b := range w.boards {
			if a == b || a.agent == nil {
				continue
			}
			there, known := w.visible(a, b), w.knows(a, b)
			switch {
			case there && !known:
				w.after(100*time.Millisecond+w.some(1500*time.Millisecond), func() { w.detect(a, b) })
			case !there && known:
				w.after(2*time.Second+w.some(5*time.Second), func() { w.detect(a, b) })
			}
		}
	}
}

func (w *World) knows(a, b *board) bool {
	for _, v := range a.agent.peers {
		if v.Name == b.name() && v.Alive {
			return true
		}
	}
	return false
}

// detect brings what a knows of b up to what is so.
func (w *World) detect(a, b *board) {
	if a.agent == nil {
		return
	}
	if w.visible(a, b) {
		w.seq++
		a.agent.hear(b.agent.metadata(), w.seq)
		return
	}
	for _, v := range a.agent.peers {
		if v.Name == b.name() && v.Alive {
			v.Alive, v.Since = false, w.time()
			a.agent.wake(0)
		}
	}
}

// resync is the exchange of everything that gossip does now and then, which
// makes up for what was lost.
func (w *World) resync() {
	w.after(5*time.Second, w.resync)
	for _, a := range w.boards {
		for _, b := range w.boards {
			if a == b || a.agent == nil || w.lossy > 0 && w.random.Float64() < w.lossy {
				continue
			}
			if there := w.visible(a, b); there {
				w.detect(a, b)
			} else if w.knows(a, b) {
				w.after(w.some(5*time.Second), func() { w.detect(a, b) })
			}
		}
	}
}

// deliver brings a founding message to the board that it is for.
func (w *World) deliver(from *agent, m founding.Message) {
	w.record(packet{message: &m})
	if m.To != from.gossipID() && w.lossy > 0 && w.random.Float64() < w.lossy {
		return
	}
	delay := time.Millisecond + w.some(min(w.late, 50*time.Millisecond))
	if w.random.IntN(20) == 0 {
		delay += w.some(2 * w.late)
	}
	sender := from.b
	w.after(delay, func() {
		for _, o := range w.boards {
			if o.agent != nil && o.agent.gossipID() == m.To && (o == sender || w.visible(sender, o)) {
				a := o.agent
				a.meanwhile(func() { a.receive(m) })
			}
		}
	})
}

func (a *agent) receive(m founding.Message) {
	if a.busy {
		a.waiting = append(a.waiting, func() { a.receive(m) })
		return
	}
	if m.Type == founding.TypeChosen && m.Plan != nil && a.b.disk.GaveUp(m.Plan, a.b.disk.founding.Chosen) {
		return
	}
	if a.hearsay.Hear(m, a.b.disk.founding, a.showsPlan) {
		a.carryOut(a.machine.Step(m))
	}
}

// showsPlan reports whether a living board shows that it knows a plan.
func (a *agent) showsPlan(digest string) bool {
	for _, v := range a.peers {
		if v.Alive && v.Plan == digest {
			return true
		}
	}
	return false
}

// carryOut writes first and sends then.
func (a *agent) carryOut(r founding.Ready) {
	send := func() {
		if r.Chosen != nil {
			a.know()
		}
		if r.Conflict != nil {
			a.otherPlan = r.Conflict
		}
		for _, m := range r.Messages {
			a.w.deliver(a, m)
		}
		if r.Chosen != nil || r.Conflict != nil {
			a.wake(0)
		}
	}
	if r.Record == nil {
		send()
		return
	}
	record := *r.Record
	a.steps(func() {
		a.w.checkPromise(a, record)
		a.b.disk.founding = record
	}, send)
}
