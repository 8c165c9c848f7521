package sim

import (
	"container/heap"
	"time"
)

type event struct {
	at   time.Duration
	seq  int
	work func()
}

type events []event

func (e events) Len() int { return len(e) }
func (e events) Less(i, j int) bool {
	return e[i].at < e[j].at || e[i].at == e[j].at && e[i].seq < e[j].seq
}
func (e events) Swap(i, j int) { e[i], e[j] = e[j], e[i] }
func (e *events) Push(x any)   { *e = append(*e, x.(event)) }
func (e *events) Pop() any {
	old := *e
	last := old[len(old)-1]
	old[len(old)-1].work = nil
	*e = old[:len(old)-1]
	return last
}

func (w *World) time() time.Time { return epoch.Add(w.now) }

func (w *World) after(d time.Duration, work func()) {
	w.seq++
	heap.Push(&w.events, event{w.now + d, w.seq, work})
}

// some is a random time up to most.
func (w *World) some(most time.Duration) time.Duration {
	return time.Duration(w.random.Int64N(int64(most) + 1))
}

// next plays one event.
func (w *World) next() {
	e := heap.Pop(&w.events).(event)
	w.now = e.at
	e.work()
	w.inspect()
}

// skip lets time pass in which nothing happens. To the boards it is as if all of them had slept.
func (w *World) skip(long time.Duration) {
	w.now += long
	for i := range w.events {
		w.events[i].at += long
	}
	for _, b := range w.boards {
		if b.agent != nil {
			b.agent.loopAt += long
		}
	}
}
