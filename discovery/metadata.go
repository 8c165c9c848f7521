package discovery

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/hashicorp/memberlist"
)

// MaxMetadata is the number of bytes that a board's metadata may take, which is memberlist's limit for a node.
const MaxMetadata = memberlist.MetaMaxSize

// Metadata is what a board tells about itself in gossip: a JSON object, of which only this is read here. The rest is
// for those who use it.
type Metadata struct {
	Board string // board ID, 16 hex digits
	Life  string // random ID born with the data directory; "" not known
	Name  string // for reading only
	Seq   uint64 // of two updates from one board, the one with the higher number is current
	text  string // all of it
	// proves says that the board answers questions: see liveness_challenge.go. One that does not is far too old, and is
	// listed unasked so that the agent can warn of it.
	proves bool
	// hasMember says that the board has a member: see liveness_vouch.go.
	hasMember bool
}

// Text is the whole metadata, as its board wrote it.
func (b Metadata) Text() []byte { return []byte(b.text) }

// ReadMetadata parses a board's metadata. It returns an error if the text is longer than MaxMetadata bytes or has no
// well-formed board ID.
func ReadMetadata(text []byte) (Metadata, error) {
	if len(text) > MaxMetadata {
		return Metadata{}, fmt.Errorf("the gossip metadata is %d bytes long, but the limit is %d", len(text), MaxMetadata)
	}
	var said struct {
		Board  string `json:"b"`
		Life   string `json:"l"`
		Name   string `json:"n"`
		Seq    uint64 `json:"q"`
		Proves bool   `json:"5"`
		Member string `json:"m"`
		// Without fields of their own, package encoding/json would take these keys for the ones above.
		B, L, M, N, Q json.RawMessage
	}
	if err := json.Unmarshal(text, &said); err != nil {
		return Metadata{}, fmt.Errorf("cannot read gossip metadata: %w", err)
	}
	b := Metadata{Board: said.Board, Life: said.Life, Name: said.Name, Seq: said.Seq, text: string(text),
		proves: said.Proves, hasMember: said.Member != ""}
	if !isBoardID(b.Board) {
		return Metadata{}, fmt.Errorf("cannot read gossip metadata: board ID %q is not 16 hex digits", b.Board)
	}
	b.Life, b.Name = printable(b.Life, MaxMetadata), printable(b.Name, MaxMetadata)
	return b, nil
}

func isBoardID(s string) bool { return len(s) == 16 && strings.Trim(s, "0123456789abcdef") == "" }

// Peer is another board, as gossip knows it.
type Peer struct {
	Metadata
	Address netip.Addr
	Port    int // gossip port
	Alive   bool
	Since   time.Time // of the last change of Alive, by our own clock
	Doubled bool      // two living boards show this ID, in different lives
}

// Message is what another board sent to us.
type Message struct {
	From    string // board ID
	Payload []byte
	Shared  bool // it came by push/pull state exchange, not by Send
}

// ReceivedBeacon is a beacon: a board that showed itself by mDNS. It proves nothing,
// anybody on the network can send one.
type ReceivedBeacon struct {
	Cluster     string
	Fingerprint string // of the fleet secret, truncated
	Board       string
	Name        string
	Address     netip.Addr
	Seen        time.Time // last seen
	Replaced    [replacedShown]Replaced
}

// Rejection is a sender whose packets or streams were refused.
type Rejection struct {
	Address netip.Addr
	Why     string
	Count   int
	Last    time.Time
}
