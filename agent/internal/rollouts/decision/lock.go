package decision

import (
	"time"

	"muster/internal/rollout"
)

// Lock is a board's view of the rollout lock. The lock is one etcd lease with a fixed ID, whose time to live is over a
// century plus the holder's token. So a single grant takes the lock and names the holder, and no key is written.
type Lock struct {
	Holder rollout.Token
	AsOf   time.Time // of the reading; zero: unknown
	// Doubt is when a request to take the lock last ended without an answer. etcd may still grant it.
	Doubt time.Time
}

const (
	maxLockAge = 15 * time.Second // a standby reads every five seconds
	// doubtLasts exceeds etcd's request timeout.
	doubtLasts = 15 * time.Second
)

func (l Lock) known(now time.Time) bool { return !l.AsOf.IsZero() && now.Sub(l.AsOf) <= maxLockAge }

func (l Lock) free(now time.Time) bool { return l.known(now) && l.Holder == 0 }

// heldBy reports whether a board is known to hold the lock.
func (l Lock) heldBy(board string, now time.Time) bool {
	return l.known(now) && l.Holder == rollout.TokenOf(board)
}

// notHeldBy reports whether a board is known not to hold the lock, and not to be granted it late.
func (l Lock) notHeldBy(board string, now time.Time) bool {
	return l.known(now) && l.Holder != rollout.TokenOf(board) && (l.Doubt.IsZero() || l.AsOf.Sub(l.Doubt) >= doubtLasts)
}
