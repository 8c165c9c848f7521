package sim

import (
	"math/rand/v2"
	"time"

	"muster/bootstrap"
)

// zoned has the owner declare zones, before founding or later, and cuts them for short and for long.
func zoned(r *rand.Rand, s Scenario) []Fault {
	at := time.Duration(r.IntN(2)*r.IntN(90000)) * time.Millisecond
	faults := []Fault{{At: at, Kind: Zones, N: 1 + r.IntN(1<<16)}}
	for range 1 + r.IntN(4) {
		at += time.Duration(r.IntN(150000)) * time.Millisecond
		f := Fault{At: at, Kind: CutZone, Board: r.IntN(s.Boards), For: time.Duration(1+r.IntN(200)) * time.Second}
		if r.IntN(4) == 0 {
			f = Fault{At: at, Kind: Zones, N: r.IntN(2) * r.IntN(1<<16), For: time.Duration(r.IntN(90)) * time.Second}
		}
		faults = append(faults, f)
	}
	return faults
}

// declareZones gives the boards a layout, one after the other.
func (w *World) declareZones(f Fault) {
	w.layout = f.N
	for i, b := range w.boards {
		w.after(f.For*time.Duration(i)/time.Duration(len(w.boards)), func() {
			b.layout = w.layout
			b.moved()
		})
	}
}

func (b *board) zone() int { return b.layout >> (2 * b.n) & 3 }

// withZones adds the zones of a board's profile.
func (b *board) withZones(want bootstrap.Want) bootstrap.Want {
	if b.layout != 0 {
		want.Zones, want.Zone, want.Preferences = "a b c", b.zone(), want.Preferences+itoa(b.layout)
	}
	return want
}

func (w *World) cutZone(f Fault) {
	for _, b := range w.boards {
		if b.zone() == w.boards[f.Board].zone() {
			w.inject(Fault{Kind: PowerCut, Board: b.n, For: f.For})
		}
	}
}

// spreadGain returns by how many the pairs of voters that share a zone would fall if a seat moved.
func (w *World) spreadGain(l list, from, to *board) (n int) {
	for _, m := range l.members {
		if b := w.hostOf(w.main, m.id); b != nil && b != from {
			if b.zone() == from.zone() {
				n++
			}
			if b.zone() == to.zone() {
				n--
			}
		}
	}
	return n
}
