// Package probe tests whether this board can reach the others. Working gossip does not prove that, because a firewall
// may pass gossip and block etcd.
//
// [Ports] probes etcd's ports in the background. [Runner] probes all paths when the operator asks, and returns a
// control.Connectivity. The package only measures. Package doctor compares the results of all boards to find the one at
// fault.
package probe

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"muster/agent/control"
	"muster/agent/internal/monitor"
	"muster/agent/internal/wake"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/discovery"
	"muster/internal/problem"
)

const (
	// pathTimeout leaves room for TCP to repeat a lost SYN.
	pathTimeout = 2500 * time.Millisecond
	// ownTimeout bounds the probes of the board's own member. It outlasts an election at the usual raft timing.
	ownTimeout = 4500 * time.Millisecond
	// readTimeout bounds one read: a read that went to a dead leader is not repeated by etcd for seconds.
	readTimeout = 1500 * time.Millisecond
	// maxWaiting bounds the questions that wait for a probe, and maxRemembered those that cannot start another.
	maxWaiting, maxRemembered = 16, 256
)

// Board is what a probe needs of its board.
type Board struct {
	State  bootstrap.State
	Gossip *discovery.Gossip // nil without an address
	Ports  *Ports            // nil without a fleet
	Node   etcd.TLSFiles
	Target monitor.Target
	// LocalEndpoint is host:port; "" if it is off or not listening.
	LocalEndpoint string
}

// Runner runs one probe at a time, however many boards ask. The zero value is ready to use.
type Runner struct {
	mu      sync.Mutex
	running bool
	waiting []func(control.Connectivity)
	last    control.Connectivity
	asked   []uint64
}

// Ask calls answer with the results of a probe, in the background. A question that was repeated or replayed starts no
// new one.
func (r *Runner) Ask(question uint64, b Board, answer func(control.Connectivity)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	repeated := slices.Contains(r.asked, question)
	if !repeated {
		r.asked = append(r.asked[max(len(r.asked)+1-maxRemembered, 0):], question)
	}
	if repeated && !r.running {
		go answer(r.last)
		return
	}
	if len(r.waiting) < maxWaiting {
		r.waiting = append(r.waiting, answer)
	}
	if !r.running {
		r.running = true
		go func() { r.finish(take(b)) }()
	}
}

func (r *Runner) finish(s control.Connectivity) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, answer := range r.waiting {
		go answer(s)
	}
	r.running, r.waiting, r.last = false, nil, s
}

// take runs all probes at once. It ends within ownTimeout, and in a moment if all pass.
func take(b Board) control.Connectivity {
	own, cancel := context.WithTimeout(context.Background(), ownTimeout)
	defer cancel()
	ctx, cancel := context.WithTimeout(own, pathTimeout)
	defer cancel()
	s := b.State
	out := control.Connectivity{Board: s.Self.ID, Paths: map[string]control.Path{},
		NoAddress: b.Gossip != nil && !b.Gossip.HasAddress()}
	var mu sync.Mutex
	var probes sync.WaitGroup
	note := func(board string, set func(*control.Path)) {
		mu.Lock()
		defer mu.Unlock()
		p := out.Paths[board]
		set(&p)
		out.Paths[board] = p
	}
	// tried is called from note, which holds the lock.
	tried := func(err error) control.Outcome {
		out.Failed = append(out.Failed, attempt(s.Self.Address, err)...)
		return outcome(err)
	}
	for i, peer := range neighbours(s) {
		address, err := netip.ParseAddr(peer.Address)
		if err != nil || b.Gossip == nil {
			continue
		}
		at := netip.AddrPortFrom(address, uint16(peer.GossipPort))
		if countsLoss(s, i) || !peer.Alive {
			probes.Go(func() {
				lost, counted := b.Gossip.Loss(own, peer.ID, at)
				host := control.NotProbed
				if !counted {
					host = probeHost(ctx, address)
				}
				note(peer.ID, func(p *control.Path) { p.Lost, p.Counted, p.Host = lost, counted, host })
			})
		}
		probes.Go(func() {
			r := b.Gossip.Probe(ctx, peer.ID, at)
			note(peer.ID, func(p *control.Path) {
				p.Gossip, p.UDP, p.Large, p.Back = tried(r.Stream), echoed(r, r.Small), echoed(r, r.Large), echoed(r, r.Heard)
			})
		})
	}
	if ports := memberPorts(s); b.Ports != nil {
		probes.Go(func() {
			for port, err := range b.Ports.probe(ctx, ports) {
				if servesClients(s, ports[port]) {
					note(port.Board, func(p *control.Path) { p.Client = tried(err) })
				} else {
					note(port.Board, func(p *control.Path) { p.Peer = tried(err) })
				}
			}
		})
	}
	if s.Disk.Member != "" && s.Self.PeerURL != "" {
		probes.Go(func() {
			o := probeOwnMember(own, s.Self.PeerURL, b.Node)
			note(s.Self.ID, func(p *control.Path) { p.Peer = o })
		})
	}
	if bootstrap.Role(s) == "voter" && !s.Etcd.ShutOut && b.Target.Local != "" {
		probes.Go(func() { out.Quorum = readsThroughQuorum(own, b.Target) })
	}
	// An endpoint that is full would close a client's connection for the probe.
	if b.LocalEndpoint != "" && !s.Warns(problem.LocalEndpoint.ID) && !s.Warns(problem.LimitEndpoint.ID) {
		probes.Go(func() {
			out.NoEndpoint = outcome(etcd.Knock(own, "http://"+b.LocalEndpoint, b.Node)) == control.Dropped
		})
	}
	probes.Wait()
	slices.SortFunc(out.Failed, func(a, b control.Attempt) int { return strings.Compare(b.To, a.To) }) // gossip's port first
	return out
}

// attempt returns the evidence of a connection that could not be opened, and nothing for any other result.
func attempt(own string, err error) []control.Attempt {
	dial, failed := errors.AsType[*net.OpError](err)
	if !failed || dial.Op != "dial" || dial.Addr == nil {
		return nil
	}
	from, _ := netip.ParseAddr(own)
	to, _ := netip.ParseAddrPort(dial.Addr.String())
	return []control.Attempt{{To: to.String(), Route: discovery.HopTo(from, to.Addr()).String(), Error: dial.Err.Error()}}
}

// probeOwnMember finds out whether the board's own member hangs. Without TLS there is no handshake to wait for, so it
// sends a request.
func probeOwnMember(ctx context.Context, url string, files etcd.TLSFiles) control.Outcome {
	if o := outcome(etcd.Knock(ctx, url, files)); o != control.Passed || !strings.HasPrefix(url, "http://") {
		return o
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/version", nil)
	if err != nil {
		return control.NotProbed
	}
	if response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request); err == nil {
		_ = response.Body.Close()
	} else if ctx.Err() != nil {
		return control.Stalled
	}
	return control.Passed
}

// probeHost distinguishes a machine that filters Muster's ports from one that is off: only the former refuses a
// connection to an unused port. A ping would need a capability.
func probeHost(ctx context.Context, address netip.Addr) control.Outcome {
	const discardPort = 9
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", netip.AddrPortFrom(address, discardPort).String())
	if err == nil {
		_ = conn.Close()
	}
	return passed(err == nil || errors.Is(err, syscall.ECONNREFUSED))
}

func outcome(err error) control.Outcome {
	switch {
	case errors.Is(err, etcd.ErrStalled):
		return control.Stalled
	case errors.Is(err, syscall.ECONNREFUSED):
		return control.Rejected
	}
	return passed(err == nil)
}

// echoed is the outcome of datagrams. Silence shows nothing to a board that was too busy to listen.
func echoed(r discovery.Reach, arrived bool) control.Outcome {
	if r.Busy && !arrived {
		return control.NotProbed
	}
	return passed(arrived)
}

func passed(ok bool) control.Outcome {
	if ok {
		return control.Passed
	}
	return control.Dropped
}

// readsThroughQuorum repeats a linearizable read through the board's own member until one succeeds or ctx ends. It
// returns nil if no client can be made.
func readsThroughQuorum(ctx context.Context, t monitor.Target) *bool {
	c, err := etcd.Dial(etcd.ClientConfig{Endpoints: []string{t.Local}, CA: t.Files.CA, Cert: t.Files.Cert,
		Key: t.Files.Key, RequestTimeout: readTimeout})
	if err != nil {
		return nil
	}
	defer c.Close()
	for {
		if _, err := c.Members(ctx); err == nil {
			return new(true)
		}
		if !wake.Sleep(ctx, 100*time.Millisecond) {
			return new(false)
		}
	}
}
