package control

import (
	"context"
	"net/http"
)

// DirectoryPath is the route of the [Directory].
const DirectoryPath = "/v1/directory"

// Directory tells a machine that is no board where the fleet is. Giving it needs no quorum.
type Directory struct {
	Boards    []Whereabouts `json:"boards"`    // the one that answers first
	Endpoints []string      `json:"endpoints"` // client URLs of members
	Manifest  []byte        `json:"manifest"`  // as in [Access]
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

// NewRemoteClient returns a client that reads another machine's agent. The transport sets the time limits, and its
// errors are passed on as they are.
func NewRemoteClient(transport http.RoundTripper) *Client {
	return &Client{http: &http.Client{Transport: transport}}
}
