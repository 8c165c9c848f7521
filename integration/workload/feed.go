package workload

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

// WritePause lies between two writes of an application, and is how fine its gaps are measured.
const WritePause = 100 * time.Millisecond

// Feed is an object that one client writes and watches.
type Feed struct {
	Name, Store string
	// Quiet leaves the object alone until WakeQuiet, so that compactions overtake its last event.
	Quiet bool
	// Write changes the object.
	Write func(context.Context) (revision int64, err error)
	// Watch reports each change after a revision until the watch ends, and returns why it did.
	Watch func(ctx context.Context, after int64, seen func(revision int64)) error
}

// follower compares the acknowledged writes of a feed with the events of its watch.
type follower struct {
	Feed
	ledger *Ledger

	mu           sync.Mutex
	from, newest int64 // where the present watch began, and how far it has come; 0: there is none
	acked        []int64
	seen         map[int64]bool
}

// Follow writes and watches a feed until stop or the end of the test. A watch that ends is counted and opened again.
func (l *Ledger) Follow(feed Feed) (stop func()) {
	f := &follower{Feed: feed, ledger: l, seen: map[int64]bool{}}
	stopWatch := l.background(f.watch)
	stopCheck := l.Repeat(Caller{Name: f.Name + ", watcher", Pause: WritePause, Call: f.check})
	stopWrites := f.startWrites()
	return func() { stopWrites(); stopCheck(); stopWatch() }
}

func (f *follower) startWrites() (stop func()) {
	l := f.ledger
	if !f.Quiet {
		return l.Repeat(Caller{Name: f.Name, Store: f.Store, Pause: WritePause, Call: f.write})
	}
	l.quiet[f.Name] = f.write
	return func() { delete(l.quiet, f.Name) }
}

// WakeQuiet writes each quiet feed once. Settle then waits for those events.
func (l *Ledger) WakeQuiet() {
	l.t.Helper()
	for name, write := range l.quiet {
		if err := bounded(l.t.Context(), write); err != nil {
			l.t.Errorf("%s: %v", name, err)
		}
	}
}

func (f *follower) write(ctx context.Context) error {
	revision, err := f.Write(ctx)
	if err == nil {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.acked = append(f.acked, revision)
	}
	return err
}

func (f *follower) watch(ctx context.Context) {
	for ; ctx.Err() == nil; time.Sleep(WritePause) {
		var from int64
		if bounded(ctx, func(ctx context.Context) (err error) { from, err = f.Write(ctx); return err }) != nil {
			continue
		}
		f.beginAt(from)
		err := f.Watch(ctx, from, func(revision int64) {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.seen[revision], f.newest = true, revision
		})
		if ctx.Err() == nil {
			f.ledger.Count(WatchEnded, f.Name, err)
		}
		f.beginAt(0)
	}
}

func (f *follower) beginAt(revision int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.from, f.newest = revision, revision
}

// check waits until the watch has passed the writes so far, and counts those that it left out.
func (f *follower) check(ctx context.Context) error {
	f.mu.Lock()
	n := len(f.acked)
	f.mu.Unlock()
	for !f.passed(n) {
		select {
		case <-ctx.Done():
			return errors.New("its watch lags behind the writes")
		case <-time.After(WritePause):
		}
	}
	return nil
}

// passed reports whether the watch has passed the oldest n writes, and then settles them.
func (f *follower) passed(n int) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.from == 0 || n > 0 && f.acked[n-1] > f.newest {
		return false
	}
	for _, revision := range f.acked[:n] {
		if revision > f.from && !f.seen[revision] {
			f.ledger.Count(EventMissed, f.Name, fmt.Errorf("revision %d", revision))
		}
		delete(f.seen, revision)
	}
	f.acked = f.acked[n:]
	return true
}
