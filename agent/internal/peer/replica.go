package peer

import (
	"sync"
	"time"

	"muster/agent/internal/wake"
	"muster/bootstrap"
)

// saveRetry spares a disk that has refused a record.
const saveRetry = 15 * time.Second

// Mergeable is a value whose copies become equal by merging, in any order.
type Mergeable[T any] interface {
	Merge(T) T
	Equal(T) bool
}

// Replica is this board's copy of a record. It saves and offers each change. Any goroutine may use it.
type Replica[T Mergeable[T]] struct {
	Changed wake.Signal

	router *Router
	name   Record[T]
	save   func(T) error

	mu      sync.Mutex
	value   T
	trim    func(T) T // nil: nothing is dropped
	changed time.Time
	failed  time.Time // when saving last failed; zero: the value is on disk
	unsent  bool      // Add has changed the value since the last Spread
}

// Open loads the copy, and must be called before any change. An unreadable file is only logged, because other boards
// have copies.
func (p *Replica[T]) Open(r *Router, name Record[T], load func() (T, error), save func(T) error) {
	p.router, p.name, p.save, p.Changed = r, name, save, wake.New()
	if kept, err := load(); err != nil {
		r.Log.Warn().Err(err).Msgf("could not read %s.json, will fetch its contents from the other boards. If this "+
			"repeats, check this board's disk", name)
	} else if !kept.Equal(p.value) {
		p.value, p.changed = p.value.Merge(kept), time.Now()
	}
	r.Offer(name, p.value)
}

// Read returns the present value.
func (p *Replica[T]) Read() T {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.value
}

// ChangedAt returns when the value last changed or was loaded.
func (p *Replica[T]) ChangedAt() time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.changed
}

// Merge merges another board's copy.
func (p *Replica[T]) Merge(heard T) { p.update(false, func(v T) T { return v.Merge(heard) }) }

// Add merges this board's own news, which the next Spread announces.
func (p *Replica[T]) Add(news T) { p.update(true, func(v T) T { return v.Merge(news) }) }

// Set replaces the value. It is for a record that only the loop changes.
func (p *Replica[T]) Set(next T) { p.update(false, func(T) T { return next }) }

// Limit applies trim to the value, and to the result of every later change. What another board still sends then causes
// no write.
func (p *Replica[T]) Limit(trim func(T) T) {
	p.mu.Lock()
	p.trim = trim
	p.mu.Unlock()
	p.update(false, func(v T) T { return v })
}

func (p *Replica[T]) update(own bool, change func(T) T) {
	p.mu.Lock()
	defer p.mu.Unlock()
	next := change(p.value)
	if p.trim != nil && (!own || !next.Equal(p.value)) { // the loop adds nothing new in most passes
		next = p.trim(next)
	}
	if next.Equal(p.value) {
		return
	}
	p.value, p.changed, p.unsent = next, time.Now(), p.unsent || own
	p.Changed.Send()
	p.router.Offer(p.name, next)
	_ = p.write() // logged, and retried by Spread
}

// Spread announces what Add has added, and retries a failed write. The loop calls it in each pass.
func (p *Replica[T]) Spread(to []bootstrap.Peer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.unsent {
		p.router.Announce(p.name, p.value, to)
	}
	if p.unsent = false; !p.failed.IsZero() && time.Since(p.failed) >= saveRetry {
		_ = p.write()
	}
}

// Save writes the value now.
func (p *Replica[T]) Save() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.write()
}

func (p *Replica[T]) write() error {
	err := p.save(p.value)
	if err != nil && p.failed.IsZero() {
		p.router.Log.Warn().Err(err).Msgf("could not write %s.json, will retry. Check whether this board's disk is "+
			"full or read-only", p.name)
	}
	if p.failed = (time.Time{}); err != nil {
		p.failed = time.Now()
	}
	return err
}
