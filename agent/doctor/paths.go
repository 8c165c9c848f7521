package doctor

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"muster/agent/control"
)

// traffic is a kind of packets between boards.
type traffic int

const (
	gossipTCP traffic = iota
	gossipUDP
	clientTCP
	peerTCP
	largePackets
)

// link is one kind of traffic from one board to another, and whether it passes.
type link struct {
	from, to *board
	kind     traffic
	port     int
	passes   bool
}

func (l link) protocol() string {
	if l.kind == gossipUDP {
		return "UDP"
	}
	return "TCP"
}

// fault is the failing links that one board accounts for, at one of their ends.
type fault struct {
	link     // the first of them
	at       *board
	outgoing bool
}

// links returns what is known of the paths between boards whose agents run.
func (f fleet) links() (all []link) {
	targets := f.where(func(b *board) bool { return !b.excused && (b.answered() || f.echoes(b)) })
	for _, from := range f.where(func(b *board) bool { return !b.excused && b.answered() }) {
		if from.survey != nil && from.survey.NoAddress {
			continue
		}
		for _, to := range targets {
			if to != from {
				all = append(append(all, probed(from, to)...), remembered(from, to)...)
			}
		}
	}
	return all
}

func (f fleet) echoes(b *board) bool {
	return f.found(b, func(p control.Path) bool { return p.UDP == control.Passed }) && f.absenceOf(b) == late
}

// probed reads one path of a survey.
func probed(from, to *board) (all []link) {
	p := from.path(to)
	add := func(kind traffic, port int, o control.Outcome) {
		if o != control.NotProbed {
			// A stalled connection has passed the firewall.
			all = append(all, link{from, to, kind, port, o == control.Passed || o == control.Stalled})
		}
	}
	add(gossipTCP, to.GossipPort, p.Gossip)
	if p.UDP == control.Passed {
		add(gossipUDP, to.GossipPort, p.UDP)
		add(largePackets, to.GossipPort, p.Large)
	} else if p.UDP != control.NotProbed {
		// Either the datagram or its echo was lost, and only the other board knows which.
		add(gossipUDP, to.GossipPort, to.path(from).Back)
	}
	if to.answered() && !etcdDown(to) && (to.report == nil || to.in("lost-quorum") || !to.report.NeedsHelp()) {
		add(clientTCP, to.ClientPort, p.Client)
		add(peerTCP, to.PeerPort, p.Peer)
	}
	return all
}

// remembered are the failures of the background probes, where a version is too old to probe on request.
func remembered(from, to *board) (all []link) {
	if from.report == nil {
		return nil
	}
	for _, b := range from.report.Blocked {
		l := link{from: from, to: to, kind: peerTCP, port: b.Port}
		switch {
		case b.Board != to.Board, from.survey != nil && (to.survey != nil || b.Loss == "tcp"):
			continue
		case b.Loss == "udp":
			l.kind = gossipUDP
		case etcdDown(to):
			continue
		case b.Loss == "large":
			l.kind = largePackets
		case b.Port == to.ClientPort:
			l.kind = clientTCP
		}
		all = append(all, l)
	}
	return all
}

// locate explains the failing links of one kind by as few boards as possible. A board is at fault if at least two links
// fail at the same end of it, and none passes there. The links that remain fail between their two boards.
func locate(links []link) (faults []fault, rest []link) {
	type end struct {
		at       *board
		outgoing bool
	}
	open := map[end]bool{}
	for _, l := range links {
		if l.passes {
			open[end{l.to, false}], open[end{l.from, true}] = true, true
		} else {
			rest = append(rest, l)
		}
	}
	for {
		failing, best := map[end]int{}, fault{}
		for _, l := range rest {
			failing[end{l.to, false}]++
			failing[end{l.from, true}]++
		}
		most := 1
		for _, outgoing := range []bool{false, true} { // firewalls mostly filter what comes in, so that wins a tie
			for _, l := range rest {
				e := end{l.to, false}
				if outgoing {
					e = end{l.from, true}
				}
				if !open[e] && failing[e] > most {
					most, best = failing[e], fault{l, e.at, outgoing}
				}
			}
		}
		if best.at == nil {
			return faults, rest
		}
		faults = append(faults, best)
		rest = slices.DeleteFunc(rest, func(l link) bool {
			// An MTU holds both ways, and an older version knows only that a round trip fails.
			both := l.kind == largePackets || l.kind == gossipUDP && (l.from.survey == nil || l.to.survey == nil)
			return l.to == best.at && (both || !best.outgoing) || l.from == best.at && (both || best.outgoing)
		})
	}
}

// blockedPaths gives one entry for each firewall, however many ports it closes, and one for each narrow link. Boards
// with the same rules share an entry.
func blockedPaths(f fleet, known causes) (all causes) {
	var walls []fault
	var between causes
	// Packets for a board whose address another has taken reach either of them.
	astray := func(b *board) bool {
		return slices.ContainsFunc(known, func(c cause) bool {
			return c.Check == "address/shared" && slices.Contains(c.hides, b)
		})
	}
	telling := slices.DeleteFunc(f.links(), func(l link) bool { return astray(l.from) || astray(l.to) })
	for _, links := range groups(telling, func(l link) [2]int { return [2]int{int(l.kind), l.port} }) {
		faults, rest := locate(links)
		if links[0].kind != largePackets {
			walls = append(walls, faults...)
		} else if len(faults) > 0 {
			all = append(all, f.narrow(faults))
		}
		if len(rest) > 0 {
			between = append(between, f.betweenBoards(rest))
		}
	}
	slices.SortStableFunc(walls, func(a, b fault) int {
		return cmp.Or(cmp.Compare(a.at.Name, b.at.Name), cmp.Compare(a.kind, b.kind))
	})
	byBoard := groups(walls, func(w fault) *board { return w.at })
	for _, alike := range groups(byBoard, func(rules []fault) string { return blocks(rules, "") }) {
		all = append(all, f.firewall(alike))
	}
	// One link may be closed to several ports.
	for _, same := range groups(between, func(c cause) string { return strings.Join(c.Boards, " ") }) {
		c := same[0]
		for _, more := range same[1:] {
			c.Text, c.Help = c.Text+"; "+more.Text, append(c.Help, more.Help[1:]...)
			c.out, c.hides, c.splits = append(c.out, more.out...), append(c.hides, more.hides...), c.splits || more.splits
		}
		all = append(all, c)
	}
	return all
}

// blocks words the rules of one firewall.
func blocks(rules []fault, who string) string {
	ports := map[bool][]string{}
	for _, r := range rules {
		ports[r.outgoing] = append(ports[r.outgoing], fmt.Sprintf("%s port %d", r.protocol(), r.port))
	}
	var parts []string
	if in := ports[false]; len(in) > 0 {
		parts = append(parts, "incoming traffic to "+join(in)+" of "+who)
	}
	if out := ports[true]; len(out) > 0 {
		parts = append(parts, "outgoing traffic from "+who+" to "+join(out))
	}
	return "a firewall blocks " + strings.Join(parts, ", and ")
}

const firewallHelp = "let it through in the firewall's saved rules; with nftables, this works until the next boot"

func (f fleet) firewall(alike [][]fault) (c cause) {
	var boards []*board
	for _, rules := range alike {
		boards = append(boards, rules[0].at)
	}
	names := namesOf(boards)
	c.Finding = finding("port", Broken, names, blocks(alike[0], join(names)), firewallHelp)
	for _, r := range alike[0] {
		c.Help = append(c.Help, on(names, f.accept(r.link, r.outgoing)))
		f.hinders(&c, r.kind, boards)
	}
	return c
}

// hinders notes the symptoms of blocked traffic at these boards.
func (f fleet) hinders(c *cause, kind traffic, boards []*board) {
	if kind == peerTCP || kind == largePackets && anyVoter(boards) {
		c.out, c.splits = boards, true
	}
	if kind == gossipTCP || kind == largePackets {
		if c.hides = boards; slices.Contains(boards, f.asker) {
			c.hides = f.boards
		}
	}
}

// accept returns the nftables command that opens a port, to the fleet's network alone if that is known.
func (f fleet) accept(l link, outgoing bool) string {
	chain, side, network := "input", "saddr", ""
	if outgoing {
		chain, side = "output", "daddr"
	}
	if n, ok := f.network(); ok && n.Addr().Is4() {
		network = fmt.Sprintf("ip %s %s ", side, n)
	} else if ok {
		network = fmt.Sprintf("ip6 %s %s ", side, n)
	}
	return fmt.Sprintf("nft insert rule inet filter %s %s%s dport %d accept", chain, network,
		strings.ToLower(l.protocol()), l.port)
}

// network returns the smallest prefix with the addresses of all living boards. It is a /24 or a /64 at least, because
// DHCP moves boards.
func (f fleet) network() (n netip.Prefix, ok bool) {
	for _, b := range f.where(func(b *board) bool { return b.Alive }) {
		a, err := netip.ParseAddr(b.Address)
		if a = a.WithZone(""); err != nil || n.IsValid() && n.Addr().Is4() != a.Is4() {
			return n, false
		}
		if !n.IsValid() {
			n, _ = a.Prefix(min(64, a.BitLen()-8))
		}
		for !n.Contains(a) {
			n, _ = n.Addr().Prefix(n.Bits() - 1)
		}
	}
	return n, n.IsValid()
}

func (f fleet) narrow(faults []fault) (c cause) {
	var boards []*board
	for _, x := range faults {
		boards = append(boards, x.at)
	}
	names := namesOf(boards)
	c.Finding = finding("port/large", Broken, names, "large packets get lost between "+join(names)+" and the other "+
		"boards: "+agree(names, "its switch port has", "their switch ports have")+" a smaller MTU",
		largeHelp(faults[0].link)...)
	f.hinders(&c, largePackets, boards)
	return c
}

// largeHelp has a ping that fills an Ethernet packet.
func largeHelp(l link) []string {
	const help = "set one MTU on all boards, switches and tunnels"
	to, err := netip.ParseAddr(l.to.Address)
	if err != nil {
		return []string{help}
	}
	size := 1452
	if to.Is4() {
		size = 1472
	}
	return []string{help + "; this gets answers once that is so",
		on([]string{l.from.Name}, fmt.Sprintf("ping -c 3 -M do -s %d %s", size, to))}
}

// betweenBoards is the entry for links of one kind that no single board accounts for.
func (f fleet) betweenBoards(links []link) (c cause) {
	l := links[0]
	var ends []*board
	for _, x := range links {
		ends = append(ends, x.from, x.to)
	}
	ends = f.where(func(b *board) bool { return slices.Contains(ends, b) })
	c.Finding = finding("port", Broken, namesOf(ends),
		fmt.Sprintf("%s does not reach %s port %d of %s", l.from.Name, l.protocol(), l.port, l.to.Name),
		"look for a firewall on either board or between them; with nftables, this works until the next boot",
		on([]string{l.to.Name}, f.accept(l, false)))
	if l.kind == largePackets {
		c.Check, c.Help = "port/large", largeHelp(l)
		c.Text = fmt.Sprintf("large packets get lost between %s and %s: a link between them has a smaller MTU",
			l.from.Name, l.to.Name)
	}
	if len(ends) > 2 {
		c.Text += ". More paths between " + join(namesOf(ends)) + " fail in the same way"
	}
	f.hinders(&c, l.kind, ends)
	return c
}

// openPaths is the all-clear, which needs fresh probes that all passed.
func openPaths(f fleet) []Finding {
	probers := f.where(func(b *board) bool { return b.survey != nil })
	if len(probers) < 2 || len(f.where(etcdDown)) > 0 ||
		slices.ContainsFunc(f.links(), func(l link) bool { return !l.passes }) {
		return nil
	}
	return []Finding{finding("port", Fine, nil, boards(len(probers))+" reach each other's ports")}
}
