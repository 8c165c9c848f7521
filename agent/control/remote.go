package control

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// DirectoryPath is the path of [GetDirectory].
const DirectoryPath = "/v1/directory"

// Directory tells a machine outside the fleet, such as a laptop, where the boards are. A board can provide it without a
// quorum.
type Directory struct {
	Boards    []Whereabouts `json:"boards"`    // the responding board comes first
	Endpoints []string      `json:"endpoints"` // the members' client URLs
	Manifest  []byte        `json:"manifest"`  // see [Access.Manifest]
	// Early is true if the caller has authenticated with the new secret of a rotation, which the members are not using
	// yet.
	Early bool `json:"early,omitempty"`
	// Cluster is the ID of the board's cluster, and Quorum is true if a quorum has recently responded to the board.
	Cluster string `json:"cluster,omitempty"`
	Quorum  bool   `json:"quorum,omitempty"`
	// BadDisk is true if the board's disk is full, read-only or failing, and Left is true if the board has left the
	// fleet.
	BadDisk bool `json:"bad_disk,omitempty"`
	Left    bool `json:"left,omitempty"`
	// Keys are the Ed25519 public keys that the boards have presented, by board ID. A board proves in every handshake
	// that it owns its key.
	Keys map[string][]byte `json:"keys,omitempty"`
}

// Whereabouts says where a board was last seen.
type Whereabouts struct {
	ID      string `json:"id"`
	Name    string `json:"name"`
	Address string `json:"address"`
	Alive   bool   `json:"alive"`
}

// NewRemoteClient returns a client for the agent on another machine. It returns the transport's errors unchanged. Its
// timeout is long enough for the transport to search for a board twice.
func NewRemoteClient(transport http.RoundTripper) *Client {
	return &Client{http: &http.Client{Transport: transport, Timeout: 90 * time.Second}}
}

// FleetTransport leads from another machine to the boards.
type FleetTransport interface {
	http.RoundTripper
	// LogIn is called before each request. It may ask for a password, so the request's timeout begins only afterwards.
	LogIn(context.Context) error
	// Target returns the board that gets the command's changes, or the zero value if no board has answered yet.
	Target() Whereabouts
}

// NewLoginClient is NewRemoteClient for a transport that may need a login, and may lose its connection for a while. note
// is told when the client begins to wait for that.
func NewLoginClient(fleet FleetTransport, note func(text string)) *Client {
	c := NewRemoteClient(fleet)
	c.fleet, c.note = fleet, note
	return c
}

// BoardHeader is the header in which the transport of a remote client names the board that sent a response.
const BoardHeader = "Muster-Board"

// fromBoard prefixes an error with the name of the board that sent the response. It returns nil, or an error from the
// local agent, unchanged.
func fromBoard(resp *http.Response, err error) error {
	if name := resp.Header.Get(BoardHeader); name != "" && err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return err
}

// Repeatable reports whether a request can safely be retried on any board. That is the case if it only reads, its
// response fits into memory, and it is not part of [Client.AcrossGaps].
func Repeatable(r *http.Request) bool {
	return r.Method == http.MethodGet && !strings.HasPrefix(r.URL.Path, "/v1/snapshots/") &&
		r.Context().Value(sameBoard{}) == nil
}
