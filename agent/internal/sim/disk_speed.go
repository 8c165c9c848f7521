package sim

import (
	"fmt"
	"math/bits"
	"slices"
	"time"
)

// A fleet over several days. For hours nothing happens but that disks are measured again, so the clock jumps from one
// measure to the next.

const (
	day = 24 * time.Hour
	// measuredEvery is how far the clock jumps. A night of backups is over by the next jump.
	measuredEvery = day / 4
	// backup is how many times slower a disk is in such a night.
	backup = 8
)

// card is what a synced write really takes on a board's disk, in milliseconds.
type card struct {
	idle int // as measured before etcd ran there
	busy int // under the log of a member

	errors int // in its file system
}

// seatChange is a board that gets a vote, or loses its own.
type seatChange struct {
	at    time.Duration // since the cards are as they are
	board string
	card  card
	votes bool
}

func (c seatChange) String() string {
	does := "loses its vote"
	if c.votes {
		does = "votes"
	}
	return fmt.Sprintf("%s %s after %v", c.board, does, c.at.Round(time.Minute))
}

// days is a world in which the disks are not alike.
type days struct {
	*World
	cards   []card // by board
	dealt   time.Duration
	changes []seatChange
}

// playDays founds a fleet with as many boards as there are cards, of which three vote. The voters then get the first
// three cards, and the fleet lives with them for some days.
func playDays(seed uint64, cards []card, count int, p plant) *days {
	d := &days{World: newWorld(Scenario{Seed: seed, Boards: len(cards), Voters: 3}, p), cards: make([]card, len(cards))}
	d.verbose = true
	d.settle()
	d.deal(cards)
	check := d.fabric.changed
	d.fabric.changed = func(l *server, before list, e entry) {
		check(l, before, e)
		d.note(l, before, e)
	}
	for range count {
		d.live()
	}
	return d
}

// deal gives the voters the first cards, and all others the rest.
func (d *days) deal(cards []card) {
	voter, standby := 0, 3
	for _, b := range d.boards {
		next := &standby
		if b.agent.server != nil {
			next = &voter
		}
		d.cards[b.n] = cards[*next]
		d.measured(b, Fault{N: cards[*next].idle})
		b.errors = cards[*next].errors
		*next++
	}
	d.dealt = d.now
	d.settle()
}

// live plays a day. Each disk has good and bad days, and one of them a night of backups.
func (d *days) live() {
	mood := make([]float64, len(d.boards))
	for i := range mood {
		mood[i] = 0.7 + 0.7*d.random.Float64()
	}
	busy := d.random.IntN(len(mood))
	for from := time.Duration(0); from < day && d.result.Broken == ""; from += measuredEvery {
		d.skip(measuredEvery)
		for i, b := range d.boards {
			took := float64(d.cards[i].busy) * mood[i]
			if i == busy && from == 0 {
				took *= backup
			}
			switch {
			case b.agent.server != nil:
				b.used = bucket(took)
			case d.plant.unworn:
				b.used = 0
			}
		}
		d.settle()
	}
}

// bucket is the bound up to which etcd counts a write that took so many milliseconds. Each is twice the one before.
func bucket(ms float64) int { return 1 << bits.Len(uint(ms)) }

// disturb lets a voter restart while a seat moves: in half of all fleets soon after the learner was added, in the
// others at the moment in which it gets its vote. It is not the leader: the next one would wait for another day.
func (d *days) disturb(l *server, e entry) {
	soon := time.Duration(0)
	switch early := d.scenario.Seed%2 == 0; {
	case early && e.kind == entryAdd:
		soon = d.some(3 * time.Second)
	case early || e.kind != entryPromote:
		return
	}
	var others []*server
	for _, s := range d.fabric.servers {
		if m, _ := l.list.find(s.id); s != l && !m.learner {
			others = append(others, s)
		}
	}
	b := d.boards[others[d.random.IntN(len(others))].machine]
	d.after(soon, func() { b.kill(time.Second + d.some(15*time.Second)) })
}

// settle plays until the fleet has been whole for so long that all boards have heard of each other.
func (d *days) settle() {
	const heard, most = 8 * time.Second, 10 * time.Minute
	for from, whole := d.now, d.now; d.result.Broken == "" && d.now-whole < heard; {
		for until := d.now + time.Second; d.events[0].at <= until && d.result.Broken == ""; {
			d.next()
		}
		if why := d.unfinished(); why != "" {
			whole = d.now
			if d.now-from > most {
				d.broke("not whole after " + most.String() + ": " + why)
			}
		}
	}
}

// note keeps who gets a vote and who loses one, and wants all voters to be there at that moment. A leader notices a
// little later that one is gone.
func (d *days) note(l *server, before list, e entry) {
	const notices = 3 * time.Second
	for _, m := range before.members {
		heard, known := d.fabric.pastOf(l.dir.cluster).heard[m.id]
		if !m.learner && known && d.now-heard > notices && !d.fabric.isActive(l, m.id) {
			d.broke(fmt.Sprintf("seats: one moves while voter %s has been away for %v", m.id, d.now-heard))
		}
	}
	d.disturb(l, e)
	was, _ := before.find(e.member.id)
	if e.kind == entryPromote || e.kind == entryRemove && !was.learner {
		b := d.hostOf(l.dir.cluster, e.member.id)
		d.changes = append(d.changes, seatChange{d.now - d.dealt, b.name(), d.cards[b.n], e.kind == entryPromote})
	}
}

// gaveUp are the cards of the boards that lost their seats, the slowest first.
func (d *days) gaveUp() (cards []card) {
	for _, c := range d.changes {
		if !c.votes {
			cards = append(cards, c.card)
		}
	}
	slices.SortFunc(cards, func(a, b card) int { return b.busy - a.busy })
	return cards
}

// restless says what is wrong with how seats moved, or "".
func (d *days) restless() string {
	if d.result.Broken != "" {
		return d.result.Broken
	}
	var lost []string
	last := time.Duration(0)
	for i, c := range d.changes {
		switch gets := i%2 == 0; {
		case c.votes != gets:
			return "seats: two move at once"
		case gets && slices.Contains(lost, c.board):
			return "seats: " + c.board + " gets one back that it lost"
		case gets && c.at-last < day:
			return fmt.Sprintf("seats: one moves after %v, and disks have to differ for a day", c.at-last)
		case !gets:
			lost = append(lost, c.board)
		}
		last = c.at
	}
	return ""
}
