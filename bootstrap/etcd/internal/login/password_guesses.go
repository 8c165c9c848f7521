package login

import (
	"crypto/subtle"
	"sync"
	"time"
)

// guessPause is longer than etcd takes to hash a password.
const guessPause = time.Second

// guesses compares passwords without hashing them. After a wrong one it matches none for a moment, so that the thief of
// a ticket cannot guess its password any faster than by etcd's own login.
type guesses struct {
	mu    sync.Mutex
	wrong time.Time
}

func (g *guesses) match(password, guess string, now time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if now.Sub(g.wrong) < guessPause {
		return false
	}
	if subtle.ConstantTimeCompare([]byte(password), []byte(guess)) == 0 {
		g.wrong = now
		return false
	}
	return true
}
