package discovery

import (
	"context"
	"sync"
)

// background runs the goroutines that memberlist's callbacks must not wait for. They all end when gossip stops.
type background struct {
	running context.Context // cancelled by end
	end     context.CancelFunc

	mu      sync.Mutex
	halted  bool
	workers sync.WaitGroup
}

func newBackground(ctx context.Context) *background {
	w := &background{}
	w.running, w.end = context.WithCancel(ctx)
	return w
}

// start runs f in a goroutine, unless halt was called.
func (w *background) start(f func(context.Context)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.halted {
		w.workers.Go(func() { f(w.running) })
	}
}

// halt cancels all goroutines and waits for them.
func (w *background) halt() {
	w.end()
	w.mu.Lock()
	w.halted = true
	w.mu.Unlock()
	w.workers.Wait()
}
