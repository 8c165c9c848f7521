package sim

import (
	"fmt"
	"slices"
	"strings"

	"muster/internal/rollout"
)

// checkCost notes that a board starts with a harmful change. Only one board ever may.
func (w *World) checkCost(b *board) {
	r := w.rolling
	w.say("%s: runs with the harmful change", b.name())
	if !slices.Contains(r.victims, b) {
		r.victims = append(r.victims, b)
	}
	if len(r.victims) > 1 {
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
	if !underWay(next) || underWay(b.disk.rollout.Trial) || w.plant.lockExpires || w.plant.roll != nil {
		return
	}
	if w.holder() != b && !(next.Claimed && r.state.Warns("alarm/space")) {
		w.broke(fmt.Sprintf("rollout: %s begins without the lock", b.name()))
	}
	for _, o := range w.boards {
		if underWay(o.disk.rollout.Trial) && !(o.dead && w.rolling.freed) {
			w.broke(fmt.Sprintf("rollout: %s begins while %s changes", b.name(), o.name()))
		}
	}
}

// unrolled says why the rollout has not come to its end, or "". The cluster is whole.
func (w *World) unrolled() string {
	r := w.rolling
	if r == nil {
		return ""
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

// unrolled says how a board differs from what it should show at the end, or "".
func (b *board) unrolled(want rollout.State) string {
	r := b.running()
	if r == nil {
		return "has no agent"
	}
	switch p := r.progress(); {
	case p.State != want:
		return fmt.Sprintf("reports %q (%s; %s), want %q", p.State, p.Text, p.Why, want)
	case r.changed != (b.w.rolling.harm == harmless):
		return fmt.Sprintf("runs with the change: %v", r.changed)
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
