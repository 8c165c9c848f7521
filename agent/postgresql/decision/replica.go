package decision

import (
	"fmt"
	"time"
)

// Patroni waits for ever with a replica whose WAL the primary has removed, or whose pg_rewind has failed. The service
// does not look for these causes. It copies the database again whenever a replica makes no progress although the primary
// accepts its logins. A needless copy is harmless, because the old database stays until the new one runs.

const (
	// stalledLimit is several loops of Patroni, in which it would have followed the primary or begun to rewind.
	stalledLimit = 45 * time.Second
	// startLimit is for a server that does not answer yet. It syncs all its files after a crash, and shows no progress.
	startLimit = 2 * time.Minute
	// briefly is longer than a replica streams or recovers in each round, if it crashes whenever it starts.
	briefly = 10 * time.Second
)

const newCard = "set this board up on another SD card, and keep this card until that has finished"

// tendReplica is for a board that has a database while another board is the primary.
func (p *pass) tendReplica() {
	if p.Lineage != nil {
		p.memory.compared = true
		p.memory.forked = p.Data.Identifier == p.Lineage.Identifier && p.Data.History.forksFrom(p.Lineage.History)
	}
	if p.memory.forked && !p.Keys.paused() {
		p.replaceFork()
		return
	}
	if p.Patroni.Waiting && !p.Patroni.PostgreSQL && !p.memory.askedSource {
		p.plan.Patroni = Hold // for one pass, in which a fork would show
	}
	if p.memory.streaming.lastedIf(p.streams(), p.Now) >= briefly {
		p.memory.stalled = since{}
		p.memory.furthest = progress{}
		p.memory.replacing = false
		p.plan.AskSource = !p.memory.compared // a fork streams too
		return
	}
	p.plan.AskSource = true
	if p.streams() && !p.memory.replacing {
		return
	}
	if p.Old.Exists && p.Server == nil {
		p.plan.note = "has copied the database, but the new copy has not started. If this lasts, " + newCard
	}
	if p.memory.replacing || p.isStalled() {
		p.copyAgain()
	}
}

// replaceFork stops the replica even if its copy has to wait, so that it does not confirm commits meanwhile.
func (p *pass) replaceFork() {
	p.plan.AskSource = true
	p.plan.Patroni = Stop
	p.plan.note = "cannot follow the primary, because both have been promoted from the same database"
	if p.memory.replacing || p.couldFollow() {
		p.copyAgain()
	}
}

func (p *pass) isStalled() bool {
	if recovering := p.memory.tool.lastedIf(p.Patroni.Tool, p.Now); recovering >= briefly || p.Patroni.Fetching {
		p.memory.stalled = since{}
		p.memory.furthest = progress{} // a rewind takes the database back
		return false
	}
	if !p.couldFollow() {
		p.pauseStall()
		return false
	}
	if p.Data.Identifier != "" && p.Data.Identifier != p.Source.Identifier {
		return true // Patroni does not start on another database
	}
	p.memory.furthest = p.memory.furthest.with(p.Facts)
	lasted := p.memory.stalled.lasted(fmt.Sprint(p.memory.furthest), p.Now)
	if p.Server != nil {
		return lasted >= stalledLimit
	}
	return lasted >= startLimit
}

// pauseStall leaves the time since the last pass out of a stall, because something else may have kept the replica from
// following. To start again from zero would keep a busy board, which often misses an answer, from ever being repaired.
func (p *pass) pauseStall() {
	p.memory.stalled.from = p.memory.stalled.from.Add(p.Now.Sub(p.memory.lastPass))
}

// progress is how far a replica has ever got, so that replaying the same WAL after each crash does not count.
type progress struct {
	received, replayed uint64
	segment            string
}

func (p progress) with(f Facts) progress {
	p.segment = max(p.segment, f.Patroni.Recovering)
	if f.Server != nil {
		p.received = max(p.received, f.Server.Position.End)
		p.replayed = max(p.replayed, f.Server.Replayed)
	}
	return p
}

// couldFollow reports whether nothing but its own data keeps this board from streaming.
func (f Facts) couldFollow() bool {
	if f.Source == nil || f.Source.Identifier != f.Keys.Value(IdentifierKey) || !f.Keys.Sealed() {
		return false
	}
	// Patroni rewinds only from a primary that takes writes. But one with a full disk needs a second copy all the more,
	// so that its card can be replaced.
	if !f.Source.Writable && !f.Source.Refusing {
		return false
	}
	// It also waits for the primary's first checkpoint.
	if checkpointed := f.Keys.Member(f.Keys.Leader()).Checkpointed; checkpointed != nil && !*checkpointed {
		return false
	}
	if f.Keys.paused() || f.isUnlisted() {
		return false
	}
	return f.Patroni.Patroni || f.Patroni.Waiting
}

// copyAgain sets the database aside, after which Patroni copies the primary's.
func (p *pass) copyAgain() {
	if p.memory.replacing && p.Keys.Value(copyingKey) == p.Config.Member {
		p.plan.Patroni = Hold
		p.moveWhenQuiet(SetAside, Stop)
		p.plan.Report.State = Copying
		p.plan.note = "is copying the database again"
		return
	}
	p.memory.replacing = false
	if p.Source == nil {
		return
	}
	const behind = "cannot follow the primary"
	needed := p.roomForCopy()
	switch copier := p.Keys.Value(copyingKey); {
	case p.Old.Exists:
		p.needs(NeedsNewCard, behind+", and its last copy does not start. To fix it, "+newCard)
	case p.Data.Immovable:
		p.needs(NeedsNewCard, behind+", and cannot move its database aside because of a mount point or a link. To fix it, "+newCard)
	case p.Disk.Free < needed && p.Diverged != "":
		p.plan.Move = DiscardDiverged
	case p.Disk.Free < needed:
		p.needs(NeedsRoom, fmt.Sprintf("%s, and has no room for a second copy of the database. Make %d MB available, or "+
			"set this board up on a larger SD card", behind, needed>>20))
	case copier != "" && copier != p.Config.Member && p.mayBeCopying(copier):
		p.plan.note = behind + ", and is waiting for " + copier + " to finish its copy"
	default:
		// The key has no lease, because a board that loses power continues its copy when it returns.
		p.memory.replacing = true
		p.write(Transaction{Why: "copying the database again, because this board does not follow the primary",
			Unchanged: []string{copyingKey, LeaderKey}, Put: map[string]string{copyingKey: p.Config.Member}})
	}
}

// roomForCopy includes the space that has to stay free, or the primary would refuse writes once the copy streams.
func (f Facts) roomForCopy() int64 { return f.Source.Size + f.Disk.Floor()*5/4 }

// mayBeCopying is false for a board that is offline, has given up or does not run its service, so that it does not keep
// the others waiting. Taking turns only spares the primary, so a wrong guess does no harm.
func (f Facts) mayBeCopying(member string) bool {
	if f.Fleet == nil {
		return true
	}
	b, _ := f.Fleet.boardOf(member)
	return b.Online && b.current().Needs == "" && b.current().State != Silent
}
