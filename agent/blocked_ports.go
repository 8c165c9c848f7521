package agent

import (
	"maps"
	"slices"
	"time"

	"muster/agent/internal/peer"
	"muster/bootstrap"
)

const (
	// A report is repeated while the fault lasts, and expires if its retraction gets lost.
	portReportEvery = 20 * time.Second
	portReportTTL   = 50 * time.Second
	// mostPorts bounds a report: a board has two etcd ports, each with two kinds of loss.
	mostPorts = 4
)

var (
	// unreachedPorts tells a board which of its ports the sender cannot reach; none retracts an earlier message.
	unreachedPorts = peer.Kind[[]bootstrap.Port]{Key: "consult", Value: "unreached", Field: "unreached"}
	// admittedPorts says that the sender reaches these ports on no board, and so has the fault itself.
	admittedPorts = peer.Kind[[]bootstrap.Port]{Key: "consult", Value: "admitted", Field: "unreached"}.ByDatagram()
)

// portReport is a list of unreachable ports, with the time at which it was sent or received.
type portReport struct {
	ports []bootstrap.Port
	at    time.Time
}

// portReports lets a board learn of a firewall in front of its own ports. Both maps are by the other board's ID.
type portReports struct{ sent, heard map[string]portReport }

// due returns the messages to send now, by board ID, given the ports that are unreachable.
func (c *portReports) due(now time.Time, unreachable map[string][]bootstrap.Port) map[string][]bootstrap.Port {
	messages := map[string][]bootstrap.Port{}
	for board := range c.sent {
		if unreachable[board] == nil {
			messages[board] = nil
			delete(c.sent, board)
		}
	}
	for board, ports := range unreachable {
		if last := c.sent[board]; slices.Equal(last.ports, ports) && now.Sub(last.at) < portReportEvery {
			continue
		}
		if c.sent == nil {
			c.sent = map[string]portReport{}
		}
		c.sent[board], messages[board] = portReport{ports, now}, ports
	}
	return messages
}

// hear records another board's message.
func (c *portReports) hear(now time.Time, from string, ports []bootstrap.Port) {
	if c.heard == nil {
		c.heard = map[string]portReport{}
	}
	c.heard[from] = portReport{ports[:min(len(ports), mostPorts)], now}
}

// active returns this board's ports that others cannot reach, each with the reporting board's ID.
func (c *portReports) active(now time.Time) []bootstrap.Port {
	maps.DeleteFunc(c.heard, func(_ string, x portReport) bool { return now.Sub(x.at) >= portReportTTL })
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

// reportBlockedPorts tells other members which of their ports this board cannot reach. If it cannot reach any member,
// it tells all boards, because their own probes of this board succeed. That report is sent as a datagram, so that it
// also passes a link with a small MTU.
func (f *fleet) reportBlockedPorts(s bootstrap.State) {
	for board, m := range f.admissions.due(s.Now, bootstrap.Admissions(s)) {
		f.router.Post(board, admittedPorts, m)
	}
	for board, m := range f.portReports.due(s.Now, bootstrap.Unreachable(s)) {
		if slices.ContainsFunc(s.Peers, func(p bootstrap.Peer) bool { return p.ID == board && p.Alive }) {
			f.router.Post(board, unreachedPorts, m)
		}
	}
}
