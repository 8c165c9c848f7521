package decision

import (
	"slices"
	"time"
)

// successorLimit bounds the wait for the next primary, which may need this board to return.
const successorLimit = 30 * time.Second

// Departure says how far a board has got with stopping PostgreSQL for a reboot or a leave.
type Departure string

// The stages.
const (
	Staying  Departure = ""
	Awaiting Departure = "awaiting" // a replica is about to become synchronous
	Alone    Departure = "alone"    // this primary has no replica that could take over, and keeps running
	Stopping Departure = "stopping"
	Departed Departure = "departed"
)

// depart shuts Patroni down while the board's network and etcd still work. A primary then passes its lock on, and a
// synchronous replica waits until the primary no longer needs it.
func (p *pass) depart() {
	if !p.Departing && !p.Left {
		p.memory.departed = false
		p.memory.handedOver = time.Time{}
		return
	}
	if p.isPrimary() && !p.memory.departed {
		switch alone := len(p.Server.Replicas) == 0; {
		case alone && !p.Left:
			p.plan.Departure = Alone
			return
		case !alone && !p.canHandOver():
			p.plan.Departure = Awaiting
			return
		}
		// Writes fail during the checkpoint of the shutdown, so this one does most of its work beforehand.
		p.plan.Checkpoint = true
		if len(p.Server.Replicas) > 0 {
			p.memory.handedOver = p.Now
		}
	}
	p.memory.departed = true
	p.plan.Patroni = Stop
	p.plan.Move = NoMove
	p.plan.Departure = Stopping
	if p.Patroni.Patroni || p.Patroni.PostgreSQL {
		return
	}
	// This board's etcd member goes next. An election in the middle of the promotion would delay that by many seconds.
	if p.Now.Sub(p.memory.handedOver) >= successorLimit || p.hasSuccessor() {
		p.plan.Departure = Departed
	}
}

func (f Facts) hasSuccessor() bool {
	return f.hasOtherLeader() && f.Keys.Member(f.Keys.Leader()).isPrimary()
}

// canHandOver reports whether Patroni would promote a replica at once. In quorum mode, all candidates have to answer.
func (f Facts) canHandOver() bool {
	if !f.Keys.Sealed() {
		return false
	}
	if !f.Keys.synchronous() {
		return true
	}
	streaming, _ := f.replicas()
	candidates := f.Keys.candidates()
	return len(candidates) > 0 && !slices.ContainsFunc(candidates, func(c string) bool { return !containsMember(streaming, c) })
}
