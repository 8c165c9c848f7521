package endpoint

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"runtime"
	"sync"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sys/unix"

	"muster/agent/internal/wake"
	"muster/bootstrap"
	"muster/internal/problem"
)

const (
	endpointRetry = 5 * time.Second // between attempts to listen
	// endpointHello is how long a client may stay silent after it connected. Clients of etcd speak first, with and
	// without TLS.
	endpointHello = 5 * time.Second
	// endpointMost limits the connections whatever the descriptors allow: each costs some 8 kB of memory.
	endpointMost = 2048
)

// Proxy forwards clients to the members, so that TLS stays from end to end. etcd's grpcproxy would end TLS here, and
// serves stale reads without bound.
type Proxy struct {
	Address netip.AddrPort
	// Verify, if set before the proxy runs, must approve each new connection to a member before it carries a byte.
	Verify func(ctx context.Context, member string) bool
	// OwnMemberDrains, if set before the proxy runs, says that this board's member sends its clients away before it stops.
	OwnMemberDrains bool

	slot    Slot
	log     zerolog.Logger
	limit   int           // connections at a time
	hold    time.Duration // how long a new connection waits for a member
	user    func(*net.TCPConn) int
	buffers sync.Pool // of *[]byte, for relays that have something to carry

	connected wake.Signal // wakes watchBoards

	mu         sync.Mutex
	own        string               // host:port of this board's own member, "" if it has none that is healthy
	others     []string             // of the other healthy members
	aimed      chan struct{}        // closed when these change
	lastResort []string             // the running voters that are not healthy
	homeSince  time.Time            // when own became what it is, or clients were last moved to it
	served     map[string]time.Time // since when each of them is well no more; zero: it is
	latencies  map[string]latency   // the last one of each member
	silent     map[string]time.Time // when a member's board last left a connection unanswered
	election   time.Duration        // raft's election timeout
	dropping   bool                 // dropMissing is checking the healthy members
	open       map[*relay]struct{}
	users      users
	full       bool // clients were refused, and it is still more than half full
	refusals   bootstrap.RefusalStreak
	bound      bool
	fault      error // why it cannot listen; nil if it does
}

// New makes a proxy that listens at an address once it runs, on the socket in the slot if that is the one.
func New(address netip.AddrPort, slot Slot, log zerolog.Logger) *Proxy {
	e := &Proxy{Address: address, slot: slot, log: log, limit: connectionLimit(descriptors()), user: userOf,
		aimed: make(chan struct{}), served: map[string]time.Time{}, latencies: map[string]latency{},
		silent: map[string]time.Time{}, open: map[*relay]struct{}{}, users: users{},
		connected: wake.New(), hold: newClientHold}
	e.buffers.New = func() any { b := make([]byte, relayBuffer); return &b }
	return e
}

// connectionLimit leaves at least half of the process's descriptors to the rest of the agent: any local user may
// connect to the endpoint, and the control socket must still answer. Each connection costs two.
func connectionLimit(descriptors uint64) int {
	return int(min(descriptors/4, endpointMost))
}

// descriptors is how many files this process may have open. Go raises the soft limit to the hard one at the start.
func descriptors() uint64 {
	var l unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &l); err != nil {
		return 1024 // the kernel's default
	}
	return l.Cur
}

// Moved ends the connections from or to addresses that this board no longer has. The kernel keeps them, and whoever
// reads from one waits until TCP gives up.
func (e *Proxy) Moved() {
	present, err := net.InterfaceAddrs()
	if err != nil {
		e.log.Warn().Err(err).Msg("could not list this board's addresses, so connections that use an old address " +
			"stay open until they time out. No action is needed")
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for r := range e.open {
		switch {
		case gone(r.client.LocalAddr(), present):
			r.close()
		case r.attached() && gone(r.member.LocalAddr(), present):
			r.detach() // DHCP clients give up the address while the network is off
		}
	}
}

// Listening reports whether clients can use the endpoint.
func (e *Proxy) Listening() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.bound
}

// Run listens until ctx ends, and again if the address is taken.
func (e *Proxy) Run(ctx context.Context) {
	for ctx.Err() == nil {
		err := e.Serve(ctx, func() {})
		if err == nil {
			return
		}
		if ctx.Err() == nil {
			e.listens(false, err)
		}
		wake.Sleep(ctx, endpointRetry)
	}
}

// Serve is Run with one attempt to listen. It calls listening once clients can connect.
func (e *Proxy) Serve(ctx context.Context, listening func()) error {
	l, err := e.listen(ctx)
	if err != nil {
		return err
	}
	e.listens(true, nil)
	listening()
	e.serve(ctx, l)
	e.listens(false, nil)
	return nil
}

func (e *Proxy) listens(bound bool, fault error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.bound, e.fault = bound, fault
}

// Warning tells why clients on this board do not reach the cluster here, or "".
func (e *Proxy) Warning() string { return e.Problem().Text() }

// Problem is the warning with its fields.
func (e *Proxy) Problem() problem.Problem {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch {
	case e.fault != nil:
		return problem.LocalEndpoint.Found(fmt.Sprintf("the local etcd endpoint cannot listen on its address: %v", e.fault)).
			Because(problem.AddressInUse.Remedy("etcd.local_endpoint"))
	case e.full:
		return problem.LocalEndpoint.Found(fmt.Sprintf("the local etcd endpoint %s is refusing new clients, because "+
			"it has reached its limit of %d connections", e.Address, e.limit)).
			Because(problem.EndpointFull.Remedy(fmt.Sprint(e.Address)))
	}
	return problem.Problem{}
}

// Refusing returns the warning that the endpoint keeps refusing clients, if it does.
func (e *Proxy) Refusing(now time.Time) problem.Problem {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.refusals.Persists(now) {
		return problem.Problem{}
	}
	return problem.LimitEndpoint.Found(fmt.Sprintf("the local etcd endpoint %s keeps refusing clients, because it has "+
		"reached its limit of %d connections", e.Address, e.limit), e.Address.String())
}

func (e *Proxy) serve(ctx context.Context, l net.Listener) {
	var relays sync.WaitGroup
	stop := context.AfterFunc(ctx, func() {
		l.Close() // first: whoever connects again waits for the next process
		e.mu.Lock()
		defer e.mu.Unlock()
		for r := range e.open {
			if r.member == nil {
				r.close()
			}
		}
		e.drain(func(*relay) bool { return true }, true)
	})
	defer relays.Wait()
	defer stop()
	relays.Go(func() { e.watchBoards(ctx) })
	for {
		runtime.Gosched() // a flood must not keep the only processor: see "Small boards" in agent/DESIGN.md
		client, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			// Out of file descriptors, most likely; accepting again at once
			// would spin.
			if !wake.Sleep(ctx, 50*time.Millisecond) {
				return
			}
			continue
		}
		r := &relay{client: client.(*net.TCPConn), buffers: &e.buffers, recordLatency: e.recordLatency,
			recordSilence: e.recordSilence}
		_ = r.client.SetKeepAliveConfig(probes) // it fails only where the client has gone already
		r.user = e.user(r.client)
		if !e.admit(ctx, r) {
			r.close()
			continue
		}
		relays.Go(func() {
			defer e.forget(r)
			e.forward(ctx, r)
		})
	}
}

func (e *Proxy) forward(ctx context.Context, r *relay) {
	if !r.awaitFirstByte(endpointHello) {
		return
	}
	member, backend := e.reach(ctx, r, e.hold)
	if member == nil {
		return
	}
	if !e.connect(r, member, backend) {
		member.Close()
		return
	}
	r.carry()
	if r.detached.Load() {
		e.holdDetached(ctx, r)
	}
}

// admit counts a new connection, and reports whether there is room for it.
func (e *Proxy) admit(ctx context.Context, r *relay) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if ctx.Err() != nil {
		return false // nobody would close it
	}
	if len(e.open) >= e.limit {
		e.refusals.Add(time.Now()) // this client or another loses its connection
	}
	if len(e.open) >= e.limit && !e.evict(r.user) {
		if !e.full {
			e.full = true
			e.log.Warn().Stringer("local_endpoint", e.Address).Int("connections", e.limit).
				Msg("the local etcd endpoint has reached its connection limit and is refusing new clients. Check for " +
					"a program on this board that leaks connections")
		}
		return false
	}
	e.open[r] = struct{}{}
	e.users.add(r)
	return true
}

// evict makes room for a client of a user, if it can.
func (e *Proxy) evict(user int) bool {
	r := e.users.evictionCandidate(user)
	if r == nil {
		return false
	}
	r.close()
	e.drop(r)
	return true
}

// drop takes a connection out of the count. It may be called again.
func (e *Proxy) drop(r *relay) {
	if _, there := e.open[r]; there {
		delete(e.open, r)
		e.users.remove(r)
	}
}

// connect gives a client its member. It is false if the client's connection was closed meanwhile.
func (e *Proxy) connect(r *relay, member *net.TCPConn, backend string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if r.closed {
		return false
	}
	r.member, r.backend, r.connectedAt = member, backend, time.Now()
	e.connected.Send()
	return true
}

func (e *Proxy) forget(r *relay) {
	e.mu.Lock()
	defer e.mu.Unlock()
	r.close()
	e.drop(r)
	if len(e.open) < e.limit/2 {
		e.full = false
	}
}
