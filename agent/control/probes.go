package control

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
)

// Survey is what a board found when it probed its fleet on request. It fits one small datagram, so that it arrives
// where streams or large packets do not.
type Survey struct {
	Board string `json:"board"` // its ID
	// Paths are by the ID of the probed board. A member also probes its own peer port.
	Paths map[string]Path `json:"paths"`
	// Quorum says whether a linearizable read through its own member succeeded; nil: it has no voter, or cannot tell.
	Quorum *bool `json:"quorum,omitempty"`
	// NoAddress says that the board has lost the address at which the others know it.
	NoAddress bool `json:"no_address,omitempty"`
	// NoEndpoint says that the board cannot connect to its own local endpoint, although that listens.
	NoEndpoint bool `json:"no_endpoint,omitempty"`
	// Failed are the connections that could not be opened. Only the first is sent to another board.
	Failed []Attempt `json:"failed,omitempty"`
}

// Attempt is the evidence of a TCP connection that has failed.
type Attempt struct {
	To    string `json:"to"`              // address and port
	Route string `json:"route,omitempty"` // the interface, and the router if there is one
	Error string `json:"error"`           // in the system's words
}

// Outcome is the result of one probe.
type Outcome byte

// The outcomes. Their order is the wire format.
const (
	NotProbed Outcome = iota
	Passed
	Dropped  // no answer
	Rejected // the machine answers that nothing listens
	Stalled  // the connection opens, and nothing answers on it
)

// Path is what one board reaches of another.
type Path struct {
	Gossip Outcome // the gossip port over TCP
	UDP    Outcome // a small datagram and its echo
	Large  Outcome // a full-sized datagram and its small echo
	Back   Outcome // the other board's datagrams to this one
	Client Outcome
	Peer   Outcome
	// Host is Passed if the machine answers at a port that is not Muster's. It is probed only if no loss was counted.
	Host Outcome
	// Lost is the percentage of round trips that fail, below 100, if they were Counted.
	Lost    int
	Counted bool
}

func (p *Path) outcomes() []*Outcome {
	return []*Outcome{&p.Gossip, &p.UDP, &p.Large, &p.Back, &p.Client, &p.Peer}
}

// MarshalText writes a digit for each outcome. Host and two digits for Lost follow only if there is either.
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

// Listed is a board as the one that asked knows it, whether it answered or not.
type Listed struct {
	Board      string `json:"board"` // its ID
	Name       string `json:"name"`
	Address    string `json:"address"`
	Alive      bool   `json:"alive"` // by gossip, which takes seconds to miss a board
	Voter      bool   `json:"voter"` // it has a seat, whether its etcd runs or not
	GossipPort int    `json:"gossip_port"`
	ClientPort int    `json:"client_port"`
	PeerPort   int    `json:"peer_port"`
	Member     string `json:"member,omitempty"` // its member's ID, by its last badge
}

// Distress is the call of a board that has no usable address.
type Distress struct {
	Board     string   `json:"board"` // its ID
	Why       string   `json:"why"`   // why it lacks an address; "": it has one, which another board uses too
	Help      string   `json:"help"`
	Addresses []string `json:"addresses"` // all that the machine has now
}

// Surveyor is an agent that can have its fleet probed.
type Surveyor interface {
	// Survey is Agent.Reports with Reports.Surveys.
	Survey(context.Context) (Reports, error)
}

func handleReports(mux *http.ServeMux, a Agent) {
	mux.HandleFunc("GET "+reportsPath, func(w http.ResponseWriter, r *http.Request) {
		ask := a.Reports
		if s, ok := a.(Surveyor); ok && r.URL.Query().Has("probe") {
			ask = s.Survey
		}
		said, err := ask(r.Context())
		reply(w, said, err)
	})
}

// Survey is Reports, and has every board probe its paths to others now. It takes up to seven seconds. An older agent
// answers without surveys.
func (c *Client) Survey(ctx context.Context) (r Reports, err error) {
	return r, c.get(context.WithValue(ctx, mayRead{}, true), reportsPath+"?probe", &r)
}
