package sim

import (
	"fmt"
	"time"

	"muster/bootstrap"
	"muster/bootstrap/founding"
)

// agent is what a kill takes away.
type agent struct {
	stopsCleanly bool

	b          *board
	w          *World
	machine    *founding.Machine
	hearsay    founding.Hearsay
	plan       *founding.Plan // that it knows
	digest     string         // of the plan
	fleets     string         // the cluster of the plan
	state      bootstrap.State
	seat       bootstrap.Seat
	request    bootstrap.AcceptedRequest
	do         bootstrap.Verb // of the last decision
	action     bootstrap.Action
	restart    bootstrap.RestartRequest
	lock       bootstrap.RestartLock
	keeps      time.Duration  // since when it is healthy and keeps the restart lock; 0: it does not
	facts      bootstrap.Disk // as last read
	looked     time.Duration
	peers      map[string]*heard
	planTo     bootstrap.Spread
	shown      bootstrap.Peer
	otherPlan  *founding.Plan
	remade     *founding.Plan // of the data that a request has prepared beside the present data
	failed     string
	patience   time.Duration
	given      []quorumAnswer // lists that quorums gave
	blind      bool           // the disk could not be read when it was looked at
	unsure     bool           // nor what hardware this is
	archivedAt time.Duration  // when it last archived data
	clearAt    time.Duration  // when it last looked through its archive
	mute       time.Duration  // since when it waits for something that it does not name; -1: it does not

	busy    bool     // in the middle of an effect
	waiting []func() // what comes meanwhile
	asking  bool     // a call through the quorum is under way
	loopAt  time.Duration
	planned bool

	bootedAt time.Duration
	askedAt  time.Duration // when it last asked for the next secret

	roller *roller // nil in a scenario without a rollout

	child
	watch
	witness
	maintenance
	prober prober
}

func (a *agent) alive() bool { return a.b.agent == a }

// later does something unless the agent is killed before.
func (a *agent) later(d time.Duration, work func()) {
	a.w.after(d, func() {
		if a.alive() {
			work()
		}
	})
}

// steps carries out an effect, one step after the other. The agent may be
// killed before each of them.
func (a *agent) steps(list ...func()) {
	if len(list) == 0 {
		a.busy = false
		for _, work := range a.waiting {
			a.later(0, work)
		}
		a.waiting = nil
		a.wake(0)
		return
	}
	a.busy = true
	a.later(a.writing(), func() {
		if a.fatal() {
			return
		}
		list[0]()
		if a.alive() {
			a.steps(list[1:]...)
		}
	})
}

// fatal kills the agent if this is the step before which it is to be killed.
func (a *agent) fatal() bool {
	b := a.b
	if b.killIn > 0 {
		if b.killIn--; b.killIn == 0 {
			b.kill(b.backIn)
			return true
		}
	}
	return false
}

// writing is what a synced write takes.
func (a *agent) writing() time.Duration {
	return (time.Millisecond + a.w.some(10*time.Millisecond)) * a.b.slow
}

// wake makes the loop run after d at the latest.
func (a *agent) wake(d time.Duration) {
	at := a.w.now + d
	if a.planned && a.loopAt <= at {
		return
	}
	a.planned, a.loopAt = true, at
	a.later(d, func() {
		if a.planned && a.loopAt == a.w.now {
			a.loop()
		}
	})
}

// loop is one pass: observe, fold, decide, act.
func (a *agent) loop() {
	if a.busy {
		a.planned = false
		return
	}
	a.planned = false
	for _, m := range a.hearsay.Due(a.b.disk.founding, a.showsPlan) {
		a.receive(m)
	}
	if a.busy {
		return // with what follows from a plan; it wakes the loop
	}
	spoke := a.gossipID()
	a.state = bootstrap.Fold(a.state, a.observe())
	if a.w.plant.keepsRound && a.state.Space.Quota > 0 {
		a.state.Maintenance = a.spaceWork
	}
	a.recognised()
	a.renamed(spoke)
	act := a.w.plant.decide(a.state)
	a.w.checkDecision(a, act)
	if act.Row != a.action.Row || act.Do == bootstrap.Start {
		a.w.chronicleNow() // an outage may be over within a second
	}
	a.state = a.state.Note(act)
	a.do, a.action = act.Do, act
	a.w.result.Steps++
	a.w.result.Rows[act.Row]++
	a.note(act)
	a.w.checkKnown(a, act)
	a.w.checkSays(a, act)
	a.checkDecisionWords(act)
	a.w.checkAlarm(a)
	a.checkLockReleased()
	a.checkBusyIsSpared(act)
	if a.roller.pass() {
		a.act(act)
	}
	if !a.alive() {
		return
	}
	a.askForReports()
	a.show()
	sleep := time.Second
	if a.roller.rests(act) {
		sleep = 5 * time.Second
	}
	if act.Again > 0 {
		sleep = min(sleep, max(act.Again, time.Millisecond))
	}
	a.wake(sleep)
}

func (a *agent) note(act bootstrap.Action) {
	if !a.w.verbose {
		return
	}
	if act.Row != a.b.lastRow || act.Do != bootstrap.Wait && act.Do != bootstrap.Hold {
		a.b.lastRow = act.Row
		a.w.say("%s: %s %s: %s", a.b.name(), act.Row, act.Do, act.Why)
	}
}

// meanwhile does something when no effect is under way.
func (a *agent) meanwhile(work func()) {
	if a.busy {
		a.waiting = append(a.waiting, work)
		return
	}
	work()
}

func (a *agent) makeMachine() {
	d := a.b.disk
	terms := founding.Terms{Cluster: "lab", Generation: 1, Boards: a.w.profileBoards(),
		Voters: min(a.b.voters(), a.w.profileBoards())}
	m, err := founding.New(founding.Config{Terms: terms, Record: d.founding,
		Self:  founding.Founder{Board: a.gossipID(), Life: d.Life, Name: a.b.name(), PeerURL: a.b.peerURL()},
		Token: func() string { return fmt.Sprintf("%016x", a.w.random.Uint64()) }})
	if err != nil {
		a.w.broke("founding record of " + a.b.name() + ": " + err.Error())
		return
	}
	a.machine = m
	a.know()
}

// know keeps what is asked of the plan again and again.
func (a *agent) know() {
	a.plan, a.digest, a.fleets = a.machine.Chosen(), "", ""
	if p := a.plan; p != nil {
		a.digest, a.fleets = p.Digest(), bootstrap.FormatID(p.ClusterID())
	}
}
