package endpoint

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"muster/agent/internal/wake"
	"muster/internal/linux"
)

const (
	livenessTick = 200 * time.Millisecond
	// probeCount is how many probes a board must miss. If a fifth of the packets is lost each way, a living board
	// misses all of them once in 27,000 times.
	probeCount = 10
)

// watchBoards closes the connections to dead boards until ctx ends. It sleeps while no client uses another board.
func (e *Proxy) watchBoards(ctx context.Context) {
	var checks sync.WaitGroup
	defer checks.Wait()
	probed := map[string]time.Time{} // when the last check of a member began
	checking := map[string]bool{}
	checked := make(chan string)
	var tick <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case backend := <-checked:
			delete(checking, backend)
		case <-e.connected:
			if tick == nil {
				tick = time.After(livenessTick)
			}
		case <-tick:
			tick = nil
			maps.DeleteFunc(probed, func(_ string, at time.Time) bool { return time.Since(at) >= waitingProbeRest })
			contacts := e.sweep()
			if len(contacts) > 0 {
				tick = time.After(livenessTick)
			}
			for backend, c := range contacts {
				if checking[backend] || !c.suspect(time.Since(probed[backend])) {
					continue
				}
				checking[backend], probed[backend] = true, time.Now()
				checks.Go(func() {
					e.check(ctx, backend, c)
					select {
					case checked <- backend:
					case <-ctx.Done():
					}
				})
			}
		}
	}
}

// sweep closes the connections to other boards that have backed off, and sums up the rest by member.
func (e *Proxy) sweep() map[string]contact {
	e.mu.Lock()
	defer e.mu.Unlock()
	contacts := map[string]contact{}
	for r := range e.open {
		if !r.attached() || r.backend == e.own {
			continue
		}
		switch s, err := tcpState(r.member); {
		case err != nil: // closed meanwhile, or not Linux
		case backedOff(s):
			e.abandon(r)
		default:
			contacts[r.backend] = contacts[r.backend].with(s, r.asked.Load())
		}
	}
	return contacts
}

func tcpState(c *net.TCPConn) (s linux.TCPState, err error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return s, err
	}
	closed := raw.Control(func(fd uintptr) { s, err = linux.TCPStateOf(int(fd)) })
	return s, errors.Join(closed, err)
}

// check closes the connections to a member if its board answers neither them nor the probes.
func (e *Proxy) check(ctx context.Context, backend string, c contact) {
	e.mu.Lock()
	window := c.probeWindow(e.election)
	e.mu.Unlock()
	others := slices.DeleteFunc(e.backends(), func(b string) bool { return b == backend })
	if len(others) == 0 || !aloneSilent(ctx, backend, others, window) || e.sweep()[backend].quiet < window {
		return
	}
	e.log.Info().Str("member", backend).Msg("a member's board is not responding, so the local endpoint is moving its " +
		"clients to another member. If that board stays offline, run `agent status`")
	e.mu.Lock()
	defer e.mu.Unlock()
	for r := range e.open {
		if r.attached() && r.backend == backend {
			e.abandon(r)
		}
	}
}

// abandon takes a client away from a member whose board is silent. The caller holds e.mu.
func (e *Proxy) abandon(r *relay) {
	e.silent[r.backend] = time.Now()
	r.detach()
}

// aloneSilent reports whether a member's board misses all probes, although one of the others answers in the first half
// of the window. Without that answer, the fault may be in this board's own link.
func aloneSilent(ctx context.Context, backend string, others []string, window time.Duration) bool {
	var dials sync.WaitGroup
	defer dials.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var linkWorks atomic.Bool
	for n := range probeCount {
		dials.Go(func() {
			if !unanswered(probe(ctx, backend)) { // a local error is no proof of silence either
				cancel()
			}
		})
		if n > 0 && !linkWorks.Load() {
			if n >= probeCount/2 {
				return false
			}
			dials.Go(func() {
				if err := probe(ctx, others[(n-1)%len(others)]); err == nil || errors.Is(err, syscall.ECONNREFUSED) {
					linkWorks.Store(true)
				}
			})
		}
		if !wake.Sleep(ctx, window/probeCount) {
			return false
		}
	}
	return ctx.Err() == nil
}

// anyAccepts reports whether one of the members accepts a connection. It allows for one lost packet.
func anyAccepts(backends []string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), maxProbeWindow)
	defer cancel()
	var dials sync.WaitGroup
	var accepted atomic.Bool
	for _, b := range backends {
		dials.Go(func() {
			if probe(ctx, b) == nil {
				accepted.Store(true)
				cancel()
			}
		})
	}
	dials.Wait()
	return accepted.Load()
}

// probe opens a TCP connection and closes it. The board's kernel answers however busy etcd is.
func probe(ctx context.Context, backend string) error {
	c, err := new(net.Dialer).DialContext(ctx, "tcp", backend)
	if err == nil {
		c.Close()
	}
	return err
}
