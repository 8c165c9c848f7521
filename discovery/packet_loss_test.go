package discovery

import (
	"testing"

	"github.com/rs/zerolog"
)

// A board that is off, or whose own link is lossy, must not keep all others counting.
func TestOnlyProbesLostToTwoBoardsStartACount(t *testing.T) {
	w, b := linkWatch{due: make(chan struct{}, 1)}, newLogBridge(zerolog.Nop(), nil)
	b.missed = w.miss
	for i, node := range []string{"a", "a", "a", "b"} {
		b.logger().Printf("[DEBUG] memberlist: Failed UDP ping: %s (timeout reached)", node)
		if due := len(w.due) > 0; due != (node == "b") {
			t.Errorf("after %d lost probes: due is %v", i+1, due)
		}
	}
}
