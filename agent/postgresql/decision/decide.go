package decision

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// Plan is what the service does in one pass. It may be interrupted anywhere, because the next pass plans again.
type Plan struct {
	Config       Config // what Patroni's configuration should say
	Transactions []Transaction
	// KeepFounding renews the lease of the board that is creating the database.
	KeepFounding bool
	// Chosen lets Patroni promote this board although the seal is broken.
	Chosen bool

	Patroni Control
	Move    Move
	Reserve ReserveChange

	// These change the running server.
	Checkpoint bool
	SetRoles   bool // give both roles the passwords in Config
	LockOut    bool // end their network sessions
	RenewSlots bool
	// AwaitLoad marks a database that was created for a dump as if its load had begun, unless it has tables.
	AwaitLoad bool
	Refusal   Refusal

	AskSource    bool
	AskPositions bool

	Report    Report
	Progress  Progress
	Departure Departure
	// Calm is true if nothing is expected to change soon.
	Calm bool

	note string // for the board's key below /cards/postgresql/replicas/
}

// Control is what happens to Patroni.
type Control int

// The controls.
const (
	Hold  Control = iota // leave a running Patroni alone, and do not let another start
	Allow                // let it start
	Stop                 // shut it down cleanly
	Kill                 // end all its processes at once, while they are making a database that nobody needs
)

// Move is what happens to the data directories.
type Move int

// The moves.
const (
	NoMove         Move = iota
	SetAside            // Data becomes Old
	BringBack           // Old becomes Data
	DiscardCopy         // delete Data, a copy that was never complete
	KeepUnfinished      // rename Data, which an interrupted first start has left
	DiscardOld          // delete Old, because a copy of it runs
	KeepOld             // add Old to Kept
	KeepDiverged        // Old becomes Diverged
	DiscardDiverged
)

// Progress is how far the board's first setup has got.
type Progress struct {
	Step    string `json:"step"`
	Stopped bool   `json:"stopped"` // it cannot continue without the owner
	Done    bool   `json:"done"`
}

// Memory is what one pass hands to the next. A service that restarts only loses its patience so far.
type Memory struct {
	started     time.Time
	lastPass    time.Time
	space       Level
	route       route // in the last pass
	unlisted    since // Patroni runs, but has no key in etcd
	noEtcd      since
	founding    bool
	stalled     since
	furthest    progress
	streaming   since
	tool        since
	askedSource bool
	compared    bool // the database's history with that of the present primary
	forked      bool // the database has gone through a promotion that the primary has not
	replacing   bool // Patroni is being stopped, so that the database can be copied again
	positions   since
	departed    bool      // PostgreSQL is being stopped for a departure
	handedOver  time.Time // when this board stopped being the primary for that
}

// since remembers for how long something has looked the same.
type since struct {
	what string
	from time.Time
}

// lasted notes what is seen now, and returns for how long that has been so. "" stands for nothing, and lasts no time.
func (s *since) lasted(what string, now time.Time) time.Duration {
	if what != s.what || what == "" {
		*s = since{what, now}
	}
	return now.Sub(s.from)
}

func (s *since) lastedIf(holds bool, now time.Time) time.Duration {
	if !holds {
		return s.lasted("", now)
	}
	return s.lasted("yes", now)
}

// pass is one decision under way.
type pass struct {
	Facts
	memory Memory
	plan   Plan
}

// Decide plans one pass of the service.
func Decide(m Memory, f Facts) (Plan, Memory) {
	p := &pass{Facts: f, memory: m}
	if m.started.IsZero() {
		p.memory.started = f.Now
	}
	p.configure()
	p.tendDatabase()
	p.tendSpace()
	if f.Keys != nil {
		p.putBackIdentifier()
		p.elect()
		p.tendPrimary()
		p.tendKeys()
	}
	p.lockOut()
	p.depart()
	p.report()
	p.memory.askedSource = p.plan.AskSource
	p.memory.lastPass = f.Now
	return p.plan, p.memory
}

func (p *pass) write(transactions ...Transaction) {
	p.plan.Transactions = append(p.plan.Transactions, transactions...)
}

// configure follows the board's address and the fleet's passwords.
func (p *pass) configure() {
	c := p.Config
	if p.Fleet != nil && p.Fleet.self().Address != "" {
		c.Host = p.Fleet.self().Host()
		c.Member = cmp.Or(c.Member, newMemberName(*p.Fleet))
	}
	if p.Keys != nil {
		c.Passwords = p.passwordsToUse()
		// A primary whose owner has declined TLS could not be reached with channel binding.
		service := p.Keys.Value(ServiceKey)
		c.Verifies = c.Verifies || c.TLS && (service == "" || strings.Contains(service, "\nchannel_binding=require\n"))
	}
	p.plan.Config = c
}

// newMemberName avoids the name that a renamed board still has in Patroni.
func newMemberName(f Fleet) string {
	self := f.self()
	if slices.ContainsFunc(f.others(), func(b Board) bool { return b.Report != nil && b.Report.Member == self.Name }) {
		return self.Name + "-" + self.ID[:min(len(self.ID), 6)]
	}
	return self.Name
}

// tendPrimary does the work that only a primary does.
func (p *pass) tendPrimary() {
	if !p.isPrimary() {
		return
	}
	p.plan.RenewSlots = p.Server.InvalidSlots
	// Otherwise a client could begin to use the empty database, and a load that never comes would go unnoticed.
	p.plan.AwaitLoad = p.Keys.Value(SealKey) == startOverSeal && !p.Server.Loading
	p.write(p.publishPasswords()...)
	p.write(p.Keys.set(versionKey, p.Config.Version)...)
	p.write(p.applyDefaults()...)
	p.write(p.dropLostReplica()...)
	if p.Fleet != nil && p.Fleet.Informed && p.plan.Config.Passwords.equal(p.Config.Passwords) {
		p.write(p.Keys.set(ServiceKey, serviceFile(*p.Fleet, p.Config))...)
	}
}

// tendKeys keeps this board's own keys below /cards/ true.
func (p *pass) tendKeys() {
	if p.Config.Member == "" {
		return
	}
	// A forgotten request must not decide a later failover.
	if p.Keys.Leader() != "" {
		p.write(p.Keys.set(promoteKey, "")...)
	}
	// Only a board that is copying may keep the others waiting.
	if p.Keys.Value(copyingKey) == p.Config.Member && !p.Old.Exists && !p.memory.replacing {
		p.write(p.Keys.set(copyingKey, "")...)
	}
	p.write(p.Keys.set(notesPrefix+p.Config.Member, p.notes())...)
}
