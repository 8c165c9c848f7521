package control

import (
	"testing"
	"time"
)

func TestSpan(t *testing.T) {
	for d, want := range map[time.Duration]string{0: "0s", 1600 * time.Millisecond: "2s", 61 * time.Second: "1m1s",
		time.Hour: "1h", 49 * time.Hour: "2d1h", 59*time.Minute + 59900*time.Millisecond: "1h"} {
		if got := Span(d); got != want {
			t.Errorf("%v: %s, want %s", d, got, want)
		}
	}
}

func TestStepWords(t *testing.T) {
	now := time.Unix(1000, 0)
	for want, at := range map[string]*time.Time{"it": nil, "in 6m40s: it": new(now.Add(400 * time.Second)),
		"any moment now: it": new(now.Add(-time.Second))} {
		if got := (Step{What: "it", At: at}).Words(now); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

// After a swap of cards, gossip still shows this board's ID at the other address.
func TestOneLineIsThisBoard(t *testing.T) {
	s := Status{Board: Board{ID: "a", Address: new("10.0.0.2")},
		Boards: []BoardSeen{{ID: "a", Address: new("10.0.0.1")}, {ID: "a", Address: new("10.0.0.2")}}}
	for _, l := range s.Lines(time.Time{}) {
		if l.This != (l.Address == "10.0.0.2") {
			t.Errorf("%+v", l)
		}
	}
}
