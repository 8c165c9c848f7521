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
	probed  map[bootstrap.Port]string // in the last round
	blocked []bootstrap.Port
}

// SetTargets sets what is tried, and how often.
func (p *Ports) SetTargets(ports map[bootstrap.Port]string, files etcd.TLSFiles, every time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ports, p.files, p.every = ports, files, every
}

// due reports whether it is time for the next round, so long after the last one.
func (p *Ports) due(after time.Duration) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return after >= p.every || len(p.blocked) > 0 || !maps.Equal(p.ports, p.probed)
}

// Blocked gives the ports that did not answer when they were last tried.
func (p *Ports) Blocked() []bootstrap.Port {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.blocked
}

// Run tries until ctx ends.
func (p *Ports) Run(ctx context.Context) {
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
		if p.due(time.Since(last)) {
			if !p.probe(ctx) {
				pause = probeRetry
			}
			last = time.Now()
		}
		timer.Reset(pause)
	}
}

// probe tries every port once, and reports whether all answered.
func (p *Ports) probe(ctx context.Context) bool {
	p.mu.Lock()
	ports, files := maps.Clone(p.ports), p.files
	p.mu.Unlock()
	var blocked []bootstrap.Port
	var mu sync.Mutex
	var probes sync.WaitGroup
	for port, url := range ports {
		probes.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, probeTimeout)
			defer cancel()
			err := etcd.Knock(ctx, url, files)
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
	probes.Wait()
	slices.SortFunc(blocked, bootstrap.Port.Compare)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.probed, p.blocked = ports, blocked
	return len(blocked) == 0
}
