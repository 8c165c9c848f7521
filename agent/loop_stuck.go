package agent

import (
	"sync"
	"time"

	"muster/agent/internal/api"
	"muster/bootstrap"
	"muster/discovery"
)

// stuckAfter is how long after a decision the next one is overdue.
const stuckAfter = 2 * maxIdle

// loopWatch speaks for a loop that waits for a disk that hangs. Most writes give up by themselves, but reads and
// renames cannot, and the last view and gossip metadata would go on saying that all is well.
type loopWatch struct {
	server *api.Server
	after  time.Duration
	hangs  func() bool // tries the disk
	alive  func()      // feeds systemd's watchdog

	mu       sync.Mutex
	timer    *time.Timer
	passes   int
	gossip   *discovery.Gossip // nil until metadata has been published
	metadata discovery.Metadata
}

// shows tells the watch which metadata the loop has published.
func (w *loopWatch) shows(gossip *discovery.Gossip, metadata discovery.Metadata) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.gossip, w.metadata = gossip, metadata
}

// passed tells the watch that the loop has come to a decision.
func (w *loopWatch) passed() {
	w.stop()
	w.mu.Lock()
	defer w.mu.Unlock()
	pass := w.passes
	w.timer = time.AfterFunc(w.after, func() { w.overdue(pass) })
}

func (w *loopWatch) stop() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.passes++; w.timer != nil {
		w.timer.Stop()
	}
}

// overdue publishes the last state with a disk that hangs, if it does, and keeps the watchdog quiet: no new agent
// could start from that disk. A loop that is stuck for another reason is left to the watchdog.
func (w *loopWatch) overdue(pass int) {
	hangs := w.hangs()
	w.mu.Lock()
	defer w.mu.Unlock()
	if pass != w.passes {
		return
	}
	w.timer.Reset(w.after)
	last := w.server.Current()
	if !hangs || last == nil {
		return
	}
	w.alive()
	v := *last
	v.State.Now, v.State.Disk.Hangs = time.Now(), true
	v.Action = bootstrap.Decide(v.State)
	v.State = v.State.Note(v.Action)
	w.server.Publish(&v)
	if next, err := withRow(w.metadata, v.Action.Row); err == nil && w.gossip != nil {
		w.gossip.SetMetadata(next)
	}
}

// withRow returns metadata that shows another row, and no member that clients could use.
func withRow(b discovery.Metadata, row bootstrap.Row) (discovery.Metadata, error) {
	p, err := bootstrap.DecodeMetadata(b.Text())
	if err != nil {
		return b, err
	}
	p.State, p.Healthy = row, false
	text, err := bootstrap.EncodeMetadata(p, discovery.MaxMetadata)
	if err != nil {
		return b, err
	}
	return discovery.ReadMetadata(text)
}
