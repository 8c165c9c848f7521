package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"muster/agent/control"
	"muster/internal/blame"
	"muster/internal/problem"
)

type (
	link  = blame.Link[*board]
	fault = blame.Fault[*board]
)

// links returns what is known of the paths between boards whose agents run.
func (f fleet) links() (all []link) {
	targets := f.where(func(b *board) bool { return !b.excused && (b.answered() || f.echoes(b)) })
	for _, from := range f.where(func(b *board) bool { return !b.excused && b.answered() }) {
		if from.connectivity != nil && from.connectivity.NoAddress {
			continue
		}
		for _, to := range targets {
			if to != from && !to.crashes() && !from.crashes() {
				all = append(append(all, f.probed(from, to)...), remembered(from, to)...)
			}
		}
	}
	return all
}

func (f fleet) echoes(b *board) bool {
	return f.found(b, func(p control.Path) bool { return p.UDP == control.Passed }) && f.absenceOf(b) == late
}

// failing returns a link that fails. For datagrams, the direction that fails is known only if the probe results of both
// boards have arrived.
func failing(from, to *board, kind blame.Traffic, port int) link {
	return link{From: from, To: to, Kind: kind, Port: port, Result: blame.Blocked,
		RoundTrip: kind == blame.GossipUDP && (from.connectivity == nil || to.connectivity == nil)}
}

// resultOf says what a probe shows of a path. A connection that stalls has passed the firewall.
func resultOf(o control.Outcome) blame.Result {
	switch o {
	case control.NotProbed:
		return blame.Unknown
	case control.Passed, control.Stalled:
		return blame.Open
	}
	return blame.Blocked
}

// probed returns the links that one board's probe of another has tested.
func (f fleet) probed(from, to *board) (all []link) {
	p := from.path(to)
	if p.Peer == control.NotProbed && to.Member != "" {
		p.Peer = from.path(&board{Board: to.Member}).Peer // of a board that it has never met
	}
	add := func(kind blame.Traffic, port int, o control.Outcome) {
		l := failing(from, to, kind, port)
		if l.Result = resultOf(o); l.Result != blame.Unknown {
			all = append(all, l)
		}
	}
	add(blame.GossipTCP, to.GossipPort, p.Gossip)
	if p.UDP == control.Passed {
		add(blame.GossipUDP, to.GossipPort, p.UDP)
		add(blame.LargePackets, to.GossipPort, p.Large)
	} else if back := to.path(from); back.UDP == control.Passed || p.Counted || back.Counted {
		// Other round trips have passed. Boards probe at different moments, and a busy one echoes late.
		add(blame.GossipUDP, to.GossipPort, control.Passed)
	} else if p.UDP != control.NotProbed {
		// Either the datagram or its echo was lost, and only the other board knows which.
		add(blame.GossipUDP, to.GossipPort, back.Back)
	}
	if mayHaveRestarted(from, to) && (p.Client == control.Rejected || p.Peer == control.Rejected) {
		return all
	}
	runs := to.answered() || f.found(to, func(p control.Path) bool { return p.Peer == control.Passed })
	if runs && !etcdDown(to) && (to.report == nil || to.in("lost-quorum") || !to.report.NeedsHelp()) {
		add(blame.ClientTCP, to.ClientPort, p.Client)
		add(blame.PeerTCP, to.PeerPort, p.Peer)
	}
	return all
}

// mayHaveRestarted reports whether a planned restart may explain a refused connection. A board sends its report before the
// others have probed it, so the restart can begin in between. A firewall would also have failed the background probes.
func mayHaveRestarted(from, to *board) bool {
	return to.in("restart/asked", "rotate") && from.report != nil &&
		!slices.ContainsFunc(from.report.Blocked, func(b control.Blocked) bool { return b.Board == to.Board })
}

// remembered returns the failures that the background probes have found. They stand in for the results of a requested
// probe that have not arrived.
func remembered(from, to *board) (all []link) {
	if from.report == nil {
		return nil
	}
	for _, b := range from.report.Blocked {
		kind := blame.PeerTCP
		switch {
		case b.Board != to.Board, from.connectivity != nil && (to.connectivity != nil || b.Loss == "tcp"):
			continue
		case b.Loss == "udp":
			kind = blame.GossipUDP
		case etcdDown(to):
			continue
		case b.Loss == "large":
			kind = blame.LargePackets
		case b.Port == to.ClientPort:
			kind = blame.ClientTCP
		}
		all = append(all, failing(from, to, kind, b.Port))
	}
	return all
}

// blockedPaths gives one entry for each firewall, however many ports it closes, and one for each narrow link. Boards
// with the same rules share an entry.
func blockedPaths(f fleet, known causes) (all causes) {
	var walls []fault
	var between causes
	var severed []link
	// Packets for a board whose address another has taken reach either of them.
	astray := func(b *board) bool {
		return slices.ContainsFunc(known, func(c cause) bool {
			return c.ID == "address/shared" && slices.Contains(c.hides, b)
		})
	}
	telling := slices.DeleteFunc(f.links(), func(l link) bool {
		return astray(l.From) || astray(l.To) || byChance(l, known)
	})
	joined := map[[2]*board]bool{}
	for _, l := range telling {
		if l.Result == blame.Open || l.From.connectivity == nil { // a report tells only of failures
			joined[[2]*board{l.From, l.To}], joined[[2]*board{l.To, l.From}] = true, true
		}
	}
	for _, links := range groups(telling, func(l link) [2]int { return [2]int{int(l.Kind), l.Port} }) {
		faults, rest := blame.Locate(links)
		if links[0].Kind != blame.LargePackets {
			walls = append(walls, faults...)
		} else if len(faults) > 0 {
			all = append(all, f.smallMTU(faults))
		}
		for _, some := range groups(rest, func(l link) bool { return joined[[2]*board{l.From, l.To}] }) {
			if joined[[2]*board{some[0].From, some[0].To}] {
				between = append(between, f.betweenBoards(some))
			} else {
				severed = append(severed, some...)
			}
		}
	}
	if len(severed) > 0 {
		all = append(all, f.disconnected(severed))
	}
	slices.SortStableFunc(walls, func(a, b fault) int {
		return cmp.Or(cmp.Compare(a.At.Name, b.At.Name), cmp.Compare(a.Kind, b.Kind))
	})
	byBoard := groups(walls, func(w fault) *board { return w.At })
	for _, alike := range groups(byBoard, func(rules []fault) string { return blocks(rules, "") }) {
		all = append(all, f.firewall(alike, telling))
	}
	// One link may be closed to several ports.
	for _, same := range groups(between, func(c cause) string { return strings.Join(c.Boards, " ") }) {
		c := same[0]
		for _, more := range same[1:] {
			c.Fault, c.Remedy.Steps = c.Fault+". Also, "+more.Fault, c.Remedy.Steps.Union(more.Remedy.Steps)
			c.out, c.hides, c.splits = append(c.out, more.out...), append(c.hides, more.hides...), c.splits || more.splits
			c.closed = append(c.closed, more.closed...)
		}
		all = append(all, c)
	}
	return all
}

// blocks says which traffic fails at one board.
func blocks(rules []fault, who string) string {
	ports := map[bool][]string{}
	for _, r := range rules {
		ports[r.Outgoing] = append(ports[r.Outgoing], fmt.Sprintf("%s port %d", r.Kind.Protocol(), r.Port))
	}
	var parts []string
	if in := ports[false]; len(in) > 0 {
		parts = append(parts, "incoming traffic to "+join(in)+" on "+who)
	}
	if out := ports[true]; len(out) > 0 {
		parts = append(parts, "outgoing traffic from "+who+" to "+join(out))
	}
	return strings.Join(parts, ", and ") + agree(parts, " does", " do") + " not get through"
}

func (f fleet) firewall(alike [][]fault, links []link) (c cause) {
	var boards []*board
	for _, rules := range alike {
		boards = append(boards, rules[0].At)
	}
	names, remedy := namesOf(boards), problem.Firewall.Remedy()
	for _, r := range alike[0] {
		remedy = remedy.Then(accept(boards, f.network(), r.Outgoing, r.Link))
		f.hinders(&c, r.Kind, boards)
		for _, l := range links {
			end := l.To
			if r.Outgoing {
				end = l.From
			}
			if end == r.At && l.Kind == r.Kind && l.Result == blame.Blocked {
				c.closed = append(c.closed, l)
			}
		}
	}
	c.Finding = FindingAt(names, problem.PortCheck.Found(blocks(alike[0], join(names))).Because(remedy))
	return c
}

// hinders notes the symptoms of blocked traffic at these boards.
func (f fleet) hinders(c *cause, kind blame.Traffic, boards []*board) {
	if kind == blame.PeerTCP || kind == blame.LargePackets && anyVoter(boards) {
		c.out, c.splits = boards, true
	}
	if kind == blame.GossipTCP || kind == blame.LargePackets {
		if c.hides = boards; slices.Contains(boards, f.asker) {
			c.hides = f.boards
		}
	}
}

// accept returns the step that opens ports on the boards, to one network alone if n is valid. It names no command,
// because a rule for another firewall than the board's would fail, or be lost at the next boot.
func accept(boards []*board, n netip.Prefix, outgoing bool, links ...link) problem.Remedy {
	var ports []string
	for _, l := range links {
		if l.Port != 0 {
			ports = append(ports, fmt.Sprintf("%d/%s", l.Port, strings.ToLower(l.Kind.Protocol())))
		}
	}
	rule, network := problem.AllowIncoming, "the other boards"
	if outgoing {
		rule = problem.AllowOutgoing
	}
	if n.IsValid() {
		network = n.String()
	}
	return rule.Remedy(join(namesOf(boards)), join(ports), network).At(idsOf(boards)...)
}

// network returns the smallest prefix with the addresses of all living boards. It is a /24 or a /64 at least, because
// DHCP moves boards. It is zero if there is none.
func (f fleet) network() (n netip.Prefix) {
	for _, b := range f.where(func(b *board) bool { return b.Alive }) {
		a, err := netip.ParseAddr(b.Address)
		if a = a.WithZone(""); err != nil || n.IsValid() && n.Addr().Is4() != a.Is4() {
			return netip.Prefix{}
		}
		if !n.IsValid() {
			n, _ = a.Prefix(min(64, a.BitLen()-8))
		}
		for !n.Contains(a) {
			n, _ = n.Addr().Prefix(n.Bits() - 1)
		}
	}
	return n
}

func (f fleet) smallMTU(faults []fault) (c cause) {
	var boards []*board
	for _, x := range faults {
		boards = append(boards, x.At)
	}
	names := namesOf(boards)
	c.Finding = FindingAt(names, largeLost(faults[0].Link, join(names)+" and the other boards"))
	f.hinders(&c, blame.LargePackets, boards)
	return c
}

// largeLost words a smaller MTU on a link. Its remedy has a ping that fills an Ethernet packet.
func largeLost(l link, where string) problem.Problem {
	p := problem.PortLargeCheck.Found("large packets are being dropped between " + where)
	to, err := netip.ParseAddr(l.To.Address)
	if err != nil {
		return p
	}
	size := "1452"
	if to.Is4() {
		size = "1472"
	}
	return p.Because(problem.SmallerMTU.Remedy(l.From.Name, size, to.String()).At(l.From.Board))
}

// ends returns the boards of these links, in the fleet's order.
func (f fleet) ends(links []link) []*board {
	ends := map[*board]bool{}
	for _, l := range links {
		ends[l.From], ends[l.To] = true, true
	}
	return f.where(func(b *board) bool { return ends[b] })
}

// likewise ends a sentence about the first of several paths between these boards.
func likewise(ends []*board, verb string) string {
	if len(ends) <= 2 {
		return ""
	}
	return ". Other connections between " + join(namesOf(ends)) + " " + verb
}

// disconnected is the entry for pairs of boards between which no probe passes.
func (f fleet) disconnected(links []link) cause {
	ends := f.ends(links)
	p := problem.PortCheck.Found(join(namesOf(f.ends(links[:1]))) + " cannot reach each other" +
		likewise(ends, "fail in the same way")).Because(problem.BoardsDisconnected.Remedy())
	c := cause{Finding: FindingAt(namesOf(ends), p), hides: ends, closed: links}
	for _, l := range links {
		if l.From.Voter && l.To.Voter {
			c.out, c.splits = append(c.out, l.From, l.To), true
		}
	}
	return c
}

// betweenBoards is the entry for links of one kind that no single board accounts for.
func (f fleet) betweenBoards(links []link) (c cause) {
	l, ends := links[0], f.ends(links)
	p := problem.PortCheck.Found(l.Failure(l.From.Name, l.To.Name)).
		Because(problem.FirewallBetween.Remedy().Then(accept([]*board{l.To}, f.network(), false, l)))
	if l.Kind == blame.LargePackets {
		p = largeLost(l, l.From.Name+" and "+l.To.Name)
	}
	c.Finding = FindingAt(namesOf(ends), p)
	c.Fault += likewise(ends, "fail in the same way")
	c.closed = links
	f.hinders(&c, l.Kind, ends)
	return c
}

// stalls reports whether a board warns of handshakes that stall, and its probe has seen the same. Large datagrams may
// pass all the same.
func stalls(b *board) bool {
	return b.warns(problem.PortLarge.ID) && b.connectivity != nil &&
		slices.ContainsFunc(slices.Collect(maps.Values(b.connectivity.Paths)), func(p control.Path) bool {
			return p.Peer == control.Stalled
		})
}

// fullMesh is the largest fleet in which every board probes all others; see package probe.
const fullMesh = 9

// openPaths is the all-clear. It needs fresh probes that all passed, and claims no path that was not probed.
func openPaths(f fleet) []Finding {
	probers := f.where(func(b *board) bool { return b.connectivity != nil && !hasLeft(b.report) })
	if len(probers) < 2 || len(f.where(etcdDown)) > 0 || len(f.where(stalls)) > 0 ||
		slices.ContainsFunc(f.links(), func(l link) bool { return l.Result == blame.Blocked || isLossy(l.From, l.To) }) {
		return nil
	}
	if slices.ContainsFunc(probers, func(b *board) bool { return b.excused }) {
		return nil // links leaves out the paths of a board that restarts, so nothing has been shown about them
	}
	small := len(f.where(func(b *board) bool { return b.Alive })) <= fullMesh
	votes := func(b *board) bool { return b.Voter && b.connectivity.Quorum != nil }
	var unknown []link
	for _, from := range probers {
		for _, to := range probers {
			switch p := from.path(to); {
			case from == to:
			case slices.ContainsFunc([]control.Outcome{p.Gossip, p.UDP, p.Client, p.Peer}, func(o control.Outcome) bool {
				return resultOf(o) == blame.Blocked
			}):
				return nil // the other board has an entry for a trouble of its own
			case p.Gossip != control.NotProbed && p.UDP == control.NotProbed:
				return nil // the board was too busy to tell
			case small && p.Gossip == control.NotProbed, votes(from) && votes(to) && p.Peer == control.NotProbed:
				unknown = append(unknown, link{From: from, To: to})
			}
		}
	}
	switch ends := f.ends(unknown); {
	case len(unknown) > 0:
		p := problem.PortCheck.Found(unknown[0].From.Name + " has not tested its connections to " + unknown[0].To.Name +
			likewise(ends, "have not been tested either"))
		return []Finding{FindingAt(namesOf(ends), p.Because(problem.NotProbed.Remedy()))}
	case small:
		return []Finding{FindingAt(nil, problem.PortCheck.Fine(boards(len(probers))+" can reach each other's ports"))}
	}
	return []Finding{FindingAt(nil, problem.PortCheck.Fine(boards(len(probers))+" can reach all ports that they "+
		"tested (each board tests the voters and a few other boards)"))}
}
