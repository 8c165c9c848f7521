// Package wake has two helpers for background loops. A [Signal] wakes another goroutine without blocking the sender,
// and [Sleep] ends early when its context is cancelled.
package wake

import (
	"context"
	"time"
)

// Signal holds at most one pending wake-up. The receiver reads the channel.
type Signal chan struct{}

// New returns a signal with no wake-up pending.
func New() Signal { return make(Signal, 1) }

// Send wakes the receiver, unless a wake-up is pending already.
func (s Signal) Send() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// Sleep waits for d, and reports whether that has passed before ctx ended.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}
