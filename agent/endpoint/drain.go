package endpoint

import (
	"slices"
	"time"
)

const (
	// drainTimeout is how long a connection that is to end may go on until nothing is asked over it.
	drainTimeout = 250 * time.Millisecond
	drainTick    = 3 * time.Millisecond
)

// part ends connections, each in a moment in which nothing is asked over it: the client then connects again and has
// lost no answer. Those that have no such moment within drainTimeout end then if there must be an end, else they stay. It
// is called with the lock, and done is closed when it is over.
func (e *Proxy) drain(which func(*relay) bool, must bool) (done <-chan struct{}) {
	var leaving []*relay
	for r := range e.open {
		// One that is parting already may be allowed to stay.
		if r.member != nil && (must || !r.draining) && which(r) {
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
			before, looked := carried[r]
			carried[r] = r.carried.Load()
			quiet := looked && before == carried[r] && !r.asked.Load()
			if quiet || over && must {
				r.close()
			}
			r.draining = !over
			return r.closed || over
		})
		e.mu.Unlock()
	}
}

// Leave moves the clients of this board's own member to the others, if there are any, before it ends. It returns when
// that is done, after drainTimeout at most.
func (e *Proxy) Leave() {
	e.mu.Lock()
	own := e.own
	if own == "" || len(e.others) == 0 {
		e.mu.Unlock()
		return
	}
	delete(e.served, own)
	e.aimAt("", e.others)
	moved := e.drain(func(r *relay) bool { return r.backend == own }, true)
	e.mu.Unlock()
	<-moved
}
