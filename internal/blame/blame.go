// Package blame works out which board is blocking a port. One failed probe does not show which end is at fault, so
// [Locate] looks at all paths, each open, blocked or unknown, and explains the failures with as few boards as possible.
// A board calls it with its own probes, and doctor with those of all boards.
package blame

import (
	"fmt"
	"slices"
)

// Traffic is a kind of packets between boards.
type Traffic int

// The kinds, in the order in which they are shown.
const (
	GossipTCP Traffic = iota
	GossipUDP
	ClientTCP
	PeerTCP
	LargePackets
)

// Protocol returns "TCP" or "UDP".
func (t Traffic) Protocol() string {
	if t == GossipUDP {
		return "UDP"
	}
	return "TCP"
}

// Result is what the probes of a link have shown.
type Result int

// The results.
const (
	Unknown Result = iota // no probe has shown either
	Open
	Blocked
)

// Link is one kind of traffic from one board to another.
type Link[Board comparable] struct {
	From, To  Board
	Kind      Traffic
	Port      int
	Result    Result
	RoundTrip bool // the probe cannot tell which direction fails
}

// Failure words a blocked link between boards with these names, for status and doctor alike.
func (l Link[Board]) Failure(from, to string) string {
	switch {
	case l.Kind == LargePackets:
		return fmt.Sprintf("TCP port %d on %s accepts connections, but large packets to or from %s seem "+
			"to get lost",
			l.Port, to, from)
	case l.RoundTrip:
		return fmt.Sprintf("UDP packets to port %d are being lost between %s and %s", l.Port, from, to)
	}
	return fmt.Sprintf("%s cannot reach %s port %d on %s", from, l.Kind.Protocol(), l.Port, to)
}

// End is one side of a board's firewall.
type End[Board comparable] struct {
	At       Board
	Outgoing bool
}

// Fault is an end that accounts for failing links, with the first of them.
type Fault[Board comparable] struct {
	End[Board]
	Link[Board]
}

func (l Link[Board]) ends() [2]End[Board] { return [2]End[Board]{{l.To, false}, {l.From, true}} }

// Locate explains the failing links of one kind by as few boards as possible. An end is at fault if no link passes
// there, at least two fail, and more fail than are unknown. The rest fail somewhere between their two boards. Firewalls
// mostly filter what comes in, so the receiver is their first suspect, and is blamed in a tie.
func Locate[Board comparable](links []Link[Board]) (faults []Fault[Board], rest []Link[Board]) {
	passing, unknown := count(links, Open), count(links, Unknown)
	rest = slices.DeleteFunc(slices.Clone(links), func(l Link[Board]) bool { return l.Result != Blocked })
	for {
		failing, most, best := count(rest, Blocked), 1, Fault[Board]{}
		for side := range 2 {
			for _, l := range rest {
				if e := l.ends()[side]; passing[e] == 0 && failing[e] > max(most, unknown[e]) {
					most, best = failing[e], Fault[Board]{e, l}
				}
			}
		}
		if most == 1 {
			return faults, rest
		}
		faults, rest = append(faults, best), slices.DeleteFunc(rest, best.explains)
	}
}

func (e End[Board]) explains(l Link[Board]) bool {
	both := l.RoundTrip || l.Kind == LargePackets // an MTU holds both ways
	return l.To == e.At && (both || !e.Outgoing) || l.From == e.At && (both || e.Outgoing)
}

func count[Board comparable](links []Link[Board], r Result) map[End[Board]]int {
	n := map[End[Board]]int{}
	for _, l := range links {
		for _, e := range l.ends() {
			if l.Result == r {
				n[e]++
			}
		}
	}
	return n
}
