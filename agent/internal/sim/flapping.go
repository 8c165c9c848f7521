package sim

import (
	"math/rand/v2"
	"slices"
	"time"
)

// flaps takes a board away for 20 s of every 30, so many times.
func flaps(kind Kind, board int, from time.Duration, times int) (faults []Fault) {
	for i := range time.Duration(times) {
		faults = append(faults, Fault{At: from + i*30*time.Second, Kind: kind, Board: board, For: 20 * time.Second})
	}
	return faults
}

// flapping gives one or two boards a weak supply or a loose cable.
func flapping(r *rand.Rand, s Scenario) (faults []Fault) {
	for range 1 + r.IntN(2) {
		faults = append(faults, flaps([]Kind{PowerCut, Part}[r.IntN(2)], r.IntN(s.Boards),
			time.Duration(20000+r.IntN(100000))*time.Millisecond, 3+r.IntN(5))...)
	}
	return faults
}

// heldToFlap reports whether the leader takes a board for flapping. It can be right only if that board has lost its
// agent, or some board its network, three times.
func (w *World) heldToFlap(lead *server, b *board) bool {
	a, causes := w.boards[lead.machine].agent, b.crashes
	for _, f := range w.scenario.Faults {
		if f.At < w.now && slices.Contains([]Kind{Part, PartOneWay, Split, Unplug}, f.Kind) {
			causes++
		}
	}
	return a != nil && causes >= 3 && slices.Contains(a.state.Flapping, b.disk.id)
}
