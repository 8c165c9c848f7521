package agent

import "time"

// wear counts the bytes that the agent and its children have written since the agent started. It includes the writes of
// etcd's starts, even if etcd never runs for a full hour.
type wear struct {
	since  time.Time // the agent's start
	before int64     // the kernel's counter at that time; it survives a restart within the same process
	over   time.Duration
	bytes  int64
}

// count updates the total. written is the kernel's counter for this process and its exited children, plus the running
// etcd's own.
func (w wear) count(now time.Time, written int64) wear {
	w.over, w.bytes = now.Sub(w.since), written-w.before
	return w
}

// countHourly calls count at most once an hour. It stands in for etcd's hourly reports while etcd is stopped.
func (w wear) countHourly(now time.Time, written int64) wear {
	if now.Sub(w.since) < w.over+time.Hour {
		return w
	}
	return w.count(now, written)
}

// perDay returns the bytes written per day, or false during the first hour.
func (w wear) perDay() (int64, bool) {
	if w.over < time.Hour {
		return 0, false
	}
	return int64(float64(w.bytes) / w.over.Hours() * 24), true
}

// shown returns perDay for the status, or nil while it is unknown.
func (w wear) shown() *int64 {
	if n, known := w.perDay(); known {
		return &n
	}
	return nil
}
