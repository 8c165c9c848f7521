package workload

import (
	"context"
	"sync"
	"time"
)

const (
	// idlePause is the time between two puts of an idle writer. At its full rate a writer costs a third of a core.
	idlePause = 250 * time.Millisecond
	// hurryFor is how long writers keep their full rate after something has happened.
	hurryFor = 2 * time.Second
)

// Throttle lets writers idle while a scenario only waits. The zero value is ready for use, and a nil Throttle never
// idles.
type Throttle struct {
	mu    sync.Mutex
	until time.Time     // of the full rate
	wake  chan struct{} // closed by the next Hurry; nil while no writer rests
}

// Hurry brings the writers to their full rate at once, so that a fault meets puts in flight. Scenarios call it at each
// step, and a writer calls it when a put fails.
func (p *Throttle) Hurry() {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.until = time.Now().Add(hurryFor)
	if p.wake != nil {
		close(p.wake)
		p.wake = nil
	}
}

// rest waits for the time given, unless the writers are in a hurry or get into one.
func (p *Throttle) rest(ctx context.Context, pause time.Duration) {
	if p == nil {
		return
	}
	p.mu.Lock()
	if p.wake == nil {
		p.wake = make(chan struct{})
	}
	wake, idle := p.wake, time.Now().After(p.until)
	p.mu.Unlock()
	if idle {
		select {
		case <-ctx.Done():
		case <-wake:
		case <-time.After(pause):
		}
	}
}
