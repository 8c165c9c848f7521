package doctor

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"muster/agent/control"
	"muster/internal/blame"
)

type (
	link  = blame.Link[*board]
	fault = blame.Fault[*board]
)

func protocol(kind blame.Traffic) string {
	if kind == blame.GossipUDP {
		return "UDP"
	}
	return "TCP"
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

// failing returns a link that fails. Of datagrams, an older version knows only that a round trip fails.
func failing(from, to *board, kind blame.Traffic, port int) link {
	return link{From: from, To: to, Kind: kind, Port: port, Result: blame.Fails,
		RoundTrip: kind == blame.GossipUDP && (from.survey == nil || to.survey == nil)}
}

// probed reads one path of a survey.
func probed(from, to *board) (all []link) {
	p := from.path(to)
	add := func(kind blame.Traffic, port int, o control.Outcome) {
		l := failing(from, to, kind, port)
		if o == control.Passed || o == control.Stalled { // a stalled connection has passed the firewall
			l.Result = blame.Passes
		}
		if o != control.NotProbed {
			all = append(all, l)
		}
	}
	add(blame.GossipTCP, to.GossipPort, p.Gossip)
	if p.UDP == control.Passed {
		add(blame.GossipUDP, to.GossipPort, p.UDP)
		add(blame.LargePackets, to.GossipPort, p.Large)
	} else if p.UDP != control.NotProbed {
		// Either the datagram or its echo was lost, and only the other board knows which.
		add(blame.GossipUDP, to.GossipPort, to.path(from).Back)
	}
	if to.answered() && !etcdDown(to) && (to.report == nil || to.in("lost-quorum") || !to.report.NeedsHelp()) {
		add(blame.ClientTCP, to.ClientPort, p.Client)
		add(blame.PeerTCP, to.PeerPort, p.Peer)
	}
	return all
}

// remembered are the failures of the background probes, where a version is too old to probe on request.
func remembered(from, to *board) (all []link) {
	if from.report == nil {
		return nil
	}
	for _, b := range from.report.Blocked {
		kind := blame.PeerTCP
		switch {
		case b.Board != to.Board, from.survey != nil && (to.survey != nil || b.Loss == "tcp"):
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
	// Packets for a board whose address another has taken reach either of them.
	astray := func(b *board) bool {
		return slices.ContainsFunc(known, func(c cause) bool {
			return c.Check == "address/shared" && slices.Contains(c.hides, b)
		})
	}
	telling := slices.DeleteFunc(f.links(), func(l link) bool {
		return astray(l.From) || astray(l.To) || byChance(l, known)
	})
	for _, links := range groups(telling, func(l link) [2]int { return [2]int{int(l.Kind), l.Port} }) {
		faults, rest := blame.Locate(links)
		if links[0].Kind != blame.LargePackets {
			walls = append(walls, faults...)
		} else if len(faults) > 0 {
			all = append(all, f.narrow(faults))
		}
		if len(rest) > 0 {
			between = append(between, f.betweenBoards(rest))
		}
	}
	slices.SortStableFunc(walls, func(a, b fault) int {
		return cmp.Or(cmp.Compare(a.At.Name, b.At.Name), cmp.Compare(a.Kind, b.Kind))
	})
	byBoard := groups(walls, func(w fault) *board { return w.At })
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
		ports[r.Outgoing] = append(ports[r.Outgoing], fmt.Sprintf("%s port %d", protocol(r.Kind), r.Port))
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
		boards = append(boards, rules[0].At)
	}
	names := namesOf(boards)
	c.Finding = finding("port", Broken, names, blocks(alike[0], join(names)), firewallHelp)
	for _, r := range alike[0] {
		c.Help = append(c.Help, on(names, f.accept(r.Link, r.Outgoing)))
		f.hinders(&c, r.Kind, boards)
	}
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

// accept returns the nftables command that opens a port, to the fleet's network alone if that is known.
func (f fleet) accept(l link, outgoing bool) string {
	n, ok := f.network()
	if !ok {
		n = netip.Prefix{}
	}
	return acceptFrom(n, l, outgoing)
}

func acceptFrom(n netip.Prefix, l link, outgoing bool) string {
	chain, side, network := "input", "saddr", ""
	if outgoing {
		chain, side = "output", "daddr"
	}
	if n.Addr().Is4() {
		network = fmt.Sprintf("ip %s %s ", side, n)
	} else if n.IsValid() {
		network = fmt.Sprintf("ip6 %s %s ", side, n)
	}
	return fmt.Sprintf("nft insert rule inet filter %s %s%s dport %d accept", chain, network,
		strings.ToLower(protocol(l.Kind)), l.Port)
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
		boards = append(boards, x.At)
	}
	names := namesOf(boards)
	c.Finding = finding("port/large", Broken, names, "large packets get lost between "+join(names)+" and the other "+
		"boards: "+agree(names, "its switch port has", "their switch ports have")+" a smaller MTU",
		largeHelp(faults[0].Link)...)
	f.hinders(&c, blame.LargePackets, boards)
	return c
}

// largeHelp has a ping that fills an Ethernet packet.
func largeHelp(l link) []string {
	const help = "set one MTU on all boards, switches and tunnels"
	to, err := netip.ParseAddr(l.To.Address)
	if err != nil {
		return []string{help}
	}
	size := 1452
	if to.Is4() {
		size = 1472
	}
	return []string{help + "; then this ping gets answers",
		on([]string{l.From.Name}, fmt.Sprintf("ping -c 3 -M do -s %d %s", size, to))}
}

// betweenBoards is the entry for links of one kind that no single board accounts for.
func (f fleet) betweenBoards(links []link) (c cause) {
	l := links[0]
	var ends []*board
	for _, x := range links {
		ends = append(ends, x.From, x.To)
	}
	ends = f.where(func(b *board) bool { return slices.Contains(ends, b) })
	c.Finding = finding("port", Broken, namesOf(ends),
		fmt.Sprintf("%s does not reach %s port %d of %s", l.From.Name, protocol(l.Kind), l.Port, l.To.Name),
		"look for a firewall on either board or between them; with nftables, this works until the next boot",
		on([]string{l.To.Name}, f.accept(l, false)))
	if l.Kind == blame.LargePackets {
		c.Check, c.Help = "port/large", largeHelp(l)
		c.Text = fmt.Sprintf("large packets get lost between %s and %s: a link between them has a smaller MTU",
			l.From.Name, l.To.Name)
	}
	if len(ends) > 2 {
		c.Text += ". More paths between " + join(namesOf(ends)) + " fail in the same way"
	}
	f.hinders(&c, l.Kind, ends)
	return c
}

// openPaths is the all-clear, which needs fresh probes that all passed.
func openPaths(f fleet) []Finding {
	probers := f.where(func(b *board) bool { return b.survey != nil && !hasLeft(b.report) })
	if len(probers) < 2 || len(f.where(etcdDown)) > 0 ||
		slices.ContainsFunc(f.links(), func(l link) bool { return l.Result == blame.Fails || losing(l.From, l.To) }) {
		return nil
	}
	return []Finding{finding("port", Fine, nil, boards(len(probers))+" reach each other's ports")}
}
