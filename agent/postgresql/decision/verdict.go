package decision

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/quote"
)

const (
	// failoverTime covers Patroni's lease of 20 s, an election in etcd that starts it again, and the promotion.
	failoverTime = time.Minute
	// rivalLimit covers the time until gossip misses a lost primary, and until the keys show its successor.
	rivalLimit = 30 * time.Second
	// aloneLimit covers the reboot of the only replica.
	aloneLimit = 3 * time.Minute
	// setupLimit replaces it while the other boards are installing packages or making their first copy.
	setupLimit = 15 * time.Minute
	// replicaLimit covers a replica's start, and its change to a new primary.
	replicaLimit = time.Minute
	// loadLimit covers the time from the creation of a database until its load begins.
	loadLimit = 30 * time.Second
	// named is how many boards one sentence names.
	named = 5
)

// Summary is the key "postgresql" of the status. It uses the boards' present names.
type Summary struct {
	Primary     *string  `json:"primary"`
	Synchronous []string `json:"synchronous"` // each confirmed commit is on at least one of these replicas
	Streaming   []string `json:"streaming"`
	// Database is the system identifier of the primary's database, if that is known.
	Database string `json:"database,omitempty"`
	// Exists is false until the first board has created the database.
	Exists bool `json:"exists"`
	// Writable is nil if the primary does not say whether it takes writes.
	Writable *bool `json:"writable"`
	// Boards counts those that have PostgreSQL, online or not.
	Boards int `json:"boards"`
	// Busy says what is not as it should be, but has not lasted long enough to be a problem.
	Busy string `json:"busy,omitempty"`
}

// TakesWrites reports whether SQL writes are known to work, or there is no database that they could fail on.
func (s *Summary) TakesWrites() bool {
	return s == nil || !s.Exists || s.Writable != nil && *s.Writable
}

// FailsWrites reports whether SQL writes are known to fail.
func (s *Summary) FailsWrites() bool {
	return s != nil && s.Exists && s.Writable != nil && !*s.Writable
}

// String names the primary and its replicas, for people.
func (s *Summary) String() string {
	switch {
	case s == nil:
		return ""
	case !s.Exists:
		return "not created yet"
	case s.Primary == nil && s.Writable == nil:
		return "unknown"
	case s.Primary == nil:
		return "no primary"
	}
	text := "primary on " + *s.Primary
	if s.FailsWrites() {
		text += " (not taking writes)"
	}
	if len(s.Synchronous) == 0 {
		text += ", no synchronous replica"
	} else {
		text += ", synchronous on " + plain.List(s.Synchronous, named)
	}
	if others := slices.DeleteFunc(slices.Clone(s.Streaming), func(name string) bool {
		return slices.Contains(s.Synchronous, name)
	}); len(others) > 0 {
		text += ", also streaming to " + plain.List(others, named)
	}
	return text
}

// Verdict is how healthy the fleet's PostgreSQL is.
type Verdict struct {
	Summary  *Summary // nil if the fleet has no PostgreSQL
	Problems []problem.Problem
}

// Timers remember for how long each question has had the answer no.
type Timers struct {
	noDatabase, noWrites, rivals, alone since
	replicas                            map[string]since // by board ID
}

// judgement is one verdict under way.
type judgement struct {
	Fleet
	keys   Keys
	now    time.Time
	timers Timers
	Verdict

	primary Board // zero if there is none
}

// Judge asks whether a primary takes writes, whether a second board has every confirmed commit, and whether all other
// online boards stream. It does not depend on knowing the cause, and only uses one to choose the remedy. The keys
// are nil if etcd does not answer, which the status reports by itself.
func Judge(t Timers, f Fleet, k *Keys, now time.Time) (Verdict, Timers) {
	if k == nil && f.HasReports() {
		return Verdict{Summary: &Summary{Synchronous: []string{}, Streaming: []string{}, Exists: true,
			Busy: "PostgreSQL's state is not known"}}, Timers{}
	}
	if k == nil {
		return Verdict{}, Timers{}
	}
	j := &judgement{Fleet: f, keys: *k, now: now, timers: t}
	j.timers.replicas = map[string]since{}
	maps.Copy(j.timers.replicas, t.replicas)
	if !j.hasPostgreSQL() {
		return Verdict{}, Timers{}
	}
	j.summarize()
	j.judgeWrites()
	j.judgeSecondCopy()
	j.judgeReplicas()
	j.judgeSpace()
	if j.primary.current().OtherPassword {
		j.add(problem.DatabasePassword.Found("the role postgres does not have the password in the service file, so " +
			"clients of that file cannot log in, and replicas cannot be repaired"))
	}
	return j.Verdict, j.timers
}

// hasPostgreSQL tells Muster's setup from a Patroni that the owner runs, which uses the same keys.
func (j *judgement) hasPostgreSQL() bool {
	return j.HasReports() || j.keys.has(ServiceKey) && j.keys.Value(IdentifierKey) != ""
}

func (j *judgement) where(matches func(Board) bool) (boards []Board) {
	for _, b := range j.Boards {
		if matches(b) {
			boards = append(boards, b)
		}
	}
	return boards
}

func namesOf(boards []Board) []string {
	names := []string{}
	for _, b := range boards {
		names = append(names, b.Name)
	}
	slices.Sort(names)
	return names
}

// runsIt reports whether a board has PostgreSQL. Its progress outlasts the reports, which an agent keeps in memory.
func (j *judgement) runsIt(b Board) bool {
	return b.Report != nil || j.keys.has(ProgressPrefix+b.ID)
}

func (j *judgement) summarize() {
	s := &Summary{Boards: len(j.where(j.runsIt)), Synchronous: []string{}, Streaming: []string{}}
	j.Summary = s
	s.Exists = j.keys.Value(IdentifierKey) != "" || j.keys.hasSeal() ||
		slices.ContainsFunc(j.Boards, func(b Board) bool { return b.current().Database != "" })
	s.Writable = new(false)
	leader, found := j.boardOf(j.keys.Leader())
	if j.keys.Leader() == "" || found && !leader.Online {
		return
	}
	r := leader.current()
	switch r.State {
	case Primary:
		s.Streaming = j.onlineBoards(r.Streaming)
		s.Synchronous = j.onlineBoards(r.Synchronous)
		// Commits wait for a replica that has just gone offline, which the primary cannot tell yet.
		s.Writable = new(r.Writable && (len(r.Synchronous) == 0 || len(s.Synchronous) > 0))
	case "", Silent: // only Patroni's own keys speak for it
		leader.Name = cmp.Or(leader.Name, quote.Text(j.keys.Leader()))
		s.Streaming = namesOf(j.where(func(b Board) bool { return b.current().State == Streaming }))
		s.Synchronous = j.onlineBoards(j.keys.candidates())
		s.Writable = nil
	default:
		return
	}
	j.primary = leader
	s.Primary = &leader.Name
	s.Database = r.Database
}

func (j *judgement) onlineBoards(members []string) []string {
	var boards []Board
	for _, member := range members {
		if b, _ := j.boardOf(member); b.Online {
			boards = append(boards, b)
		}
	}
	return slices.Compact(namesOf(boards))
}

func (j *judgement) busy(words string) { j.Summary.Busy = cmp.Or(j.Summary.Busy, words) }

func (j *judgement) add(p problem.Problem) { j.Problems = append(j.Problems, p) }

func (j *judgement) judgeWrites() {
	s := j.Summary
	lasted := j.timers.noWrites.lastedIf(s.FailsWrites() && j.primary.current().Load != LoadRuns, j.now)
	rivals := j.primariesBeside(j.primary.ID)
	split := j.timers.rivals.lastedIf(len(rivals) > 0, j.now)
	switch r := j.primary.current(); {
	case !s.Exists:
		j.busy("PostgreSQL is being set up")
	case split >= rivalLimit:
		j.add(j.splitDatabase(rivals))
	case len(rivals) > 0:
		j.busy("PostgreSQL is changing its primary")
	case !s.FailsWrites():
	case r.Refusing:
		j.add(j.refusal())
	case r.Load == LoadRuns, r.Load == LoadStopped && lasted < loadLimit:
		j.busy("PostgreSQL is loading a dump")
	case r.Load == LoadStopped:
		j.add(problem.WritesFail.Found("PostgreSQL is read-only, because the load of a dump has stopped halfway").
			Because(problem.RepeatLoad.Remedy()))
	case lasted < failoverTime && s.Primary == nil:
		j.busy("PostgreSQL is waiting for a primary")
	case lasted < failoverTime:
		j.busy("PostgreSQL's writes are interrupted")
	case s.Primary == nil:
		j.add(j.noPrimary())
	default:
		j.add(problem.WritesFail.Found(fmt.Sprintf("PostgreSQL's primary on %s does not take writes: %s", j.primary.Name,
			cmp.Or(r.Trouble, "commits are waiting for a replica"))).On(j.primary.ID))
	}
}

func (j *judgement) splitDatabase(rivals []Board) problem.Problem {
	fault := "PostgreSQL has a primary on " + plain.List(namesOf(rivals), named) + " that uses another etcd cluster"
	if j.Summary.Primary != nil {
		fault += ", besides the one on " + j.primary.Name + ". Each lacks the other's commits"
	}
	return problem.SplitDatabase.Found(fault)
}

func (j *judgement) refusal() problem.Problem {
	full := j.where(func(b Board) bool { return b.current().Space.isFull() })
	fault := "PostgreSQL refuses ordinary writes, because a disk is nearly full"
	if len(full) > 0 {
		fault += " on " + plain.List(namesOf(full), named)
	}
	// If a board has all the data and still plenty of room, dropping a table is not the first thing to try. Any other
	// board may have room only because it lacks the rows, and the full card may then be their only copy.
	if slices.ContainsFunc(j.Boards, func(b Board) bool { return j.confirmsCommits(b) && b.current().Space == Enough }) {
		return problem.DatabaseFull.Found(fault).Because(problem.OneDiskFull.Remedy().Or(problem.DatabaseFull.Usual()))
	}
	return problem.DatabaseFull.Found(fault)
}

func (j *judgement) confirmsCommits(b Board) bool {
	return b.ID == j.primary.ID || slices.Contains(j.Summary.Synchronous, b.Name)
}

// noPrimary explains why Patroni has not promoted a board.
func (j *judgement) noPrimary() problem.Problem {
	holders := j.where(func(b Board) bool { return b.current().Position != Position{} })
	offline := j.where(func(b Board) bool { return !b.Online })
	silent := j.where(func(b Board) bool { return b.Online && !b.current().Empty && b.current().Position == Position{} })
	unheard := j.where(func(b Board) bool { return b.Online && b.Report == nil && j.runsIt(b) })
	var fault strings.Builder
	fault.WriteString(problem.NoPrimary.Brief)
	var remedy problem.Remedy
	if !j.keys.Sealed() && len(holders) > 0 {
		cause := "etcd's data was restored or recovered"
		if j.keys.Value(SealKey) == supersededSeal {
			cause = "a former primary has returned and taken Patroni's lock"
		}
		fault.WriteString(" until all boards have compared their data, because " + cause)
	}
	if len(offline) > 0 {
		fault.WriteString(". Offline: " + plain.List(namesOf(offline), named))
		remedy = problem.SwitchOnDatabase.Remedy()
		if !j.keys.Sealed() {
			remedy = problem.CompareOfflineDatabase.Remedy()
		}
	}
	stopped := j.where(func(b Board) bool { return b.current().Needs == NeedsPatroni || b.current().State == Silent })
	if len(stopped) > 0 {
		names := plain.List(namesOf(stopped), named)
		fault.WriteString(". It is not running on " + names)
		var ids []string
		for _, b := range stopped {
			ids = append(ids, b.ID)
		}
		remedy = remedy.Then(problem.StartPatroni.Remedy(names).At(ids...))
	}
	if leader, _ := j.boardOf(j.keys.Leader()); j.keys.Leader() != "" && leader.Online {
		silent = []Board{leader} // Patroni has chosen it, but its database does not run
		holders = nil
	}
	if len(silent) > 0 && len(holders) == 0 && silent[0].current().Trouble != "" {
		fault.WriteString(". On " + silent[0].Name + ": " + silent[0].current().Trouble)
	}
	switch {
	case len(stopped) > 0: // starting it may bring the primary back without any loss
	case len(holders) > 0:
		best := slices.MaxFunc(holders, func(a, b Board) int {
			return cmp.Or(a.Report.Position.compare(b.Report.Position), cmp.Compare(a.ID, b.ID))
		})
		remedy = remedy.Or(problem.ChoosePrimary.Remedy(quote.Shell(best.Name)))
	case slices.ContainsFunc(silent, func(b Board) bool { return b.Report != nil }): // its database may still start
	case len(unheard) > 0: // it may run an older version, or have a new card without PostgreSQL
		fault.WriteString(". No report from " + plain.List(namesOf(unheard), named) + ", which may have the database")
		remedy = remedy.Then(problem.AwaitDatabase.Remedy()).Or(problem.StartOverDatabase.Remedy())
	default:
		fault.WriteString(". No online board has the database")
		remedy = remedy.Or(problem.StartOverDatabase.Remedy())
	}
	return problem.NoPrimary.Found(fault.String()).Because(remedy.Else(problem.AwaitDatabase.Remedy()))
}

func (j *judgement) judgeSecondCopy() {
	s, r := j.Summary, j.primary.current()
	copies := s.Synchronous
	if r.Asynchronous { // the owner has accepted that a replica lacks the last commits
		copies = s.Streaming
	}
	alone := r.State == Primary && s.Boards > 1 && len(copies) == 0
	lasted := j.timers.alone.lastedIf(alone, j.now)
	if !alone {
		return
	}
	limit := aloneLimit
	if slices.ContainsFunc(j.Boards, isBeingSetUp) {
		limit = setupLimit
	}
	if lasted < limit {
		j.busy("PostgreSQL is waiting for a synchronous replica")
		return
	}
	j.add(problem.SingleCopy.Found("only " + j.primary.Name + " has PostgreSQL's newest commits, because no replica confirms them"))
}

func isBeingSetUp(b Board) bool {
	r := b.current()
	return r.State == Installing || r.State == Copying && r.Database == ""
}

// judgeReplicas also names the boards on which the first setup does not get anywhere.
func (j *judgement) judgeReplicas() {
	s := j.Summary
	overdue := j.timers.noDatabase.lastedIf(!s.Exists, j.now) >= setupLimit
	var faults []string
	var worst Board
	for _, b := range j.Boards {
		r := b.current()
		lags := s.Primary != nil && b.ID != j.primary.ID && !slices.Contains(s.Streaming, b.Name)
		timer := j.timers.replicas[b.ID]
		lasted := timer.lastedIf(r.State == Silent || r.State != "" && (lags || overdue), j.now)
		j.timers.replicas[b.ID] = timer
		switch {
		case timer.what == "":
		case lasted < replicaLimit:
			j.busy("PostgreSQL is starting on " + b.Name)
		default:
			faults = append(faults, replicaFault(b))
			if worst.current().Needs == "" {
				worst = b
			}
		}
	}
	if len(faults) == 0 {
		return
	}
	p := problem.ReplicaIdle.Found(plain.List(faults, named))
	switch r := worst.current(); {
	case r.Needs == NeedsRoom:
		p = p.Because(problem.RoomForCopy.Remedy())
	case r.Needs == NeedsNewCard:
		p = p.Because(problem.NewCardForReplica.Remedy())
	case r.State == Silent && r.Trouble != "":
		p = p.Because(problem.CorrectDatabaseSetup.Remedy())
	case r.Needs == NeedsPatroni || r.State == Silent:
		p = p.Because(problem.StartPatroni.Remedy(worst.Name))
	case r.State == Copying:
		p = p.Because(problem.AwaitDatabase.Remedy().Then(problem.CopyCannotConnect.Remedy()))
	case r.State == Installing:
		p = p.Because(problem.AwaitDatabase.Remedy())
	case j.primary.current().Refusing: // pg_rewind cannot log in to it
		p = p.Because(problem.RoomOnPrimary.Remedy())
	}
	switch {
	case len(faults) > 1:
		j.add(p.At(worst.ID))
	case worst.current().State == Silent:
		j.add(p.On(worst.ID).Briefly("nothing looks after PostgreSQL on " + worst.Name))
	default:
		j.add(p.On(worst.ID).Briefly("PostgreSQL on " + worst.Name + " does not follow the primary"))
	}
}

func replicaFault(b Board) string {
	r := b.current()
	switch r.State {
	case Silent:
		if r.Trouble != "" {
			return "the service muster-postgresql cannot work on " + b.Name + " (" + r.Trouble + ")"
		}
		return "the service muster-postgresql does not answer on " + b.Name
	case Installing:
		return "PostgreSQL is still being installed on " + b.Name
	}
	return fmt.Sprintf("PostgreSQL on %s does not stream from the primary (%s)", b.Name,
		cmp.Or(r.Trouble, "the primary does not list it"))
}

func (j *judgement) judgeSpace() {
	low := j.where(func(b Board) bool { return b.current().Space != Enough })
	if len(low) > 0 && !j.primary.current().Refusing {
		j.add(problem.DatabaseSpace.Found("the disk of PostgreSQL is running low on " + plain.List(namesOf(low), named) +
			", and writes will be refused before it is full"))
	}
}
