package sim

import (
	"maps"
	"slices"
	"time"

	"muster/agent/control"
	"muster/bootstrap"
)

// The periods of probe.Ports.
const (
	probeEvery   = 20 * time.Second
	probeRetry   = 5 * time.Second
	probeTimeout = 5 * time.Second
)

// prober is the agent's side of the background probes of etcd's ports.
type prober struct {
	nextAt   time.Duration // of the next look whether a round is due
	probedAt time.Duration // when the last round has ended, or will
	probed   map[bootstrap.Port]string
	found    []bootstrap.Port // by the last round
	blocked  []bootstrap.Port // by the last round that has ended
}

// blockedPorts runs the probes that are due. They draw no random number and wake no loop, so a seed plays as it would
// without them.
func (a *agent) blockedPorts() []bootstrap.Port {
	p, now := &a.prober, a.w.now
	if now >= p.probedAt {
		p.blocked = p.found
	}
	if now < max(p.nextAt, a.bootedAt+probeRetry) {
		return p.blocked
	}
	ports := bootstrap.PortsToTry(a.state)
	if p.nextAt = now + probeRetry; now-p.probedAt < probeEvery && len(p.blocked) == 0 && maps.Equal(ports, p.probed) {
		return nil
	}
	p.probed, p.found, p.probedAt = ports, nil, now
	for port, url := range ports {
		outcome := a.probeEtcd(hostOf(url))
		if outcome == control.Stalled {
			port.Loss = bootstrap.LossLarge
		}
		if outcome != control.Passed {
			p.found = append(p.found, port)
		}
		if outcome == control.Dropped || outcome == control.Stalled {
			p.probedAt = now + probeTimeout
		}
	}
	slices.SortFunc(p.found, bootstrap.Port.Compare)
	p.nextAt = p.probedAt + probeRetry
	return p.blocked
}

// probeNow is the connectivity check that doctor asks for.
func (a *agent) probeNow() control.Connectivity {
	s, w := a.state, a.w
	out := control.Connectivity{Board: s.Self.ID, Paths: map[string]control.Path{}}
	for _, p := range s.Peers {
		if a.b.host == "" {
			break
		}
		path := control.Path{Gossip: control.Dropped, UDP: control.Dropped, Large: control.Dropped,
			Back: control.Dropped, Host: control.Dropped}
		o := w.at(p.Address)
		if o != nil && o.agent != nil && w.cut[[2]int{o.n, a.b.n}] == 0 && a.b.hears(o) {
			path.Back = control.Passed
		}
		switch {
		case o == nil || !w.near(a.b, o):
		case o.agent == nil:
			path.Gossip, path.Host = control.Rejected, control.Passed
		case !w.open(a.b, o) || o.agent.gossipID() != p.ID:
			path.Gossip, path.Host = control.Passed, control.Passed
		default:
			path = control.Path{Gossip: control.Passed, UDP: control.Passed, Large: control.Passed, Back: control.Passed}
		}
		out.Paths[p.ID] = path
	}
	for port, url := range bootstrap.PortsToTry(s) {
		path := out.Paths[port.Board]
		if port.Number == clientPort {
			path.Client = a.probeEtcd(hostOf(url))
		} else {
			path.Peer = a.probeEtcd(hostOf(url))
		}
		out.Paths[port.Board] = path
	}
	if s.Disk.Member != "" && s.Self.PeerURL != "" {
		out.Paths[s.Self.ID] = control.Path{Peer: a.probeEtcd(a.b.host)}
	}
	if bootstrap.Role(s) == "voter" && a.server != nil && a.wasReady {
		_, err := w.fabric.read(a.server)
		out.Quorum = new(err == nil)
	}
	return out
}

// probeEtcd connects to the etcd at an address.
func (a *agent) probeEtcd(host string) control.Outcome {
	w := a.w
	o := w.at(host)
	if o == nil || a.b.host == "" || !w.near(a.b, o) {
		return control.Dropped
	}
	i := slices.IndexFunc(w.fabric.servers, func(s *server) bool { return s.machine == o.n && s.host == host })
	switch {
	case i < 0:
		return control.Rejected
	case w.fabric.servers[i].wedged:
		return control.Stalled
	}
	return control.Passed
}
