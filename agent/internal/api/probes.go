package api

import (
	"cmp"
	"context"
	"maps"
	"math/rand/v2"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"time"

	"muster/agent/control"
	"muster/agent/internal/probe"
	"muster/agent/internal/wake"
	"muster/bootstrap"
)

const (
	// probeTimeout is the wait for the probe results of all boards. It covers a probe of 4.5 s that began only with the
	// second question by datagram, and the delivery of its results.
	probeTimeout = 6500 * time.Millisecond
	// askAgainAfter is the pause before each question by datagram to the boards that have not answered.
	askAgainAfter = 700 * time.Millisecond
)

// Probe is Reports, and has every living board probe its paths to others now.
func (s *Server) Probe(ctx context.Context) (control.Reports, error) {
	if _, err := s.awaitView(); err != nil {
		return control.Reports{}, err
	}
	audit := make(chan *control.AccessAudit, 1)
	auditing, endAudit := context.WithTimeout(ctx, probeTimeout)
	defer endAudit()
	go func() { audit <- s.auditAccess(auditing) }()
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	answer := make(chan clusterAnswer, 1)
	go func() { answer <- s.awaitQuorum(ctx) }()
	calls := make(chan []control.Distress, 1)
	go func() { calls <- s.view.Load().Distress.Listen(ctx) }()
	q, own := PeerQuery{Consult: queryAsk, Number: rand.Uint64(), Probe: true}, make(chan control.Connectivity, 1)
	s.probe(q.Number, func(connectivity control.Connectivity) { own <- connectivity })
	var mu sync.Mutex
	results := map[string]control.Connectivity{}
	reports, silent, err := s.queryAll(ctx, q, func(ctx context.Context, board string, q PeerQuery) *control.Report {
		report, connectivity := s.askConnectivity(ctx, board, q)
		if connectivity != nil {
			mu.Lock()
			defer mu.Unlock()
			connectivity.Board = board
			results[board] = *connectivity
		}
		return report
	})
	if err != nil {
		return control.Reports{}, err
	}
	late := ctx.Done()
	if len(own) > 0 {
		late = nil
	}
	select {
	case connectivity := <-own:
		results[connectivity.Board] = connectivity
	case <-late:
	}
	cancel()
	out := s.view.Load().WithConnectivity(reports, silent, s.Report(), results)
	cluster := <-answer
	out.Distress, out.Status = <-calls, new(s.statusWith(cluster))
	if cluster.quorum {
		out.Access = <-audit
	}
	return out, nil
}

// awaitQuorum asks the cluster at least once, and again while ctx lasts, so that an election is not taken for an outage.
func (s *Server) awaitQuorum(ctx context.Context) clusterAnswer {
	answer := s.view.Load().queryCluster(context.WithoutCancel(ctx), &s.clients)
	for !answer.quorum && wake.Sleep(ctx, askAgainAfter) {
		if again := s.view.Load().queryCluster(ctx, &s.clients); ctx.Err() == nil {
			answer = again
		}
	}
	return answer
}

// WithConnectivity joins the boards' answers, with their probe results by board ID, and what this board knows of the
// fleet.
func (v *View) WithConnectivity(reports []control.Report, silent []string, own control.Report,
	connectivity map[string]control.Connectivity) control.Reports {
	out := v.reports(reports, silent, own)
	outage := bootstrap.Assess(v.State, bootstrap.RollCall{}).Outage
	if out.Outage = v.outageOf(outage); out.Outage != nil {
		out.Outage.Clue, out.Outage.LastResort = outage.Clue, outage.LastResort
	}
	out.Listed, out.Voters = v.listed(out.Gone)
	for _, board := range slices.Sorted(maps.Keys(connectivity)) {
		out.Connectivity = append(out.Connectivity, connectivity[board])
	}
	return out
}

// askConnectivity returns what a board answers in time. While streams bring nothing, it asks for the probe results by
// datagram.
func (s *Server) askConnectivity(ctx context.Context, board string, q PeerQuery) (r *control.Report,
	connectivity *control.Connectivity) {
	again := PeerQuery{Consult: queryProbe, Number: q.Number}
	probed, forget := s.router.Expect(board, PeerQueries, again)
	defer forget()
	reported := make(chan *control.Report, 1)
	go func() { reported <- s.askReport(ctx, board, q) }()
	tick, reportDue := time.Tick(askAgainAfter), time.After(questionTimeout)
	for reportDue != nil || connectivity == nil {
		select {
		case r = <-reported:
			reportDue = nil
		case <-reportDue:
			reportDue = nil
		case a := <-probed:
			connectivity = a.Connectivity
		case <-tick:
			if r == nil {
				s.router.Post(board, PeerQueries.ByDatagram(), again)
			}
		case <-ctx.Done():
			return r, connectivity
		}
	}
	return r, connectivity
}

// probe checks this board's connectivity in the background.
func (s *Server) probe(question uint64, done func(control.Connectivity)) {
	v := s.view.Load()
	b := probe.Board{State: v.State, Node: v.Node, Target: v.Target, Gossip: v.Gossip, Ports: v.Ports,
		LocalEndpoint: v.LocalEndpoint}
	s.prober.Ask(question, b, done)
}

// listed returns this board, the living ones and those named as gone, and the number of voters; 0: not known.
func (v *View) listed(gone []string) (all []control.Listed, voters int) {
	s, seats, names := v.State, bootstrap.ReportedMembers(v.State), bootstrap.BoardNames(v.State)
	self := bootstrap.Peer{ID: s.Self.ID, Address: s.Self.Address, Alive: true, Member: s.Disk.Member,
		GossipPort: s.Want.GossipPort, ClientURL: s.Self.ClientURL, PeerURL: s.Self.PeerURL}
	for _, p := range append([]bootstrap.Peer{self}, s.Peers...) {
		if p.Left || !p.Alive && !slices.Contains(gone, names[p.ID]) {
			continue
		}
		voter := slices.ContainsFunc(seats, func(m bootstrap.Member) bool { return m.ID == p.Member && !m.Learner })
		all = append(all, control.Listed{Board: p.ID, Name: names[p.ID], Address: p.Address, Alive: p.Alive,
			Voter: voter, GossipPort: p.GossipPort, ClientPort: portOf(p.ClientURL), PeerPort: portOf(p.PeerURL),
			Member: p.Member})
	}
	all = append(all, v.unseenBoards(all)...)
	slices.SortFunc(all, func(a, b control.Listed) int { return cmp.Compare(a.Name, b.Name) })
	for _, m := range seats {
		if !m.Learner {
			voters++
		}
	}
	return all, voters
}

// portOf returns the port of a member's URL, or 0.
func portOf(memberURL string) (port int) {
	if u, err := url.Parse(memberURL); err == nil {
		port, _ = strconv.Atoi(u.Port())
	}
	return port
}
