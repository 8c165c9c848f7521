package agent

import (
	"maps"
	"slices"
	"time"

	"muster/agent/internal/peer"
	"muster/bootstrap"
)

const (
	// A complaint is repeated while the fault lasts, and expires if its retraction gets lost.
	complainEvery = 20 * time.Second
	complaintTTL  = 50 * time.Second
	// mostPorts bounds a complaint: a board has two etcd ports, each with two kinds of loss.
	mostPorts = 4
)

var (
	// unreachedPorts tells a board which of its ports the sender cannot reach; none retracts an earlier message.
	unreachedPorts = peer.Kind[[]bootstrap.Port]{Key: "consult", Value: "unreached", Field: "unreached"}
	// admittedPorts says that the sender reaches these ports on no board, and so has the fault itself.
	admittedPorts = peer.Kind[[]bootstrap.Port]{Key: "consult", Value: "admitted", Field: "unreached"}.ByDatagram()
)

// complaint is such a message, and when it was sent or received.
type complaint struct {
	ports []bootstrap.Port
	at    time.Time
}

// complaints lets a board learn of a firewall in front of its own ports. Both maps are by the other board's ID.
type complaints struct{ sent, heard map[string]complaint }

// due returns the messages to send now, by board ID, given the ports that are unreachable.
func (c *complaints) due(now time.Time, unreachable map[string][]bootstrap.Port) map[string][]bootstrap.Port {
	messages := map[string][]bootstrap.Port{}
	for board := range c.sent {
		if unreachable[board] == nil {
			messages[board] = nil
			delete(c.sent, board)
		}
	}
	for board, ports := range unreachable {
		if last := c.sent[board]; slices.Equal(last.ports, ports) && now.Sub(last.at) < complainEvery {
			continue
		}
		if c.sent == nil {
			c.sent = map[string]complaint{}
		}
		c.sent[board], messages[board] = complaint{ports, now}, ports
	}
	return messages
}

// hear records another board's message.
func (c *complaints) hear(now time.Time, from string, ports []bootstrap.Port) {
	if c.heard == nil {
		c.heard = map[string]complaint{}
	}
	c.heard[from] = complaint{ports[:min(len(ports), mostPorts)], now}
}

// standing returns this board's ports that others cannot reach, each with the complaining board's ID.
func (c *complaints) standing(now time.Time) []bootstrap.Port {
	maps.DeleteFunc(c.heard, func(_ string, x complaint) bool { return now.Sub(x.at) >= complaintTTL })
	var all []bootstrap.Port
	for from, x := range c.heard {
		for _, port := range x.ports {
			port.Board = from
			all = append(all, port)
		}
	}
	slices.SortFunc(all, bootstrap.Port.Compare)
	return all
}

// complain tells other members which of their ports this board cannot reach. If it reaches nobody's, it tells all
// boards, since their own probes of this board pass. That goes by datagram, which also fits a link with a small MTU.
func (f *fleet) complain(s bootstrap.State) {
	for board, m := range f.admissions.due(s.Now, bootstrap.Admissions(s)) {
		peer.Post(f.router, board, admittedPorts, m)
	}
	for board, m := range f.complaints.due(s.Now, bootstrap.Unreachable(s)) {
		if slices.ContainsFunc(s.Peers, func(p bootstrap.Peer) bool {
			return p.ID == board && p.Alive && !p.FirstRelease()
		}) {
			peer.Post(f.router, board, unreachedPorts, m)
		}
	}
}
