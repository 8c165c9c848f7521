package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"muster/bootstrap"
)

// The troubles: faults that last until an owner mends them. "Most" are just enough voters to cost the quorum.
const (
	StayOff    Kind = "stay-off"    // most voters are off, and the other boards have just had a power cut
	Break      Kind = "break"       // most voters break for good
	Reflash    Kind = "reflash"     // most voters come back with empty cards
	StopAgents Kind = "stop-agents" // the agents of most voters are stopped
	PullCables Kind = "pull-cables" // most voters reach no other board
	Isolate    Kind = "isolate"     // one voter is wired, and all other boards are on a Wi-Fi that isolates its clients
	OneWay     Kind = "one-way"     // no packets from one voter to the others but one
	FillDisks  Kind = "fill-disks"  // the disks of most voters are full
	KeepKeys   Kind = "keep-keys"   // live keys fill the quota
	LoseFiles  Kind = "lose-files"  // most voters have no profile
	MoveCard   Kind = "move-card"   // the only voter breaks, and its card goes into a standby
	KeepTrial  Kind = "keep-trial"  // a spare board comes with a restored snapshot
)

var troubleKinds = []Kind{StayOff, Break, Reflash, StopAgents, PullCables, Isolate, OneWay, FillDisks, KeepKeys,
	LoseFiles, MoveCard, KeepTrial}

// Trouble befalls a fleet that has got over its faults. The zero value is none.
type Trouble struct {
	Kind   Kind
	Voter  int  // the first voter that it befalls, counted round
	Seat   int  // the board that the owner asks, counted round those that answer
	Doctor bool // the owner begins with doctor, and not with status
}

func trouble(r *rand.Rand) Trouble {
	return Trouble{troubleKinds[r.IntN(len(troubleKinds))], r.IntN(5), r.IntN(8), r.IntN(2) == 0}
}

// flaw is a lasting fault of some boards, and the action that ends it.
type flaw struct {
	fix    ownerAction
	boards []*board
	mend   func()
}

// troubleLimit is how long an owner who follows the hints may take to get a whole fleet.
const troubleLimit = 10 * time.Minute

// playTrouble requires that the hints end the scenario's trouble.
func (w *World) playTrouble() {
	t, began := w.scenario.Trouble, w.now
	if t.Kind == "" || !w.beginTrouble(t) {
		return
	}
	w.say("TROUBLE %+v", t)
	o := &owner{w: w, Trouble: t}
	w.after(ownerPause, o.visit)
	for checked := began + ownerPause; w.result.Broken == ""; {
		if w.next(); w.now <= checked+time.Second {
			continue
		}
		checked = w.now
		why := w.unfixed(w.now - began)
		if why == "" {
			if w.atEnd(); o.acted {
				w.result.Said[SaidRemedy]++
			}
			return
		}
		if w.now > began+troubleLimit {
			w.broke(fmt.Sprintf("words: %s: %s lasts although the owner follows %q: %s", SaidRemedy, t.Kind, o.heard, why))
		}
	}
}

// unfixed describes what is left of a lasting fault, or returns "". A board may stay faulty once it no longer votes.
func (w *World) unfixed(age time.Duration) string {
	if len(w.flaws) > 0 && (age < timeToKnowPath+timeToKnow || w.present(w.main).margin < (w.voters-1)/2) {
		return "nobody has told the owner to " + string(w.flaws[0].fix) + " at " + w.flaws[0].boards[0].name()
	}
	return w.unfinished()
}

// soundVoters returns the boards of the voters, beginning with the first-th. It returns nil unless the fleet has the
// voters that it wants, each with every write, and nothing else is amiss.
func (w *World) soundVoters(first int) (voters []*board) {
	p := w.fabric.pastOf(w.main)
	for _, b := range w.boards {
		if b.dead || b.left || b.double != nil || b.vote != bootstrap.VoteAny || w.tooSmall(b) {
			return nil
		}
		if b.agent != nil && len(b.agent.state.Twins) > 0 {
			return nil // for ten minutes the boards take no irreversible step on the word of a former twin
		}
		if b.killIn = 0; b.holdsSound(w.main) && p.list.votes(b.disk.dir.member) && p.holds(b.disk.dir) {
			voters = append(voters, b)
		}
	}
	if len(voters) != w.voters || p.list.voters() != w.voters {
		return nil
	}
	first %= len(voters)
	return slices.Concat(voters[first:], voters[:first])
}

// beginTrouble reports whether the trouble can befall this fleet.
func (w *World) beginTrouble(t Trouble) bool {
	voters := w.soundVoters(t.Voter)
	switch {
	case voters == nil:
		return false
	case t.Kind == KeepKeys:
		w.stock(110)
		w.flaws = append(w.flaws, flaw{deleteKeys, w.boards, w.dropKeys})
	case t.Kind == KeepTrial:
		spare := w.boards[len(w.boards)-1]
		if spare.boots > 0 {
			return false
		}
		w.tryBackup(spare, Fault{For: 2 * troubleLimit})
		return true
	case t.Kind == MoveCard:
		return len(voters) == 1 && w.breakAndMove(voters[0])
	case len(voters) < 3:
		return false
	case t.Kind == Isolate:
		wireless := slices.DeleteFunc(slices.Clone(w.boards), func(b *board) bool { return b == voters[0] })
		w.block(wireless, wireless, voters[1:])
	case t.Kind == OneWay:
		w.block(voters[:1], voters[2:], slices.Concat(voters[:1], voters[2:]))
	default:
		most := voters[:len(voters)/2+1]
		for _, b := range most {
			w.afflict(b, t.Kind)
		}
		if t.Kind == StayOff {
			w.inject(Fault{Kind: Mains, For: time.Second})
		}
	}
	return true
}

// afflict does to one voter what a trouble does to most.
func (w *World) afflict(b *board, kind Kind) {
	one := []*board{b}
	switch kind {
	case StayOff:
		b.switchOff()
		w.flaws = append(w.flaws, flaw{switchOn, one, b.switchOn})
	case Break:
		w.take(b)
		b.dead = true
		b.switchOff()
	case Reflash:
		w.off(b, 5*time.Second, func() { w.spoil(b, Fault{Kind: Wipe}) })
	case StopAgents:
		b.kill(0)
		w.flaws = append(w.flaws, flaw{startAgent, one, b.boot})
	case PullCables:
		w.block(one, w.boards, one)
		w.block(w.boards, one, one)
	case FillDisks:
		w.injectBoard(b, Fault{Kind: Full, For: 2 * troubleLimit})
		w.flaws = append(w.flaws, flaw{freeDisk, one, func() { b.full = faultNone }})
	case LoseFiles:
		b.bare, b.spoilt = true, false
		b.kill(time.Second)
		w.flaws = append(w.flaws, flaw{giveFile, one, func() { b.bare = false }})
	}
}

// block drops the packets from some boards to others, until the owner looks at the network of one of the boards at.
func (w *World) block(from, to, at []*board) {
	change := func(by int) {
		for _, a := range from {
			for _, b := range to {
				if a != b {
					w.cut[[2]int{a.n, b.n}] += by
				}
			}
		}
		w.topology()
	}
	change(1)
	w.flaws = append(w.flaws, flaw{fixLink, at, func() { change(-1) }})
}

// breakAndMove puts the card of a board that breaks into a standby, if there is one.
func (w *World) breakAndMove(from *board) bool {
	f := Fault{Kind: Claim, Other: from.n}
	if !w.movable(f) {
		return false
	}
	w.carryCard(from, w.vacant(w.boards[0]), 5*time.Second)
	return true
}
