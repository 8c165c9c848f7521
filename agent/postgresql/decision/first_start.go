package decision

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// While Patroni runs initdb, its key for the identifier is empty and has no lease, so a power cut would block all boards
// for good. So only the holder of a lease may start Patroni without a database or a primary, and may delete an empty key.

// FounderLease is how long the other boards wait for one that has fallen silent while it was creating the database.
const FounderLease = 30 * time.Second

func (f Facts) isFounder() bool {
	return f.Config.Member != "" && f.Keys.Value(FounderKey) == f.Config.Member && f.Keys.Value(IdentifierKey) == ""
}

// isUnfinished reports whether the data directory is a partial copy, or that of a first start which has not produced
// the fleet's database.
func (f Facts) isUnfinished() bool {
	if f.Data.Partial && f.Data.Unstarted {
		return true
	}
	if f.SetupDone || !f.Data.Exists || f.Keys == nil {
		return false
	}
	if f.Data.Partial || f.Data.Identifier == "" {
		return true
	}
	if !f.Keys.has(IdentifierKey) {
		return f.Keys.has(FounderKey) // otherwise a restore has deleted the key of a finished database
	}
	return f.Data.Identifier != f.Keys.Value(IdentifierKey)
}

// tendBlank is for a board whose data directory is missing, is being filled, or was left unfinished.
func (p *pass) tendBlank() {
	p.memory.replacing = false
	p.memory.forked = false
	p.plan.Report.Empty = true
	if p.Patroni.Patroni && (p.memory.founding || p.hasOtherLeader()) {
		p.beginDatabase()
		return
	}
	switch {
	case p.Data.Partial && (p.Old.Exists || p.Data.Unstarted):
		p.moveWhenQuiet(DiscardCopy, Kill)
		p.step("removing an unfinished copy")
	case p.Data.Exists:
		p.moveWhenQuiet(KeepUnfinished, Kill)
		p.step("moving an unfinished database aside")
	case p.Patroni.Patroni || p.Patroni.Tool:
		// Without a primary, it would create a database as soon as the key for the identifier is missing.
		p.plan.Patroni = Kill
	case p.memory.founding && p.Keys.has(IdentifierKey): // this board's own earlier attempt has left it
		p.write(Transaction{Unchanged: []string{FounderKey, IdentifierKey}, Delete: []string{IdentifierKey}})
		p.step("starting Patroni")
	case p.memory.founding:
		p.beginDatabase()
	case p.hasOtherLeader():
		p.awaitCopy()
	case p.Old.Exists && p.Old.Identifier == p.Keys.Value(IdentifierKey):
		if p.Keys.Leader() == "" {
			p.awaitPrimary(p.Old)
		}
	default:
		p.awaitDatabase()
	}
}

// beginDatabase lets Patroni create the database or copy it.
func (p *pass) beginDatabase() {
	p.plan.Patroni = Allow
	p.plan.KeepFounding = p.memory.founding
	if p.memory.founding {
		p.step("starting Patroni: creating the database")
		return
	}
	p.plan.Report.State = Copying
	p.step("starting Patroni: copying the database")
	if p.Old.Exists {
		p.plan.note = "is copying the database again"
	}
}

// awaitCopy starts a copy once the primary has stored what this board needs for one.
func (p *pass) awaitCopy() {
	p.plan.AskSource = true
	switch {
	case !p.Keys.Sealed() || !p.plan.Config.Passwords.Complete() || p.Keys.Value(versionKey) == "":
		p.step("waiting for the primary to report its version")
	case p.hasOtherVersion(): // PostgreSQL cannot start on a copy from another major version
		p.stop(fmt.Sprintf("this card has PostgreSQL %s and the fleet has %s. Flash it with the primary's image",
			p.Config.Version, p.Keys.Value(versionKey)))
		p.plan.Report.Needs = NeedsNewCard
	case p.Old.Exists: // the room was checked before it was set aside
		p.beginDatabase()
	case !p.memory.askedSource:
		p.step("asking the primary for the size of the database")
	case p.Source != nil && p.Disk.Free < p.roomForCopy():
		p.stop(fmt.Sprintf("this card has no room for the database. Make %d MB available, or use a larger one", p.roomForCopy()>>20))
		p.plan.Report.Needs = NeedsRoom
	default:
		p.beginDatabase()
	}
}

// awaitDatabase creates the fleet's database if there is no sign of one, and otherwise waits.
func (p *pass) awaitDatabase() {
	switch {
	case p.Keys.has(FounderKey) && p.Keys.Value(IdentifierKey) == "":
		p.step("waiting for " + p.Keys.Value(FounderKey) + " to create the database")
	case p.hasSignsOfDatabase():
		p.stop(`it is waiting for a board that has the database. If all are lost, run "agent postgresql load FILE"`)
	case len(p.Keys.members()) > 0 || p.Keys.has(FounderKey):
		p.step("waiting for another board to create the database")
	case p.Fleet == nil || !p.Fleet.Informed || p.Config.Member == "":
		p.step("waiting for the agent")
	default:
		p.claimFounding()
	}
}

func (f Facts) hasSignsOfDatabase() bool {
	if f.Keys.nameDatabase() || f.ownDatabase() != "" {
		return true
	}
	return f.Fleet != nil && slices.ContainsFunc(f.Fleet.others(), func(b Board) bool { return b.current().Database != "" })
}

// claimFounding also generates the passwords. Any that etcd has may come from a snapshot, and be on an expelled card.
func (p *pass) claimFounding() {
	t := Transaction{Why: "creating the fleet's database on this board", Leased: FounderKey,
		Unchanged: []string{FounderKey, IdentifierKey, LeaderKey, SealKey},
		Put:       p.freshPasswords().values(), Delete: []string{IdentifierKey, ServiceKey}}
	t.Put[FounderKey] = p.Config.Member
	t.Put[versionKey] = p.Config.Version
	p.write(t)
	p.step("starting Patroni")
}

func (p *pass) stop(reason string) {
	p.plan.Progress = Progress{Step: reason, Stopped: true}
	p.plan.Report.Trouble = cmp.Or(p.plan.Report.Trouble, reason)
}
