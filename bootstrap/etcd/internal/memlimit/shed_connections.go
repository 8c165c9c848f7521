package memlimit

import (
	"cmp"
	"context"
	"net"
	"runtime"
	"runtime/metrics"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/admission"
	"muster/bootstrap/etcd/internal/tcpsock"
	"muster/internal/linux"
)

const (
	// heavyTraffic is the least that a connection has sent or left unread before it is closed for lack of memory.
	heavyTraffic = 128 << 10
	// recountEvery is how often many connections are counted.
	recountEvery = 5 * time.Second
	// leastOvershoot is more than ordinary requests allocate between two collections. With little memory, a tenth is
	// not.
	leastOvershoot = 32 << 20
)

// Shedder closes connections to the client port. It is the only bound for the memory that no interceptor sees: the
// connections themselves, requests that are still arriving, and the JSON that a client does not read.
type Shedder struct {
	memory  int64
	sockets func(visit func(fd int)) error
	gate    *admission.Gate
	lg      *zap.Logger

	mu       sync.Mutex
	received map[uint64]uint64 // by socket, at the last poll
	at       time.Time
}

// NewShedder returns the shedder for a board with that many bytes of memory. sockets lists the clients' connections.
func NewShedder(memory int64, sockets func(visit func(fd int)) error, gate *admission.Gate, lg *zap.Logger) *Shedder {
	return &Shedder{memory: memory, sockets: sockets, gate: gate, lg: lg}
}

// connection is a client's connection at one look.
type connection struct {
	fd     int
	socket uint64 // the inode, which is higher for a newer one
	host   string
	// traffic is what the client has sent since the last poll, and what it has not read yet.
	traffic uint64
}

// Connections returns the number of connections, or 0 while they are far from their limit.
func (s *Shedder) Connections() int64 {
	s.mu.Lock()
	n, stale := len(s.received), time.Since(s.at) >= recountEvery
	s.mu.Unlock()
	if stale && (n > 0 || s.maybeTooMany()) {
		s.Shed()
	}
	return int64(n)
}

// maybeTooMany spares an idle member the search through its files: each connection has at least one goroutine.
func (s *Shedder) maybeTooMany() bool {
	return int64(runtime.NumGoroutine()) > bootstrap.LoadLimit(s.memory).Connections/2
}

// Watch sheds between garbage collections, until ctx ends. On a busy board a collection takes seconds, and Go lets the
// heap grow past its soft limit meanwhile.
func (s *Shedder) Watch(ctx context.Context) {
	for {
		pause := memoryEvery
		if footprint() < s.memory/2 {
			pause = time.Second // an idle board pays for being woken
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		if s.nearlyFull() {
			s.Shed()
		}
	}
}

// nearlyFull reports whether the process is well beyond its soft limit of 70 % of the memory.
func (s *Shedder) nearlyFull() bool {
	return s.memory > 0 && footprint() > s.memory*7/10+max(s.memory/10, leastOvershoot)
}

// footprint returns the memory that Go uses. Unlike the live heap, this counts what has arrived since the last
// collection, and the gaps between objects, which can take a fifth of the memory.
func footprint() int64 {
	m := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"},
		{Name: "/memory/classes/heap/free:bytes"}}
	metrics.Read(m)
	return int64(m[0].Value.Uint64() - m[1].Value.Uint64() - m[2].Value.Uint64())
}

// Shed also runs after each garbage collection, because only those show the live heap.
func (s *Shedder) Shed() {
	s.mu.Lock()
	defer s.mu.Unlock()
	live, full, before := admission.Live(), s.nearlyFull(), s.received
	if s.received, s.at = nil, time.Now(); live < s.memory/4 && !full && !s.maybeTooMany() {
		return
	}
	s.received = map[uint64]uint64{}
	var all []connection
	s.each(func(c connection, state linux.TCPState) {
		c.traffic, s.received[c.socket] = state.Unsent, state.Received
		// Without an earlier poll, a connection that has merely been open for long would seem heavy.
		if before != nil {
			c.traffic += state.Received - before[c.socket]
		}
		all = append(all, c)
	})
	s.close(surplus(all, int(bootstrap.LoadLimit(s.memory).Connections)), bootstrap.LimitConnections,
		"closed client connections because there are too many for this board's memory. Use a single connection per "+
			"application")
	for _, c := range all {
		// The buffer of a JSON request doubles, so the next collection would come too late.
		if before != nil && int64(c.traffic) >= s.memory/20 {
			live += 2 * int64(c.traffic)
		}
	}
	if live > admission.Critical(s.memory) || full && before != nil {
		s.close(heaviest(all), bootstrap.LimitRequests, "closed client connections because memory is about to run out. "+
			"Those clients must send fewer large requests at once, and read their responses")
	}
}

// each visits the connections, except the one that all clients of the JSON gateway depend on.
func (s *Shedder) each(visit func(connection, linux.TCPState)) {
	_ = s.sockets(func(fd int) { // without a list there is nothing to close
		address := tcpsock.RemoteAddress(fd)
		state, err := linux.TCPStateOf(fd)
		if host, _, bad := net.SplitHostPort(address); err == nil && bad == nil && !s.gate.IsGateway(address) {
			visit(connection{fd: fd, socket: tcpsock.Inode(fd), host: host}, state)
		}
	})
}

// CloseStalled closes the connections from some addresses. Of a whole host, it closes those with unread data.
func (s *Shedder) CloseStalled(addresses map[string]bool) {
	var stalled []connection
	s.each(func(c connection, state linux.TCPState) {
		if addresses[tcpsock.RemoteAddress(c.fd)] || addresses[c.host] && state.Unsent > 0 {
			stalled = append(stalled, c)
		}
	})
	s.close(stalled, bootstrap.LimitRequests, "closed the connections of clients that were not reading their "+
		"responses, to free memory for other clients")
}

func (s *Shedder) close(victims []connection, limit bootstrap.Limits, why string) {
	for _, c := range victims {
		tcpsock.Shutdown(c.fd, c.socket)
	}
	if len(victims) > 0 {
		s.gate.CountRefusal(limit)
		s.lg.Warn(why, zap.Int("connections", len(victims)), zap.String("client", victims[0].host))
	}
}

// surplus returns the connections beyond a limit: the newest of the hosts that have the most.
func surplus(all []connection, limit int) []connection {
	if len(all) <= limit {
		return nil
	}
	slices.SortFunc(all, func(a, b connection) int { return cmp.Compare(a.socket, b.socket) })
	perHost, rank := map[string]int{}, map[uint64]int{}
	for _, c := range all {
		perHost[c.host]++
		rank[c.socket] = perHost[c.host]
	}
	slices.SortStableFunc(all, func(a, b connection) int { return cmp.Compare(rank[a.socket], rank[b.socket]) })
	return all[limit:]
}

// heaviest returns the heavy connections that make up three quarters of the traffic.
func heaviest(all []connection) []connection {
	slices.SortFunc(all, func(a, b connection) int { return cmp.Compare(b.traffic, a.traffic) })
	var total, taken uint64
	for _, c := range all {
		total += c.traffic
	}
	for i, c := range all {
		if c.traffic < heavyTraffic || taken >= total*3/4 {
			return all[:i]
		}
		taken += c.traffic
	}
	return all
}
