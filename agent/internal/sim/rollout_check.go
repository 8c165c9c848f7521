package sim

import (
	"fmt"
	"slices"
	"strings"

	"muster/bootstrap"
	"muster/internal/rollout"
)

// checkCost notes that a board starts with a harmful change. Only one board ever may, or one batch if the change harms
// only some standbys.
func (w *World) checkCost(b *board) {
	r := w.rolling
	w.say("%s: runs with the harmful change", b.name())
	if slices.Contains(r.victims, b) {
		return
	}
	batch := ""
	if b.disk.rollout.Trial.Host != "" {
		batch = b.disk.rollout.Batch
	}
	if r.victims = append(r.victims, b); len(r.victims) == 1 {
		r.struck = batch
	} else if !r.partial() || batch == "" || batch != r.struck {
		w.broke(fmt.Sprintf("rollout: the change costs a second board: %s after %s", b.name(), r.victims[0].name()))
	}
}

// underWay reports whether a trial is between the grant of the lock and its release.
func underWay(t rollout.Trial) bool {
	return t.Phase != "" && t.Phase != rollout.Asking && t.Phase != rollout.Releasing
}

// checkTrial holds a trial that is about to be stored against the lock and the other boards' disks. It leaves planted
// faults to checkCost.
func (w *World) checkTrial(r *roller, next rollout.Trial) {
	b := r.b
	if w.rolling.harm == harmless && w.rolling.calm && (next.Phase == rollout.Back || next.Phase == rollout.Stuck) {
		w.broke(fmt.Sprintf("rollout: a harmless change fails on %s: %s", b.name(), next.Why))
	}
	if b == w.rolling.givenUp && !underWay(next) {
		w.rolling.givenUp = nil
	}
	if !underWay(next) || underWay(b.disk.rollout.Trial) {
		return
	}
	if next.Phase == rollout.Granted {
		w.checkHalt(b)
	}
	coveringHolder := b
	if next.Host != "" {
		coveringHolder = w.boardOf(next.Host)
		w.checkGuest(r, coveringHolder)
	}
	if w.plant.lockExpires || w.plant.roll != nil {
		return
	}
	if w.holder() != coveringHolder && !(next.Claimed && r.state.Warns("alarm/space")) {
		w.broke(fmt.Sprintf("rollout: %s begins without the lock", b.name()))
	}
	for _, o := range w.boards {
		t := o.disk.rollout.Trial
		together := next.Host != "" && (o == coveringHolder || t.Host == next.Host)
		givenUp := o == w.rolling.givenUp || o.dead && w.rolling.freed
		if underWay(t) && !together && !givenUp {
			w.broke(fmt.Sprintf("rollout: %s begins while %s changes", b.name(), o.name()))
		}
	}
}

// checkBlame holds a journal that is about to be stored against rule 8: one fault of a board is no evidence against
// harmless settings.
func (w *World) checkBlame(r *roller, next rollout.Journal) {
	if roll := w.rolling; roll.harm != harmless || roll.change.Kind != rollout.Settings || roll.disturbances > 1 {
		return
	}
	for _, f := range next.Failures {
		if f.Board != "" {
			w.broke(fmt.Sprintf("rollout: %s takes harmless settings back: %s", r.b.name(), f))
		}
	}
}

// largeFleet is the number of standbys from which a rollout may take batches.
const largeFleet = 20

// checkGuest holds a board that begins under the lock of a host against the rules for batches.
func (w *World) checkGuest(r *roller, host *board) {
	roll, t := w.rolling, host.disk.rollout.Trial
	// A board that is off may have passed too.
	forward := r.facts.Record.Journal.Desired().ID != "" || roll.change.Kind != rollout.Settings
	guests, passed := 1, 0
	for _, o := range w.boards {
		record := o.disk.rollout
		has := (record.Applied.Edition.ID != "" || o.disk.changedIn > 0) == forward
		switch voter := o.agent != nil && bootstrap.Role(o.agent.state) == "voter"; {
		case record.Trial.Host == host.hardware && underWay(record.Trial):
			guests++
		case voter && !has && roll.calm:
			w.broke(fmt.Sprintf("rollout: a batch begins before the voter %s has passed", o.name()))
		case !voter && has:
			passed++
		}
	}
	roll.largest = max(roll.largest, guests)
	switch {
	case roll.standbys < largeFleet:
		w.broke("rollout: a small fleet takes a batch")
	case t.Phase != rollout.Hosting || !slices.Contains(strings.Fields(t.Guests), r.b.hardware):
		w.broke(fmt.Sprintf("rollout: %s begins, and its host %s does not wait for it", r.b.name(), host.name()))
	case bootstrap.Role(r.state) != "standby":
		w.broke(fmt.Sprintf("rollout: %s changes in a batch, and is no standby", r.b.name()))
	case guests > roll.standbys/4 || guests > passed && roll.calm:
		w.broke(fmt.Sprintf("rollout: a batch is too large: %d of %d standbys, after %d", guests, roll.standbys, passed))
	}
}

// unrolled says why the rollout has not come to its end, or "". The cluster is whole.
func (w *World) unrolled() string {
	r := w.rolling
	if r == nil {
		return ""
	}
	if len(r.victims) == 0 && w.any(isDead) {
		return w.neitherEndedNorHalted()
	}
	want, dead := rollout.Idle, len(r.victims) > 0 && r.victims[0].dead
	switch {
	case dead && !r.freed:
		want = rollout.Halted
	case !dead && r.harm != harmless:
		want = rollout.Stopped
	}
	for _, b := range w.boards {
		if b.power {
			if why := b.unrolled(want); why != "" {
				return "rollout: " + b.name() + " " + why
			}
		}
	}
	if r.calm && r.harm == harmless && r.standbys >= largeFleet && r.largest < 2 {
		return "rollout: a large fleet took no batch"
	}
	if want != rollout.Halted {
		if b := w.holder(); b != nil {
			return "rollout: " + b.name() + " keeps the lock"
		}
		return ""
	}
	if r.haltedAt == 0 {
		r.haltedAt = w.now
	}
	if w.now-r.haltedAt < watchHalt || r.change.Kind == rollout.Settings {
		return "rollout: the owner has not cancelled"
	}
	return ""
}

// neitherEndedNorHalted is unrolled for a harmless change in a fleet that has lost a board for another reason. That
// board may keep the lock, or leave its seat empty.
func (w *World) neitherEndedNorHalted() string {
	for _, b := range w.boards {
		if !b.power {
			continue
		}
		if r := b.running(); r == nil || r.progress().State != rollout.Halted {
			if why := b.unrolled(rollout.Idle); why != "" {
				return "rollout: neither ended nor halted: " + b.name() + " " + why
			}
		}
	}
	return ""
}

// unrolled says how a board differs from what it should show at the end, or "".
func (b *board) unrolled(want rollout.State) string {
	r := b.running()
	if r == nil {
		return "has no agent"
	}
	// Boards that passed a change before it harmed others do not go back during a halt, nor from a reboot.
	roll := b.w.rolling
	mayKeep := roll.partial() && (roll.change.Kind == rollout.Reboot || want == rollout.Halted ||
		roll.change.Kind == rollout.Package && roll.unproven(r.facts.Record.Journal))
	switch p := r.progress(); {
	case p.State != want:
		return fmt.Sprintf("reports %q (%s; %s), want %q", p.State, p.Text, p.Why, want)
	case r.changed != (roll.harm == harmless) && !mayKeep:
		return fmt.Sprintf("runs with the change: %v", r.changed)
	case want == rollout.Halted && roll.struck != "":
		names := func(o *board) bool { return strings.Contains(p.Text, o.name()) }
		if b == b.w.holder() && r.peers[roll.victims[0].hardware] != nil && !slices.ContainsFunc(roll.victims, names) {
			return "names no board that its batch has lost: " + p.Text
		}
	case want == rollout.Halted:
		// An agent cannot name a board that died before it started.
		if victim := b.w.rolling.victims[0]; r.peers[victim.hardware] != nil &&
			!strings.Contains(p.Text, victim.name()+" ") {
			return "does not name " + victim.name() + ": " + p.Text
		}
	case r.facts.Record.Trial.Phase != "":
		return "is still in phase " + string(r.facts.Record.Trial.Phase)
	}
	return ""
}
