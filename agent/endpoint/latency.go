package endpoint

import "time"

const (
	// latencyMaxAge is how long a latency sample counts.
	latencyMaxAge = time.Minute
	// latencyMargin exceeds the usual difference between two nearby, idle members.
	latencyMargin = 5 * time.Millisecond
)

// latency is a member's time to first byte on its most recent connection: one round trip, plus the time that a busy
// board needs for a handshake. Measuring it is free, and it does not depend on the client's request.
type latency struct {
	took time.Duration
	at   time.Time
}

// worse reports whether a member is much farther away or busier than another. An unknown latency is never worse.
func (g latency) worse(other latency) bool {
	return other.took > 0 && g.took > 2*other.took+latencyMargin
}

func (e *Proxy) recordLatency(backend string, after time.Duration) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.latencies[backend] = latency{after, time.Now()}
}
