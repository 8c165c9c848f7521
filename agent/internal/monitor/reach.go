package monitor

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// Gossip may pass where etcd does not, and a cluster whose leader reaches all others works while those do not reach
// each other: nothing else would tell before that leader fails. So every board tries the ports of the others' members
// itself: seldom, because each attempt costs both boards a TLS handshake, and soon again where one failed.
const (
	reachEvery = 20 * time.Second
	reachSoon  = 5 * time.Second
	reachLimit = 5 * time.Second // for one connection: a busy board takes seconds for a handshake
)

// ReachAmong is the pause between two rounds beside so many other boards, while all ports answer. All standbys try the
// same few members: the more there are the less often each of them does, so that the members have no more to do.
func ReachAmong(others int, member bool) time.Duration {
	if member {
		return reachEvery
	}
	return reachEvery * time.Duration(1+others/10)
}

// Reach tries the ports beside the loop.
type Reach struct {
	mu      sync.Mutex
	ports   map[bootstrap.Port]string // to be tried, with their URLs
	files   etcd.TLSFiles
	every   time.Duration
	tried   map[bootstrap.Port]string // in the last round
	blocked []bootstrap.Port
}

// Aim sets what is tried, and how often.
func (r *Reach) Aim(ports map[bootstrap.Port]string, files etcd.TLSFiles, every time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ports, r.files, r.every = ports, files, every
}

// due reports whether it is time for the next round, so long after the last one.
func (r *Reach) due(after time.Duration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return after >= r.every || len(r.blocked) > 0 || !maps.Equal(r.ports, r.tried)
}

// Read gives the ports that did not answer when they were last tried.
func (r *Reach) Read() []bootstrap.Port {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.blocked
}

// Run tries until ctx ends.
func (r *Reach) Run(ctx context.Context) {
	timer := time.NewTimer(reachEvery)
	defer timer.Stop()
	var last time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		}
		pause := reachEvery
		if r.due(time.Since(last)) {
			if !r.round(ctx) {
				pause = reachSoon
			}
			last = time.Now()
		}
		timer.Reset(pause)
	}
}

// round tries every port once, and reports whether all answered.
func (r *Reach) round(ctx context.Context) bool {
	r.mu.Lock()
	ports, files := maps.Clone(r.ports), r.files
	r.mu.Unlock()
	var blocked []bootstrap.Port
	var mu sync.Mutex
	var tries sync.WaitGroup
	for port, at := range ports {
		tries.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, reachLimit)
			defer cancel()
			err := etcd.Knock(ctx, at, files)
			if errors.Is(err, etcd.ErrStalled) {
				port.Loss = bootstrap.LossLarge
			}
			if err != nil {
				mu.Lock()
				defer mu.Unlock()
				blocked = append(blocked, port)
			}
		})
	}
	tries.Wait()
	slices.SortFunc(blocked, bootstrap.Port.Compare)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.tried, r.blocked = ports, blocked
	return len(blocked) == 0
}
