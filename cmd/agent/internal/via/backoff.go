package via

import (
	"errors"
	"time"
)

const (
	// "ufw limit ssh" refuses the sixth connection in 30 s, and counts each refused one twice. These pauses allow four
	// connections in the first 30 s of an outage, and then one. That leaves room for the user's own ssh, and lets a
	// limit run out although several commands keep trying.
	firstPause, longestPause = 5 * time.Second, 31 * time.Second
	// refusedPause is longer, because many hosts ban an address after a few refused logins.
	refusedPause = 5 * time.Minute
)

// attempt is a run of ssh that has ended.
type attempt struct {
	began, ended time.Time
	failure      error // of the login
}

// next returns when the following login is due, and its pause. The pause of a first login is 0. Pauses count from the
// start of an attempt, so that no time is lost after one that has waited for a silent link.
func (a attempt) next(pause time.Duration) (due time.Time, nextPause time.Duration) {
	switch {
	case errors.Is(a.failure, ErrLogin):
		return a.ended.Add(refusedPause), longestPause
	case a.failure == nil && (pause == 0 || a.ended.Sub(a.began) > connectTime+longestPause):
		return a.ended, firstPause
	}
	pause = max(pause, firstPause)
	return a.began.Add(pause), min(2*pause, longestPause)
}
