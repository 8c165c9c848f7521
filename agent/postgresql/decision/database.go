package decision

import (
	"cmp"
	"fmt"
	"time"
)

const (
	// unlistedLimit is how long a Patroni may lack its key while etcd answers the same login. Debian's versions do not
	// log in again after some refusals.
	unlistedLimit = time.Minute
	// agentPatience is how long Patroni's start waits for the board's address. After "agent eject", no agent tells it.
	agentPatience = 15 * time.Second
)

// tendDatabase decides whether Patroni may run, and what happens to the data directories.
func (p *pass) tendDatabase() {
	if p.Server != nil && p.Old.Exists {
		p.settleOld()
	}
	withoutEtcd := p.memory.noEtcd.lastedIf(p.Keys == nil, p.Now)
	if p.Keys == nil {
		p.tendWithoutEtcd(withoutEtcd)
		return
	}
	disconnected := p.followSource()
	p.memory.founding = p.isFounder()
	switch {
	case p.plan.Config.Member == "":
		p.step("waiting for the agent")
	case p.Patroni.Fetching && disconnected:
		p.plan.Patroni = Kill // it would wait for its lost connection for up to two hours
	case !p.Data.Exists || p.Data.Partial && p.Old.Exists || p.isUnfinished():
		p.tendBlank()
	default:
		p.tendComplete()
	}
	if p.plan.Patroni == Allow && p.Fleet == nil && p.Now.Sub(p.memory.started) < agentPatience {
		p.plan.Patroni = Hold
	}
	if p.memory.unlisted.lastedIf(p.isUnlisted(), p.Now) > unlistedLimit && p.plan.Patroni == Allow {
		p.plan.Patroni = Stop
	}
}

func (p *pass) tendWithoutEtcd(lasted time.Duration) {
	p.pauseStall()
	p.memory.unlisted = since{}
	p.memory.positions = since{}
	p.step("waiting for etcd")
	switch {
	case p.memory.founding && lasted > FounderLease/3:
		p.plan.Patroni = Kill // before the lease ends, or two boards could each create a database
	case p.Patroni.PostgreSQL && !p.memory.founding:
		p.plan.Patroni = Allow // a primary whose Patroni has crashed needs another one to demote it
	}
}

func (f Facts) isUnlisted() bool {
	return f.Patroni.Patroni && !f.Keys.has(membersPrefix+f.Config.Member)
}

// followSource starts afresh if the primary, its address or this board's address has changed since the last pass. It
// reports whether that has cut a tool off from the primary. Patroni may have seen a failover first, and begun to rewind.
func (p *pass) followSource() (disconnected bool) {
	before := p.memory.route
	now := route{primary: p.Keys.Leader(), to: p.Keys.Member(p.Keys.Leader()).host(), from: p.plan.Config.Host}
	p.memory.route = now
	if before == (route{}) || now == before {
		return false
	}
	p.memory.stalled = since{}
	p.memory.replacing = false
	p.memory.compared, p.memory.forked = false, false
	p.memory.streaming = since{}
	return now.from != before.from || now.to == "" || now.to != p.Patroni.FetchesFrom
}

// route is a replica's way to the primary.
type route struct{ primary, from, to string }

// settleOld ends a copy. PostgreSQL answers queries only once its database is consistent, so the copy is sound.
func (p *pass) settleOld() {
	switch {
	case p.Old.Identifier != p.Server.Identifier:
		p.plan.Move = KeepOld
	case p.Old.Position.Timeline != p.Server.Position.Timeline, p.Old.History.forksFrom(p.Data.History):
		p.plan.Move = KeepDiverged
	default:
		p.plan.Move = DiscardOld
	}
}

// moveWhenQuiet ends what runs in Patroni's unit in the given way, and makes the move once nothing does.
func (p *pass) moveWhenQuiet(m Move, end Control) {
	if p.Patroni.quiet() {
		p.plan.Move = m
		return
	}
	p.plan.Patroni = end
}

// tendComplete is for a board whose data directory is not known to be unfinished.
func (p *pass) tendComplete() {
	current := p.Keys.Value(IdentifierKey)
	if p.Data.Identifier != "" && p.Data.Identifier == current && p.plan.Config.Passwords.Complete() {
		p.plan.Patroni = Allow
	}
	p.step("starting Patroni")
	switch {
	case p.hasOtherLeader() && p.hasOtherVersion():
		p.needs(NeedsNewCard, fmt.Sprintf("has PostgreSQL %s, but the fleet has %s. Keep this card, and set this "+
			"board up on another with the primary's image", p.Config.Version, p.Keys.Value(versionKey)))
	case p.hasOtherLeader():
		p.tendReplica()
	case p.Keys.Leader() == "":
		p.awaitPrimary(p.Data)
	}
}

func (f Facts) hasOtherVersion() bool {
	return f.Keys.Value(versionKey) != "" && f.Keys.Value(versionKey) != f.Config.Version
}

// awaitPrimary tells the owner what this board has, because only the owner may promote a database that lacks commits.
func (p *pass) awaitPrimary(d Directory) {
	if d.Identifier == "" || d.Identifier != p.Keys.Value(IdentifierKey) {
		return
	}
	if p.Old.Exists && d.Path != p.Old.Path && p.Server == nil {
		p.plan.note = "there is no primary, and this board cannot become one, because its new copy has not started. " +
			"Its old database goes " + extent(p.Old) + ". " + readIt
		return
	}
	if p.Server != nil {
		d.Position = p.Server.Position
		d.Time = cmp.Or(p.Server.Time, d.Time)
	}
	p.plan.Report.Position, p.plan.Report.Time = d.Position, d.Time
	p.plan.Report.Checkpoint = p.Server == nil
	switch rivals, known := p.otherPrimaries(); {
	case !p.isOwnersChoice():
		p.plan.note = "there is no primary. This board has the database " + extent(d) +
			`. If the primary will not return, see "If the primary is lost" in ` + manual
	case !known:
		p.plan.note = "cannot become the primary until its agent reports that no other board is still a primary"
	case len(rivals) > 0:
		p.plan.note = "cannot become the primary, because " + rivals[0].Name + " is still a primary"
	case d.Path == p.Old.Path:
		p.moveWhenQuiet(BringBack, Kill)
		p.plan.note = "is starting its database to become the primary. If it does not start, choose another board"
	case !p.Patroni.Patroni && !p.Patroni.Waiting:
		p.plan.note = "cannot become the primary, because Patroni is not running. Choose another board"
	case p.Server == nil:
		p.plan.note = "is starting its database to become the primary. If it does not start, choose another board"
	default:
		p.promote("asking Patroni to promote this board, because the operator has chosen it")
		p.plan.note = "is becoming the primary"
	}
}

func (f Facts) otherPrimaries() (_ []Board, known bool) {
	if f.Fleet == nil || !f.Fleet.Informed {
		return nil, false
	}
	return f.Fleet.primariesBeside(f.Fleet.Self), true
}

// extent says how far a database has got. The WAL position is decimal, so that the owner can compare it.
func extent(d Directory) string {
	return fmt.Sprintf("up to position %d, from about %s", d.Position.End, d.Time)
}

func (p *pass) step(words string) { p.plan.Progress = Progress{Step: words} }

// needs notes a trouble that the board cannot end by itself.
func (p *pass) needs(need Need, words string) {
	p.plan.Report.Needs = need
	p.plan.note = words
}
