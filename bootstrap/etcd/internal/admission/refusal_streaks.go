package admission

import (
	"sync"
	"time"

	"muster/bootstrap"
)

// refusalStreaks counts the refusals at each limit. The zero value is ready to use.
type refusalStreaks struct {
	mu sync.Mutex
	of map[bootstrap.Limits]bootstrap.RefusalStreak
}

// CountRefusal records that a client was refused at a limit. [Gate.Load] reports the limits at which that persists.
func (g *Gate) CountRefusal(limit bootstrap.Limits) {
	r := &g.refused
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.of == nil {
		r.of = map[bootstrap.Limits]bootstrap.RefusalStreak{}
	}
	streak := r.of[limit]
	streak.Add(time.Now())
	r.of[limit] = streak
}

// refuse counts a refusal, and returns its error.
func (g *Gate) refuse(limit bootstrap.Limits, err error) error {
	g.CountRefusal(limit)
	return err
}

func (r *refusalStreaks) persisting(now time.Time) (limits bootstrap.Limits) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for limit, streak := range r.of {
		if streak.Persists(now) {
			limits |= limit
		}
	}
	return limits
}
