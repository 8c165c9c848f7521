package agent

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

// reachAmong is the pause between two rounds beside so many other boards, while all ports answer. All standbys try the
// same few members: the more there are the less often each of them does, so that the members have no more to do.
func reachAmong(others int, member bool) time.Duration {
	if member {
		return reachEvery
	}
	return reachEvery * time.Duration(1+others/10)
}

// reach tries the ports beside the loop.
type reach struct {
	mu      sync.Mutex
	ports   map[bootstrap.Port]string // to be tried, with their URLs
	files   etcd.TLSFiles
	every   time.Duration
	blocked []bootstrap.Port
}

// aim sets what is tried, and how often.
func (r *reach) aim(ports map[bootstrap.Port]string, files etcd.TLSFiles, every time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ports, r.files, r.every = ports, files, every
}

// due reports whether it is time for the next round, so long after one in which all ports answered.
func (r *reach) due(after time.Duration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return after >= r.every
}

// read gives the ports that did not answer when they were last tried.
func (r *reach) read() []bootstrap.Port {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.blocked
}

// run tries until ctx ends.
func (r *reach) run(ctx context.Context) {
	timer := time.NewTimer(reachEvery)
	defer timer.Stop()
	var answered time.Time // when all ports last did; zero: not in the last round
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		}
		switch {
		case !r.due(time.Since(answered)):
			timer.Reset(reachEvery) // this board may be a member by then
		case r.round(ctx):
			answered = time.Now()
			timer.Reset(reachEvery)
		default:
			answered = time.Time{}
			timer.Reset(reachSoon)
		}
	}
}

// round tries every port once, and reports whether all answered.
func (r *reach) round(ctx context.Context) bool {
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
	r.blocked = blocked
	return len(blocked) == 0
}
