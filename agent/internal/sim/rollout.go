package sim

import (
	"slices"
	"time"

	"muster/agent/internal/rollouts/decision"
	"muster/internal/rollout"
)

// What a change does to each board that runs with it: the N of the fault that starts it.
const (
	harmless = iota
	cutsOff  // no packets pass until the board runs without the change
	crashes  // the agent ends at once; that of a package cannot even count its start
	kills    // the board is off for good
	// These harm only the boards from frailFrom on, which are standbys that come late in the queue.
	crashesSome
	killsSome
	failsLate // a package, as its Trigger says
)

const frailFrom = 9

// defaultTimeout is the default of rollout.timeout.
const defaultTimeout = 5 * time.Minute

// rolling is the rollout of a scenario.
type rolling struct {
	change   rollout.Change // of settings only the kind
	harm     int
	gate     rollout.Gate
	decide   func(decision.Facts) decision.Decision
	calm     bool     // no fault could be blamed on the change
	cuts     []Fault  // of kind CutAtWrite; N counts down
	victims  []*board // that have run with a harmful change
	isolated *board
	haltedAt time.Duration // since when all boards report the halt; 0: they do not
	soundAt  time.Duration // when no board's journal had a failure last
	freed    bool          // the owner has cancelled after that
	givenUp  *board        // it was off when the owner freed its lock, and its trial has not ended since

	checks     Fault // of kind Checks; zero: the profile lists no URL
	trigger    Fault
	see        func(rollout.Watch, time.Time, rollout.Sight) (rollout.Watch, rollout.Reason)
	leaderless time.Duration
	fixedAt    time.Duration // the end of boardFails; 0: it has not begun

	disturbances int // faults that could be blamed on the change

	standbys int    // of the scenario
	struck   string // the batch of the first victim; "": it changed alone
	largest  int    // the most guests that changed together
}

// partial reports whether the change harms only some standbys.
func (r *rolling) partial() bool { return r.harm == crashesSome || r.harm == killsSome }

// harmTo returns what the change does to a board.
func (r *rolling) harmTo(b *board) int {
	switch {
	case r.harm == failsLate:
		return harmless // at its start
	case !r.partial():
		return r.harm
	case b.n < frailFrom:
		return harmless
	case r.harm == crashesSome:
		return crashes
	}
	return kills
}

// newRolling returns nil for a scenario without a rollout.
func newRolling(s Scenario, p plant) *rolling {
	changes := map[Kind]rollout.Change{
		RollSettings: {Kind: rollout.Settings},
		RollPackage:  {ID: "package", Kind: rollout.Package, From: "1", To: "2"},
		RollReboot:   {ID: rollout.LocalReboot, Kind: rollout.Reboot},
	}
	i := slices.IndexFunc(s.Faults, func(f Fault) bool { return changes[f.Kind].Kind != "" })
	if i < 0 {
		return nil
	}
	start := s.Faults[i]
	r := &rolling{change: changes[start.Kind], harm: start.N, decide: decision.Decide,
		gate: rollout.Gate{HealthyFor: 10 * time.Second, Timeout: start.For}}
	for _, f := range s.Faults {
		if f != start && f.Kind != Depose && f.Kind != Plug && f.Kind != Trigger && f.Kind != Checks {
			r.disturbances++
		}
	}
	r.calm = r.disturbances == 0
	if start.For == defaultTimeout {
		r.gate.HealthyFor = 0
	}
	if i := slices.IndexFunc(s.Faults, func(f Fault) bool { return f.Kind == Checks }); i >= 0 {
		r.checks = s.Faults[i]
	}
	r.standbys = s.Boards + s.Spare - s.Voters
	if r.standbys >= largeFleet && start.Kind == RollReboot {
		r.change.ID = rollout.SignedPrefix + "1" // other reboots take no batches
	}
	if i := slices.IndexFunc(s.Faults, func(f Fault) bool { return f.Kind == Trigger }); i >= 0 {
		r.trigger, r.gate.Probation = s.Faults[i], simProbation
	}
	if r.see = p.see; r.see == nil {
		r.see = rollout.Watch.See
	}
	if p.roll != nil {
		r.decide = p.roll
	}
	return r
}

// injectRollout plays the faults of rollouts.
func (w *World) injectRollout(f Fault) {
	if w.rolling == nil {
		return // Shrink has dropped the fault that starts the rollout
	}
	lead := w.leader()
	switch f.Kind {
	case RollPackage, RollReboot:
		for _, b := range w.boards {
			w.after(w.some(2*time.Second), func() { w.root(b) })
		}
		w.owner(f.Board)
	case Trigger:
		w.checkOutage()
	case RollSettings:
		w.owner(f.Board)
	case CutAtWrite:
		w.rolling.cuts = append(w.rolling.cuts, f)
	case CutHolder:
		if b := w.holder(); b != nil {
			w.off(b, f.For, func() {})
		}
	case CutLeader:
		if lead != nil {
			w.off(w.boards[lead.machine], f.For, func() {})
		}
	case Depose:
		if lead != nil {
			_ = w.fabric.transfer(lead, lead.list.members[f.N%len(lead.list.members)].id) // it may lead already
		}
	}
}

// holder is the board that really holds the rollout lock, or nil.
func (w *World) holder() *board {
	for _, b := range w.boards {
		// w.main is not known before the first write.
		if len(w.begun) > 0 && uint32(rollout.TokenOf(b.hardware)) == w.fabric.pastOf(w.begun[0]).rolloutHolder() {
			return b
		}
	}
	return nil
}

// cutsAtWrite is called before and after each write of a rollout's record, and reports whether the power fails there.
func (w *World) cutsAtWrite(b *board) bool {
	for i := range w.rolling.cuts {
		f := &w.rolling.cuts[i]
		if f.N--; f.N == 0 {
			w.off(b, f.For, func() {})
		}
	}
	return !b.power
}

// expireLock is the planted lock with a time to live.
func (w *World) expireLock(holder uint32) {
	w.after(2*time.Minute, func() {
		if p := w.fabric.pastOf(w.main); p.rolloutHolder() == holder {
			delete(p.leases, rolloutLock)
		}
	})
}

// startRollout counts the start of an agent and lets the change do its harm. It reports whether the agent starts.
func (a *agent) startRollout() bool {
	w, b, d, r := a.w, a.b, a.b.disk, a.w.rolling
	if r == nil {
		return true
	}
	record := d.rollout.Started(b.version(), itoa(b.boots))
	changed := record.InForce().Edition.ID != "" ||
		d.changedIn > 0 && (r.change.Kind == rollout.Package || b.boots > d.changedIn)
	harm := harmless
	if changed && r.harmTo(b) != harmless {
		harm = r.harmTo(b)
		w.checkCost(b)
	}
	w.isolate(b, harm == cutsOff)
	switch {
	case harm == kills:
		b.dead = true
		b.switchOff()
		return false
	case harm == crashes && r.change.Kind == rollout.Package, changed && d.installed.diedAt > 0, w.isFaulty(b):
		return false
	case harm == crashes:
		a.later(w.some(2*time.Second), func() { b.kill(2 * time.Second) })
	}
	d.rollout = record
	a.roller = &roller{agent: a, changed: changed, sent: map[string]time.Duration{},
		facts: decision.Facts{Record: record, Started: w.time(), Version: b.version(), Boot: itoa(b.boots),
			Gate: r.gate, Settings: "same"}}
	if r.checks.Kind != "" {
		a.roller.facts.CheckURLs = []string{checkURL}
	}
	if changed && r.change.Kind == rollout.Settings {
		a.roller.facts.Settings = "new"
	}
	return true
}

// isolate cuts a board off from all others, or ends that.
func (w *World) isolate(b *board, on bool) {
	r, by := w.rolling, 1
	if on == (r.isolated == b) {
		return
	}
	if r.isolated = b; !on {
		r.isolated, by = nil, -1
	}
	for _, o := range w.boards {
		if o != b {
			w.cut[[2]int{b.n, o.n}] += by
			w.cut[[2]int{o.n, b.n}] += by
		}
	}
}

// watchHalt is how long the owner leaves a halted rollout alone: longer than any board waits for another.
const watchHalt = 150 * time.Second

// noticeFailure is how long the owner leaves a package alone that has failed late. An owner who resumes before root's
// proof has come would try that package for ever.
const noticeFailure = 15 * time.Second

// owner looks at one board after another. The owner applies the settings, tries a harmless change again that was blamed
// for a fault, and cancels settings that have killed a board.
func (w *World) owner(run int) {
	w.after(3*time.Second, func() { w.owner(run + 1) })
	r, at := w.rolling, w.boards[run%len(w.boards)].running()
	if at == nil {
		return
	}
	p, j := at.progress(), at.facts.Record.Journal
	requested := w.any(func(b *board) bool {
		j := b.disk.rollout.Journal
		lostWithBoard := b.dead && r.harm == harmless
		return !lostWithBoard && (j.Desired().ID != "" || r.harm != harmless && j.Newest().ID != "")
	})
	holder := w.holder()
	newCard := p.State == rollout.Halted && holder != nil && holder.disk.rollout.Trial.Phase == ""
	blamed := p.State == rollout.Stopped || p.State == rollout.Idle && p.Applied != p.Edition
	if !w.any(func(b *board) bool { return len(b.disk.rollout.Journal.Failures) > 0 }) {
		r.soundAt = w.now
	}
	switch {
	case r.harm == harmless && (blamed || newCard),
		r.harm == failsLate && blamed && r.unproven(j) && w.now-r.soundAt > noticeFailure:
		at.resume(false)
	case r.change.Kind != rollout.Settings:
	case !requested && at.facts.RequestProblem(at.decision).ID == "":
		at.storeJournal(j.WithEdition("new"))
	case r.haltedAt > 0 && w.now-r.haltedAt > watchHalt && p.State == rollout.Halted:
		r.freed = true
		at.resume(true)
	}
}

// unproven reports whether a package has failed only in ways that a fault of the board explains too. A power
// cut can spoil the proof that the old version works.
func (r *rolling) unproven(j rollout.Journal) bool {
	if !r.calm {
		return j.Against(r.change.To) != rollout.Conclusive
	}
	return !slices.ContainsFunc(j.Failures, func(f rollout.Failure) bool {
		return slices.Contains([]rollout.Cause{rollout.CauseCrash, rollout.CauseSilent, rollout.CauseChange}, f.Reason().Cause)
	})
}

// resume is `agent rollout resume` or `cancel`.
func (r *roller) resume(cancel bool) {
	f := r.facts
	if f.ResumeProblem(r.decision, cancel).ID != "" {
		return
	}
	r.w.say("%s: the owner resumes; cancel: %v", r.b.name(), cancel)
	j := f.Resumed()
	if cancel {
		j, _ = f.Cancelled(r.decision)
	}
	if !r.storeJournal(j) || f.Lock.Holder == 0 || f.AtWork(r.decision) != "" {
		return
	}
	r.later(2*time.Second, func() {
		if !r.facts.Agreed() {
			return
		}
		if holder := r.w.holder(); holder != nil && !holder.power {
			r.w.rolling.givenUp = holder
		}
		r.changeLock(decision.ReleaseLock, f.Lock.Holder)
	})
}
