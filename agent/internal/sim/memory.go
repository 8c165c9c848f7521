package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"muster/bootstrap"
)

// A small board warns from tightKeys on, and refuses more from smallKeys on.
const (
	smallMiB, largeMiB   = 256, 4096
	tightKeys, smallKeys = 80_000, 350_000
)

// pile is the number of keys in the cluster. It lies beside the fake's log.
type pile struct {
	keys, peak int64
	changed    time.Duration
}

// outgrowing makes some boards small, and lets the data grow and shrink around their limit.
func outgrowing(r *rand.Rand, s Scenario) []Fault {
	faults, at := []Fault{{Kind: SmallBoards, N: r.IntN(1 << (s.Boards + s.Spare))}}, time.Duration(0)
	for range 1 + r.IntN(4) {
		at += time.Duration(r.IntN(90000)) * time.Millisecond
		faults = append(faults, Fault{At: at, Kind: Pile, N: []int{1, 100, 480, 480}[r.IntN(4)]})
	}
	return faults
}

func (w *World) sizeBoards(f Fault) {
	for _, b := range w.boards {
		if b.mib = largeMiB; f.N>>b.n&1 == 1 {
			b.mib = smallMiB
		}
	}
}

func (w *World) pileUp(f Fault) {
	keys := 1000 * int64(f.N)
	w.pile = pile{keys, max(w.pile.peak, keys), w.now}
}

// observeLoad reports the keys some seconds after the start, as the census does.
func (a *agent) observeLoad(o *bootstrap.Observation) {
	if keys := a.w.pile.keys; a.server != nil && a.wasReady {
		if o.Etcd.InUse = 64 * keys; a.w.now-a.readyAt >= 8*time.Second {
			o.Etcd.Load = bootstrap.Load{Keys: keys, Revisions: keys}
		}
	}
}

func (w *World) tooSmall(b *board) bool {
	return b != nil && b.mib == smallMiB && w.pile.keys >= smallKeys
}

// refusesWith reports whether a seat for a board would make the cluster refuse keys that its voters take.
func (w *World) refusesWith(cluster string, l list, b *board) bool {
	return w.tooSmall(b) &&
		!slices.ContainsFunc(l.members, func(m member) bool { return !m.learner && w.tooSmall(w.hostOf(cluster, m.id)) })
}

// checkMemory holds a new learner or voter against rule 8. The leader may have decided before the data grew.
func (w *World) checkMemory(cluster string, before list, m member) {
	i := slices.IndexFunc(w.boards, func(b *board) bool { return b.agent != nil && b.peerURL() == m.url })
	if i >= 0 && w.refusesWith(cluster, before, w.boards[i]) && w.now-w.pile.changed > 10*time.Second {
		w.broke(fmt.Sprintf("rule 8: with %s as a member the cluster refuses new keys", w.boards[i].name()))
	}
}

// exhaustMemory lets the kernel kill a board's etcd, and holds its agent against rule 7: it still says so when etcd is
// back.
func (w *World) exhaustMemory(b *board) {
	a := b.agent
	w.fabric.die(a.server, faultMemory, "memory ran out")
	w.fabric.settle()
	w.after(30*time.Second, func() {
		if b.agent == a && a.outOfMemory > 0 && a.healthy() && !a.state.Warns("memory") {
			w.broke(fmt.Sprintf("rule 7: %s does not say that memory ran out", b.name()))
		}
	})
}
