package endpoint

import (
	"maps"
	"math/rand/v2"
	"slices"
	"time"
)

const (
	// homeAfter is how long this board's own member must be well before clients that have another one are moved to it,
	// and how long those stay that could not be moved then.
	homeAfter = 10 * time.Second
	// patienceElections is how many election timeouts the patience of Aim stands for.
	patienceElections = 3
)

// Members are those that are well, and those to keep away from, as host:port of their client ports.
type Members struct {
	Own     string   // this board's; "" if it has none that is well
	Others  []string // on other boards
	Leaving []string // about to end: they count where there are no others
	// Restarting are like Leaving, but send their clients away themselves. Unlike a connection that the proxy closes,
	// that fails no request.
	Restarting []string
	Foreign    []string // members of other clusters: they get no client, whoever served at their address before
	// LastResort are the cluster's other running voters, this board's own first. They have no leader, or are unhealthy
	// in another way, and get a client only if no healthy member accepts it.
	LastResort []string
}

// foreign reports whether only a member of another cluster is shown at an address. Gossip shows a board at its former
// address for some seconds after a member of this cluster may have taken that.
func (m Members) foreign(backend string) bool {
	return slices.Contains(m.Foreign, backend) && backend != m.Own && !slices.Contains(m.Others, backend)
}

// Aim sets the members to which new connections go. This board's own gets the clients of the others too, once it has
// been well for homeAfter. Connections to a member are closed when it has been missing among them for the time of
// patience, from the first call without it on, provided that a healthy member accepts connections. A client behind a
// member without a leader would otherwise wait for its own timeout.
//
// Every election makes members leaderless for a moment, so patience is three election timeouts. Aim reports
// whether a member is missing: then it is to be called again by the end of that time.
func (e *Proxy) Aim(to Members, patience time.Duration) (missing bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	now := time.Now()
	e.election = patience / patienceElections
	maps.DeleteFunc(e.latencies, func(_ string, g latency) bool { return now.Sub(g.at) >= latencyMaxAge })
	maps.DeleteFunc(e.silent, func(_ string, at time.Time) bool { return now.Sub(at) >= silenceMaxAge })
	if len(to.Others) == 0 {
		to.Others = slices.Concat(to.Leaving, to.Restarting)
		to.Leaving, to.Restarting = nil, nil
	}
	e.aimAt(to.Own, to.Others)
	e.lastResort = slices.DeleteFunc(slices.Clone(to.LastResort), to.foreign)
	maps.DeleteFunc(e.served, func(backend string, _ time.Time) bool { return to.foreign(backend) })
	for r := range e.open {
		if r.member != nil && to.foreign(r.backend) {
			r.close() // a drain would let further writes through
		}
	}
	if to.Own == "" && len(to.Others) == 0 {
		// Nobody better is known; what is open may still work.
		for backend := range e.served {
			e.served[backend] = time.Time{}
		}
		return false
	}
	well := slices.Concat(to.Others, to.Leaving, to.Restarting)
	if to.Own != "" {
		well = append(well, to.Own)
	}
	for backend, missing := range e.served {
		if missing.IsZero() {
			e.served[backend] = now
		}
	}
	for _, backend := range well {
		e.served[backend] = time.Time{}
	}
	maps.DeleteFunc(e.served, func(_ string, missing time.Time) bool {
		return !missing.IsZero() && now.Sub(missing) >= patience
	})
	missing = e.dropMissing(well)
	e.drain(func(r *relay) bool { return slices.Contains(to.Leaving, r.backend) }, false)
	if to.Own != "" && now.Sub(e.homeSince) > homeAfter {
		e.homeSince = now
		e.drain(func(r *relay) bool { return r.backend != to.Own }, false)
	}
	for _, since := range e.served {
		missing = missing || !since.IsZero()
	}
	return missing
}

// dropMissing moves the clients of the members that no longer serve, and reports whether there are any. It first checks
// that one of the healthy members accepts connections. When the whole network fails, gossip goes on showing them as
// healthy for a while, and the clients would lose a member that can still be reached. The caller holds e.mu.
func (e *Proxy) dropMissing(healthy []string) (found bool) {
	missing := func(r *relay) bool { _, serves := e.served[r.backend]; return !serves }
	for r := range e.open {
		found = found || r.attached() && missing(r)
	}
	if !found || e.dropping {
		return found
	}
	e.dropping = true
	go func() {
		reachable := anyAccepts(healthy)
		e.mu.Lock()
		defer e.mu.Unlock()
		e.dropping = false
		if reachable {
			e.drain(missing, true)
		}
	}()
	return true
}

// aimAt is called with the lock.
func (e *Proxy) aimAt(own string, others []string) {
	if own == e.own && slices.Equal(others, e.others) {
		return
	}
	if own != e.own {
		e.homeSince = time.Now()
	}
	e.own, e.others = own, others
	close(e.aimed)
	e.aimed = make(chan struct{})
}

// backends are the members in the order in which they are tried: this board's own first, then the better one of two
// drawn from the others. The fallbacks follow: during an election the only member that still seems well may be the
// leader that died. Those whose boards have just been silent come last.
func (e *Proxy) backends() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	all := slices.Clone(e.others)
	// Not the best of all: the standbys of a fleet would load the same member.
	rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	if len(all) > 1 && e.latencies[all[0]].worse(e.latencies[all[1]]) {
		all[0], all[1] = all[1], all[0]
	}
	if e.own != "" {
		all = slices.Insert(all, 0, e.own)
	}
	for _, b := range fallbacks(slices.Collect(maps.Keys(e.served)), e.lastResort) {
		if !slices.Contains(all, b) {
			all = append(all, b)
		}
	}
	return e.silentLast(all)
}

// fallbacks orders the members that are tried if no healthy one accepts. A running voter that served until a moment ago
// is probably in an election, while one that has been unhealthy for longer may hang. A member that served but is not
// known to run any more comes last, because its board is probably off.
func fallbacks(served, running []string) []string {
	var recent, earlier []string
	for _, b := range running {
		if slices.Contains(served, b) {
			recent = append(recent, b)
		} else {
			earlier = append(earlier, b)
		}
	}
	gone := slices.DeleteFunc(slices.Clone(served), func(b string) bool { return slices.Contains(running, b) })
	return slices.Concat(recent, earlier, gone)
}
