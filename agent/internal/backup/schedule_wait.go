package backup

import "time"

// wait is how long a keeper without a recent snapshot had waited for its time slot, as of an instant. It is stored,
// because an agent that began to wait anew at each start might never get there. The zero value stands for no wait.
type wait struct {
	At  instant       `json:"at"`
	For time.Duration `json:"for"`
}

// waitLeft returns what is left of a delay, given the time for which this agent has run. It begins a wait if there is
// none. A wait changes only once in a boot, to spare the card.
func (r *record) waitLeft(delay, running time.Duration, now instant) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	total := running
	if r.wait != (wait{}) {
		total = max(running, r.wait.For+now.since(r.wait.At))
	}
	if total < delay && r.wait.At.Boot != now.Boot {
		r.wait = wait{now, total}
	}
	return delay - total
}

func (r *record) endWait() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.wait = wait{}
}
