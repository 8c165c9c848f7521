package endpoint

import (
	"slices"
	"time"
)

const (
	// drainTimeout is how long a draining connection may take to become idle.
	drainTimeout = 250 * time.Millisecond
	drainTick    = 3 * time.Millisecond
	// firstRequest is how long a new connection counts as busy: after its handshake, a request is about to follow.
	firstRequest = 200 * time.Millisecond
)

// drain closes the selected connections, each at a moment when no request is in flight, so that the client reconnects
// without losing a response. A connection that is still busy after drainTimeout is closed if must is set, and otherwise
// stays open. The caller holds e.mu. done is closed when draining is over.
func (e *Proxy) drain(which func(*relay) bool, must bool) (done <-chan struct{}) {
	var leaving []*relay
	for r := range e.open {
		// A forced drain includes connections that are already draining, because the earlier drain may spare them.
		if r.attached() && (must || !r.draining) && which(r) {
			r.draining = true
			leaving = append(leaving, r)
		}
	}
	over := make(chan struct{})
	if len(leaving) == 0 {
		close(over)
		return over
	}
	go func() {
		defer close(over)
		e.closeWhenIdle(leaving, must)
	}()
	return over
}

func (e *Proxy) closeWhenIdle(leaving []*relay, must bool) {
	carried := make(map[*relay]int64, len(leaving))
	for end := time.Now().Add(drainTimeout); len(leaving) > 0; time.Sleep(drainTick) {
		over := time.Now().After(end)
		e.mu.Lock()
		leaving = slices.DeleteFunc(leaving, func(r *relay) bool {
			if !r.attached() {
				return true
			}
			before, looked := carried[r]
			carried[r] = r.carried.Load()
			quiet := looked && before == carried[r] && !r.asked.Load()
			if quiet && time.Since(r.connectedAt) >= firstRequest || over && must {
				r.close()
			}
			r.draining = !over
			return r.closed || over
		})
		e.mu.Unlock()
	}
}

// Leave moves the clients of this board's own member before that member stops, provided that other members can serve
// them. It returns after drainTimeout at most.
func (e *Proxy) Leave() {
	e.mu.Lock()
	own := e.own
	if own == "" || len(e.others) == 0 {
		e.mu.Unlock()
		return
	}
	e.aimAt("", e.others)
	if e.OwnMemberDrains {
		e.mu.Unlock()
		return
	}
	delete(e.served, own)
	moved := e.drain(func(r *relay) bool { return r.backend == own }, true)
	e.mu.Unlock()
	<-moved
}
