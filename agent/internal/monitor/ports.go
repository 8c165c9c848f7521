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
	probeEvery   = 20 * time.Second
	probeRetry   = 5 * time.Second
	probeTimeout = 5 * time.Second // for one connection: a busy board takes seconds for a handshake
)

// ProbeInterval is the pause between two rounds beside so many other boards, while all ports answer. All standbys try the
// same few members: the more there are the less often each of them does, so that the members have no more to do.
func ProbeInterval(others int, member bool) time.Duration {
	if member {
		return probeEvery
	}
	return probeEvery * time.Duration(1+others/10)
}

// Ports tries the ports beside the loop.
type Ports struct {
	mu      sync.Mutex
	ports   map[bootstrap.Port]string // to be tried, with their URLs
	files   etcd.TLSFiles
	every   time.Duration
	tried   map[bootstrap.Port]string // in the last round
	blocked []bootstrap.Port
}

// SetTargets sets what is tried, and how often.
func (r *Ports) SetTargets(ports map[bootstrap.Port]string, files etcd.TLSFiles, every time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ports, r.files, r.every = ports, files, every
}

// due reports whether it is time for the next round, so long after the last one.
func (r *Ports) due(after time.Duration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return after >= r.every || len(r.blocked) > 0 || !maps.Equal(r.ports, r.tried)
}

// Blocked gives the ports that did not answer when they were last tried.
func (r *Ports) Blocked() []bootstrap.Port {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.blocked
}

// Run tries until ctx ends.
func (r *Ports) Run(ctx context.Context) {
	timer := time.NewTimer(probeEvery)
	defer timer.Stop()
	var last time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		}
		pause := probeEvery
		if r.due(time.Since(last)) {
			if !r.probe(ctx) {
				pause = probeRetry
			}
			last = time.Now()
		}
		timer.Reset(pause)
	}
}

// probe tries every port once, and reports whether all answered.
func (r *Ports) probe(ctx context.Context) bool {
	r.mu.Lock()
	ports, files := maps.Clone(r.ports), r.files
	r.mu.Unlock()
	var blocked []bootstrap.Port
	var mu sync.Mutex
	var tries sync.WaitGroup
	for port, at := range ports {
		tries.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, probeTimeout)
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
