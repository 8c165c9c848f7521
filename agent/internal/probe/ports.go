package probe

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"muster/agent/control"
	"muster/agent/internal/wake"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// Each probe costs both boards a TLS handshake, so probes are rare unless one has failed.
const (
	probeEvery   = 20 * time.Second
	probeRetry   = 5 * time.Second
	probeTimeout = 5 * time.Second // per connection; a busy board takes seconds for a handshake
)

// Ports probes the etcd ports of the other boards' members. A firewall may pass gossip and block etcd, and a cluster
// works while only its leader reaches all members; without probes, such a fault would stay hidden until the leader
// fails. The zero value is ready to use.
type Ports struct {
	mu      sync.Mutex
	ports   map[bootstrap.Port]string // the ports to probe, with their URLs
	files   etcd.TLSFiles
	every   time.Duration
	probed  map[bootstrap.Port]string // the ports of the last round
	blocked []bootstrap.Port
	failed  int  // rounds in a row that found a blocked port
	sparing bool // as in monitor.Target
}

// Interval returns the time between probes while all ports answer. others is the number of other boards. All
// standbys probe the same few members, so their interval grows with the fleet to bound the members' load.
func Interval(others int, member bool) time.Duration {
	if member {
		return probeEvery
	}
	return probeEvery * time.Duration(1+others/10)
}

// SetTargets sets the ports to probe with their URLs, the certificates to use, and the interval.
func (p *Ports) SetTargets(ports map[bootstrap.Port]string, files etcd.TLSFiles, every time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ports, p.files, p.every = ports, files, every
}

// SetSparing keeps a board to its interval although the members change, and to fewer retries; see monitor.Target.
func (p *Ports) SetSparing(sparing bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.sparing = sparing
}

// Blocked returns the ports that failed their last probe.
func (p *Ports) Blocked() []bootstrap.Port {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.blocked
}

// Run probes until ctx ends.
func (p *Ports) Run(ctx context.Context) {
	var last time.Time
	for wake.Sleep(ctx, p.pause()) {
		if p.due(time.Since(last)) {
			p.round(ctx)
			last = time.Now()
		}
	}
}

// pause returns the time until the next look whether a round is due. A member looks often, because the margin counts a
// new voter before the path to it is known. The standbys of a larger fleet spread their probes.
func (p *Ports) pause() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.failed > 0 || p.every <= probeEvery && !p.sparing {
		return probeRetry
	}
	return probeEvery
}

// due reports whether another round is needed, given the time since the last one.
func (p *Ports) due(after time.Duration) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.sparing && len(p.probed) == 0:
		return rand.N(p.every) < probeEvery // boards that start together spread over the interval
	case p.sparing:
		return after >= p.every || p.failed == 1 || p.failed > 1 && after >= time.Minute
	}
	return after >= p.every || len(p.blocked) > 0 || !maps.Equal(p.ports, p.probed)
}

// round probes all targets.
func (p *Ports) round(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	p.mu.Lock()
	ports := p.ports
	p.probed = ports
	p.mu.Unlock()
	p.probe(ctx, ports)
}

// probe connects to these ports at once, for a background round or a requested connectivity check. Status rests on the
// outcomes of both.
func (p *Ports) probe(ctx context.Context, ports map[bootstrap.Port]string) map[bootstrap.Port]error {
	outcomes := map[bootstrap.Port]error{}
	var probes sync.WaitGroup
	p.mu.Lock()
	files := p.files
	p.mu.Unlock()
	for port, url := range ports {
		probes.Go(func() {
			err := etcd.Knock(ctx, url, files)
			p.mu.Lock()
			defer p.mu.Unlock()
			outcomes[port] = err
		})
	}
	probes.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.blocked = slices.DeleteFunc(slices.Clone(p.blocked), func(port bootstrap.Port) bool {
		port.Loss = bootstrap.LossAll
		return ports[port] != "" || p.ports[port] == ""
	})
	for port, err := range outcomes {
		if outcome(err) == control.Stalled {
			port.Loss = bootstrap.LossLarge
		}
		if err != nil {
			p.blocked = append(p.blocked, port)
		}
	}
	slices.SortFunc(p.blocked, bootstrap.Port.Compare)
	if p.failed++; len(p.blocked) == 0 {
		p.failed = 0
	}
	return outcomes
}
