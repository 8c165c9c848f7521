package admission

import (
	"context"
	"runtime"
	"runtime/metrics"
	"slices"
	"sync"
	"time"
)

// claim asks for memory for one response.
type claim struct {
	client client
	bytes  int64
	// guessed: the response may be far smaller, so the claim must not take room that others need.
	guessed bool
	// lingers: the response may stay in the heap long after the claim is released, if its client does not read.
	lingers bool
}

// lane is the part of the memory that a claim is granted from.
type lane int

const (
	noLane      lane = iota
	generalLane      // what the heap leaves of half of the memory
	reserveLane      // a sixteenth beyond that, for clients that hold little
)

// occupancy is the state of the pool, in bytes.
type occupancy struct {
	memory, live     int64 // live includes the granted responses that exist already
	general, reserve int64 // granted
	own              int64 // granted to the client that asks
}

// firstClaims is the most memory that is kept for clients that hold none yet.
const firstClaims = 64 << 20

// modestBytes is the most that a client holds with the help of the reserve.
func modestBytes(memory int64) int64 { return memory / 64 }

func (o occupancy) laneFor(c claim) lane {
	ceiling, reserveCeiling := o.memory/2, Critical(o.memory)
	if o.own > 0 || c.guessed {
		ceiling -= min(o.memory/8, firstClaims)
	}
	if c.lingers {
		reserveCeiling = o.memory / 2
	}
	switch {
	case o.live+o.general+c.bytes <= ceiling:
		return generalLane
	case !c.guessed && o.own+c.bytes <= modestBytes(o.memory) && o.reserve+c.bytes <= o.memory/16 &&
		o.live <= reserveCeiling:
		return reserveLane
	}
	return noLane
}

// Critical returns the live heap from which a member on a board with that much memory is in danger.
func Critical(memory int64) int64 { return memory * 3 / 5 }

// Live returns the bytes of the stacks, and of the heap that the last garbage collection kept.
func Live() int64 {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}}
	metrics.Read(live)
	return int64(live[0].Value.Uint64() + live[1].Value.Uint64())
}

// memoryPool grants claims. It goes by the real heap, which also holds the index, the raft log and unread responses.
type memoryPool struct {
	memory     int64
	live       func() int64
	collect    func()
	disconnect func(addresses map[string]bool)

	mu         sync.Mutex
	granted    [reserveLane + 1]int64
	held       map[client]int64
	sent       map[*grant]time.Time // when each began to send its latest message
	waiting    []*grant
	served     int // how many have stopped waiting
	collecting bool
}

// grant is a claim that waits or was granted.
type grant struct {
	claim
	pool  *memoryPool
	lane  lane
	ready chan struct{}
}

func newMemoryPool(memory int64) *memoryPool {
	return &memoryPool{memory: memory, live: Live, collect: runtime.GC, held: map[client]int64{},
		sent: map[*grant]time.Time{}}
}

// try grants a claim at once, or returns nil.
func (r *memoryPool) try(c claim) *grant {
	g, live := &grant{claim: c, pool: r}, r.live()
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.place(g, live) {
		return nil
	}
	return g
}

// await waits for room. It returns nil if ctx ends first, or if the claim can never fit. A claim that fits passes those
// that wait.
func (r *memoryPool) await(ctx context.Context, c claim) *grant {
	if g := r.try(c); g != nil || c.bytes > r.memory/2 {
		return g
	}
	g := &grant{claim: c, pool: r, ready: make(chan struct{})}
	r.mu.Lock()
	r.waiting = append(r.waiting, g)
	if !r.collecting {
		r.collecting = true
		go r.collectWhileStuck(r.served)
	}
	r.mu.Unlock()
	select {
	case <-g.ready:
		return g
	case <-ctx.Done():
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if g.lane != noLane {
		return g
	}
	r.waiting = slices.DeleteFunc(r.waiting, func(other *grant) bool { return other == g })
	return nil
}

func (r *memoryPool) place(g *grant, live int64) bool {
	g.lane = occupancy{r.memory, live, r.granted[generalLane], r.granted[reserveLane], r.held[g.client]}.laneFor(g.claim)
	if g.lane != noLane {
		r.granted[g.lane] += g.bytes
		r.held[g.client] += g.bytes
	}
	return g.lane != noLane
}

// sending notes that the grant now waits for its client to read.
func (g *grant) sending() {
	if g != nil {
		g.pool.mu.Lock()
		defer g.pool.mu.Unlock()
		g.pool.sent[g] = time.Now()
	}
}

// stalled returns the clients that have had 10 s to read a message, and a second more for each MiB of its claim.
func (r *memoryPool) stalled() map[string]bool {
	addresses := map[string]bool{}
	for g, since := range r.sent {
		if time.Since(since) > time.Duration(10+g.bytes>>20)*time.Second {
			addresses[g.client.address] = true
		}
	}
	return addresses
}

// release gives the memory back. A nil grant has none.
func (g *grant) release() {
	if g == nil {
		return
	}
	r := g.pool
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.sent, g)
	r.granted[g.lane] -= g.bytes
	if r.held[g.client] -= g.bytes; r.held[g.client] == 0 {
		delete(r.held, g.client)
	}
	r.serve()
}

// serve grants the waiting claims that fit, the oldest first.
func (r *memoryPool) serve() {
	if len(r.waiting) == 0 {
		return
	}
	live := r.live()
	r.waiting = slices.DeleteFunc(r.waiting, func(g *grant) bool {
		if r.place(g, live) {
			r.served++
			close(g.ready)
		}
		return g.lane != noLane
	})
}

// collectWhileStuck collects garbage while claims wait and none is served: only a collection shows that earlier
// responses are gone. If that does not help, the clients that do not read must go.
func (r *memoryPool) collectWhileStuck(served int) {
	const shortest, longest = 100 * time.Millisecond, 2 * time.Second
	r.mu.Lock()
	defer r.mu.Unlock()
	for pause := shortest; len(r.waiting) > 0; served = r.served {
		r.mu.Unlock()
		time.Sleep(pause)
		r.mu.Lock()
		if r.serve(); r.served == served {
			stalled := r.stalled()
			r.mu.Unlock()
			if len(stalled) > 0 && pause == longest {
				r.disconnect(stalled)
			}
			r.collect()
			r.mu.Lock()
			r.serve()
		}
		if pause = min(2*pause, longest); r.served != served {
			pause = shortest
		}
	}
	r.collecting = false
}
