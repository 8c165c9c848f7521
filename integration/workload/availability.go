package workload

import (
	"slices"
	"time"
)

// Span is a stretch of time.
type Span struct{ From, To time.Time }

// Availability counts the whole seconds of a span by whether a put was acknowledged in them.
type Availability struct {
	Seconds int
	Dark    []time.Time // the beginnings of the seconds without an acknowledgement
}

// Share is the part of the seconds in which a put was acknowledged, from 0 to 1.
func (a Availability) Share() float64 { return 1 - float64(len(a.Dark))/float64(max(a.Seconds, 1)) }

// Gaps joins the dark seconds that follow each other.
func (a Availability) Gaps() (gaps []Span) {
	for _, from := range a.Dark {
		if n := len(gaps); n == 0 || !gaps[n-1].To.Equal(from) {
			gaps = append(gaps, Span{From: from})
		}
		gaps[len(gaps)-1].To = from.Add(time.Second)
	}
	return gaps
}

// Availability leaves out the seconds that overlap a span in except.
func (w *Writer) Availability(over Span, except ...Span) Availability {
	w.mu.Lock()
	defer w.mu.Unlock()
	return availability(w.at, over, except)
}

// availability needs acked in order.
func availability(acked []time.Time, over Span, except []Span) (a Availability) {
	for from := over.From; !from.Add(time.Second).After(over.To); from = from.Add(time.Second) {
		to := from.Add(time.Second)
		if slices.ContainsFunc(except, func(s Span) bool { return s.From.Before(to) && s.To.After(from) }) {
			continue
		}
		a.Seconds++
		if i, _ := slices.BinarySearchFunc(acked, from, time.Time.Compare); i == len(acked) || !acked[i].Before(to) {
			a.Dark = append(a.Dark, from)
		}
	}
	return a
}
