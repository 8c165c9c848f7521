package control

import (
	"fmt"
	"strconv"
)

// Connectivity is the result of a connectivity check that a board has run on request. It fits into one small datagram, so
// that it arrives even where TCP connections or large packets do not.
type Connectivity struct {
	Board string `json:"board"` // the ID of the board that ran the check
	// Paths has the results by the ID of the probed board. A member also probes its own peer port.
	Paths map[string]Path `json:"paths"`
	// Quorum says whether a linearizable read through the board's own member succeeded. It is nil if the board is not a
	// voter, or if the result is unknown.
	Quorum *bool `json:"quorum,omitempty"`
	// NoAddress is true if the board no longer has the address that the other boards use for it.
	NoAddress bool `json:"no_address,omitempty"`
	// NoEndpoint is true if the board cannot connect to its own local endpoint, although the endpoint is listening.
	NoEndpoint bool `json:"no_endpoint,omitempty"`
	// Failed lists the connections that could not be opened. Only the first of them is sent to another board.
	Failed []Attempt `json:"failed,omitempty"`
}

// Attempt describes a TCP connection that has failed.
type Attempt struct {
	To    string `json:"to"`              // the address and port
	Route string `json:"route,omitempty"` // the interface, and the router if there is one
	Error string `json:"error"`           // the operating system's error message
}

// Outcome is the result of one probe.
type Outcome byte

// The outcomes of a probe. Their numbers are sent between boards, so the order must not change.
const (
	NotProbed Outcome = iota
	Passed
	Dropped  // there was no response
	Rejected // the machine responded that nothing listens on the port
	Stalled  // the connection opened, but nothing responded on it
)

// Path has the results of one board's probes of another board.
type Path struct {
	Gossip Outcome // a TCP connection to the gossip port
	UDP    Outcome // a small datagram and its echo
	Large  Outcome // a full-sized datagram and its small echo
	Back   Outcome // datagrams from the other board to this one
	Client Outcome
	Peer   Outcome
	// Host is Passed if the machine responds on a port that does not belong to Muster. It is probed only if the packet
	// loss could not be measured.
	Host Outcome
	// Lost is the percentage of round trips that failed, and is always below 100. It is valid only if Counted is true.
	Lost    int
	Counted bool
}

func (p *Path) outcomes() []*Outcome {
	return []*Outcome{&p.Gossip, &p.UDP, &p.Large, &p.Back, &p.Client, &p.Peer}
}

// MarshalText writes one digit for each outcome. A digit for Host follows if the host was probed or the loss was
// measured, and two digits for Lost follow if the loss was measured.
func (p Path) MarshalText() (text []byte, _ error) {
	for _, o := range p.outcomes() {
		text = append(text, '0'+byte(*o))
	}
	if p.Host != NotProbed || p.Counted {
		text = append(text, '0'+byte(p.Host))
	}
	if p.Counted {
		text = fmt.Appendf(text, "%02d", p.Lost)
	}
	return text, nil
}

// UnmarshalText is the inverse of MarshalText. It ignores further digits, which a later version may add.
func (p *Path) UnmarshalText(text []byte) error {
	outcomes := p.outcomes()
	if len(text) < len(outcomes) {
		return fmt.Errorf("internal error: a board sent an invalid result of its port test: %q has fewer than %d "+
			"outcomes", text, len(outcomes))
	}
	for i, o := range outcomes {
		*o = Outcome(text[i] - '0')
	}
	more := text[len(outcomes):]
	if len(more) > 0 {
		p.Host = Outcome(more[0] - '0')
	}
	if len(more) > 2 {
		lost, err := strconv.Atoi(string(more[1:3]))
		p.Lost, p.Counted = lost, err == nil
	}
	return nil
}

// Listed describes a board as the requesting board sees it, whether or not it has responded.
type Listed struct {
	Board      string `json:"board"` // the board's ID
	Name       string `json:"name"`
	Address    string `json:"address"`
	Alive      bool   `json:"alive"` // according to gossip, which takes seconds to detect a failure
	Voter      bool   `json:"voter"` // it is a voter, even if its etcd is not running
	GossipPort int    `json:"gossip_port"`
	ClientPort int    `json:"client_port"`
	PeerPort   int    `json:"peer_port"`
	Member     string `json:"member,omitempty"` // its member ID, from its last gossip metadata
}

// Distress is the message that a board broadcasts when it has no usable address.
type Distress struct {
	Board string `json:"board"` // the board's ID
	// Why says why the board has no address. It is "" if the board has an address, but another board uses the same one.
	Why string `json:"why"`
	// Help is the remedy. It has no commands, and its steps would not fit into the datagram.
	Help      string   `json:"help"`
	Addresses []string `json:"addresses"` // all addresses that the machine currently has
}
