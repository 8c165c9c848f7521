package sim

import (
	"fmt"
	"time"

	"muster/bootstrap"
	"muster/internal/rollout"
)

// The role in which a package fails late: the N of a Trigger.
const (
	inAnyRole = iota
	asStandby
	asVoter
	asLeader
)

// How it fails: the Other of a Trigger.
const (
	agentDies = iota // and never starts again with that version
	agentCrashes
	etcdCrashes
	boardFails // the package is harmless, and no version starts on the Trigger's board for a while
)

const boardFailsFor = 45 * time.Second

// isFaulty reports whether no agent can start on a board.
func (w *World) isFaulty(b *board) bool {
	return w.now < w.rolling.fixedAt && b.n == w.rolling.trigger.Board
}

// installed is what a card holds of the new package.
type installed struct {
	age    time.Duration // for which it has run
	inRole time.Duration // of the trigger, without a break
	diedAt time.Duration // 0: its agent can start
	watch  rollout.Watch
	boot   int // in which root began the watch

	restarts int // by systemd, in that boot
}

// strike is a second in the life of a package that fails late.
func (w *World) strike(b *board) {
	in, t, r := &b.disk.installed, w.rolling.trigger, b.running()
	boardHasLock := t.Other == boardFails && b.n == t.Board && w.rolling.fixedAt == 0
	if w.rolling.harm != failsLate && !boardHasLock || r == nil || !r.changed {
		return
	}
	role := bootstrap.Role(r.state)
	in.age, in.inRole = in.age+time.Second, in.inRole+time.Second
	if ![]bool{true, role == "standby", role == "voter", r.server != nil && r.server == w.leader()}[t.N] {
		in.inRole = 0
	}
	if in.age < t.For || in.inRole < 4*time.Second {
		return
	}
	w.say("%s: the trigger strikes", b.name())
	switch in.inRole = 0; {
	case boardHasLock:
		w.rolling.fixedAt = w.now + boardFailsFor
		b.kill(time.Second)
	case t.Other == agentDies:
		in.diedAt = w.now
		b.kill(time.Second)
	case t.Other == agentCrashes:
		in.restarts++
		b.kill(2 * time.Second)
	case r.server != nil:
		w.fabric.kill(r.server)
		r.run++
		r.facts.EtcdCrashes++
		r.crashed(faultNone, "panic")
	}
}

// watchProbation is a second of root's watcher.
func (w *World) watchProbation(b *board) {
	d, in := b.disk, &b.disk.installed
	if in.watch.Left == 0 || d.changedIn == 0 {
		return
	}
	if in.boot != b.boots {
		in.boot, in.restarts, in.watch = b.boots, 0, rollout.Watch{Probation: in.watch.Probation}
	}
	fails := in.diedAt > 0 || w.rolling.harmTo(b) == crashes || w.isFaulty(b)
	var sight rollout.Sight
	if r := b.running(); r != nil {
		sight.Reply = r.answer(in.watch.Request())
	} else if fails {
		in.restarts++
	} else {
		sight.Excused = in.restarts == 0 // the fault Kill stands for a service that was stopped
	}
	sight.Restarts = in.restarts
	if why := sight.Reply.Vitals.WhyRollBack; why != "" && w.rolling.trigger.Other == boardFails {
		w.broke(fmt.Sprintf("rollout: the fault of one board takes %s back: %s", b.name(), why))
	}
	var reason rollout.Reason
	if in.watch, reason = w.rolling.see(in.watch, w.time(), sight); reason.Why == "" {
		return
	}
	why := reason.Why
	w.say("%s: root takes the package back: %s", b.name(), why)
	if w.rolling.harm == harmless && sight.Reply.Vitals.WhyRollBack == "" && sight.Reply.Phase != rollout.Back &&
		!w.isFaulty(b) {
		w.broke(fmt.Sprintf("rollout: a harmless package fails its probation on %s: %s", b.name(), why))
	}
	if d.job == nil {
		d.job = &job{Request: in.watch.Request(), boot: b.boots, noted: true, dpkg: dpkgTakes}
	}
	if d.job.fail(b, reason); b.agent == nil {
		d.rollout.Journal = d.rollout.Journal.WithBadPackage(w.rolling.change, b.name(), d.job.Attempt, reason)
	}
}

// checkOutage bounds the time for which a package alone leaves the cluster without a leader.
func (w *World) checkOutage() {
	w.after(time.Second, w.checkOutage)
	r, most := w.rolling, 2*time.Minute
	if r.trigger.For == 0 && r.trigger.N != inAnyRole && w.voters > 1 {
		most = 10 * time.Second // elections
	}
	if r.leaderless += time.Second; w.leader() != nil {
		r.leaderless = 0
	}
	if r.calm && r.leaderless > most {
		w.broke(fmt.Sprintf("rollout: the package stops the cluster for over %v", most))
	}
}

// checkHalt holds a board that begins an upgrade against those that the package has killed.
func (w *World) checkHalt(b *board) {
	const noticed = 12 * time.Second // by gossip
	for _, o := range w.boards {
		if at := o.disk.installed.diedAt; w.rolling.calm && at > 0 && w.now-at > noticed && b.agent.bootedAt < at-noticed {
			w.broke(fmt.Sprintf("rollout: %s begins although the package has killed %s", b.name(), o.name()))
		}
	}
}
