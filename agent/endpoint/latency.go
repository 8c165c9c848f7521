package endpoint

import "time"

const (
	// latencyMaxAge is how long a greeting tells of its member.
	latencyMaxAge = time.Minute
	// latencyMargin is more than what two members differ by that are near and idle.
	latencyMargin = 5 * time.Millisecond
)

// greeting is how a member took its last client: how long it was until the first answer, which is the way there and
// back, and the time that a busy board needs for a handshake. It costs nothing to know, and does not depend on what the
// client wants.
type latency struct {
	took time.Duration
	at   time.Time
}

// worse reports whether a member is much farther away or busier than another one. What is not known is not worse.
func (g latency) worse(other latency) bool {
	return other.took > 0 && g.took > 2*other.took+latencyMargin
}

func (e *Proxy) recordLatency(backend string, after time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.latencies[backend] = latency{after, time.Now()}
}
