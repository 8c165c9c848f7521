package discovery

import (
	"context"
	"sync"
)

// work runs what memberlist's callbacks must not wait for. All of it ends with the gossip.
type background struct {
	running context.Context // what runs ends with it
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

// start runs f beside everything else, but not once halt was called.
func (w *background) start(f func(context.Context)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.halted {
		w.workers.Go(func() { f(w.running) })
	}
}

// halt ends everything and waits for it.
func (w *background) halt() {
	w.end()
	w.mu.Lock()
	w.halted = true
	w.mu.Unlock()
	w.workers.Wait()
}
