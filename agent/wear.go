package agent

import "time"

// wear is how much this board's agent and the processes that it started have written since the agent began. What
// starts write counts too, also on a board whose etcd never runs for an hour.
type wear struct {
	since  time.Time // when the agent began
	before int64     // the kernel's count then: it goes on over a restart that keeps the process
	over   time.Duration
	bytes  int64
}

// count takes the kernel's count for this process and those that have ended, plus what a running etcd tells of itself.
func (w wear) count(now time.Time, written int64) wear {
	w.over, w.bytes = now.Sub(w.since), written-w.before
	return w
}

// alone is count once an hour, while no etcd runs that would tell of each.
func (w wear) countHourly(now time.Time, written int64) wear {
	if now.Sub(w.since) < w.over+time.Hour {
		return w
	}
	return w.count(now, written)
}

// perDay is what is written a day, in bytes; false in the first hour, in which it is not known.
func (w wear) perDay() (int64, bool) {
	if w.over < time.Hour {
		return 0, false
	}
	return int64(float64(w.bytes) / w.over.Hours() * 24), true
}

// shown is perDay for the status: nil while it is not known.
func (w wear) shown() *int64 {
	if n, known := w.perDay(); known {
		return &n
	}
	return nil
}
