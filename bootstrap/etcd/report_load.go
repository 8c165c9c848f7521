package etcd

import (
	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/admission"
	"muster/bootstrap/etcd/internal/memlimit"
)

// loadWatch reports the member's load.
type loadWatch struct {
	gate     *admission.Gate
	shedder  *memlimit.Shedder
	reported bootstrap.Load
}

// poll reports the load if it has changed, and returns whether it has.
func (w *loadWatch) poll(r *reporter) bool {
	now, known := w.gate.Load()
	if !known {
		return false
	}
	if now.Connections = w.shedder.Connections(); !loadChanged(w.reported, now) {
		return false
	}
	w.reported = now
	r.send(message{Event: EventLoad, Load: now})
	return true
}

// loadChanged reports whether a figure has moved by a 32nd, and by more than a few. Each report wakes the agent.
// The first revision is reported too, because the agent takes a database without any for not yet counted.
func loadChanged(a, b bootstrap.Load) bool {
	moved := func(a, b, few int64) bool { return max(a-b, b-a) > max(a/32, few) }
	return a.FanOut != b.FanOut || a.Refusing != b.Refusing || a.Revisions == 0 && b.Revisions > 0 ||
		moved(a.Keys, b.Keys, 100) || moved(a.Revisions, b.Revisions, 1000) ||
		moved(a.DeletedKeys, b.DeletedKeys, max(100, a.Keys/32)) ||
		moved(a.Leases, b.Leases, 100) || moved(a.Connections, b.Connections, 10) || moved(a.Streams, b.Streams, 10) ||
		moved(a.Watches, b.Watches, 10)
}
