package sim

import (
	"testing"
	"time"

	"muster/bootstrap"
)

// TestLapsedRequestIsNotALeave: a board that has begun nothing within half a minute counts as one that stays.
func TestLapsedRequestIsNotALeave(t *testing.T) {
	w := newWorld(faulty(1, 1), plant{})
	b := w.boards[0]
	a := &agent{b: b, w: w}
	b.left = true
	a.accept(bootstrap.RequestLeave)
	if w.now += 30 * time.Second; a.pendingRequest() != bootstrap.RequestLeave || !b.left {
		t.Error("the request has lapsed too soon")
	}
	if w.now += time.Second; a.pendingRequest() != "" || b.left {
		t.Error("the request was not begun, and the board counts as one that left")
	}
}
