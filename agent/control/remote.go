package control

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// DirectoryPath is the route of the [Directory].
const DirectoryPath = "/v1/directory"

// Directory tells a machine that is no board where the fleet is. Giving it needs no quorum.
type Directory struct {
	Boards    []Whereabouts `json:"boards"`    // the one that answers first
	Endpoints []string      `json:"endpoints"` // client URLs of members
	Manifest  []byte        `json:"manifest"`  // as in [Access]
	// Orders says that the board takes orders from other machines. 0.2.0 and earlier versions do not.
	Orders bool `json:"orders,omitempty"`
	// Early says that the caller has the next secret, with which the members do not serve yet.
	Early bool `json:"early,omitempty"`
	// Cluster is the ID of the board's cluster, and Quorum says that a quorum has answered it recently. 0.2.0 and earlier
	// versions tell neither.
	Cluster string `json:"cluster,omitempty"`
	Quorum  bool   `json:"quorum,omitempty"`
	// BadDisk says that the board's disk is full, read-only or failing, and Left that the board has left the fleet. 0.3.0
	// and earlier versions tell neither.
	BadDisk bool `json:"bad_disk,omitempty"`
	Left    bool `json:"left,omitempty"`
	// Keys are the Ed25519 keys that the boards have shown, by ID. A board proves its own in every handshake.
	Keys map[string][]byte `json:"keys,omitempty"`
}

// Whereabouts is where a board was last seen.
type Whereabouts struct {
	ID      string `json:"id"`
	Name    string `json:"name"`
	Address string `json:"address"`
	Alive   bool   `json:"alive"`
}

// RemoteHandler answers machines that are no boards. Like StatusHandler it takes no orders.
func RemoteHandler(a Agent, directory func(context.Context) (Directory, error)) *http.ServeMux {
	mux := StatusHandler(a)
	answer(mux, DirectoryPath, directory)
	return mux
}

// NewRemoteClient returns a client of another machine's agent. The transport's errors are passed on as they are. The
// time limit leaves it room to search for a board twice.
func NewRemoteClient(transport http.RoundTripper) *Client {
	return &Client{http: &http.Client{Transport: transport, Timeout: 90 * time.Second}}
}

// BoardHeader is the header in which the transport of a remote client names the board that an answer came from.
const BoardHeader = "Muster-Board"

// fromBoard adds the board's name to an error in its answer. It changes neither nil nor an error of the local agent.
func fromBoard(resp *http.Response, err error) error {
	if name := resp.Header.Get(BoardHeader); name != "" && err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return err
}

// Repeatable reports whether a request only reads, and has an answer that fits into memory.
func Repeatable(r *http.Request) bool {
	return r.Method == http.MethodGet && !strings.HasPrefix(r.URL.Path, snapshotsPath+"/")
}
