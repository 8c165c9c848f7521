package control

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
)

// Dossier is one board's part of a bug report. It holds no secret and no user data. The board's documents are passed on
// as they are, so that those of a newer version stay whole.
type Dossier struct {
	Status   json.RawMessage   `json:"status"`   // as that board sees it
	State    json.RawMessage   `json:"state"`    // what its decision rests on
	Events   json.RawMessage   `json:"events"`   // all that it keeps
	Settings map[string]string `json:"settings"` // in force
	Versions map[string]string `json:"versions"`
	Log      []json.RawMessage `json:"log"` // the recent lines of agent and etcd, the oldest first
}

// Collector is an Agent that can fetch the bug report of any living board.
type Collector interface {
	Dossier(ctx context.Context, board string) (Dossier, error)
}

const bugReportPath = "/v1/dossier"

func handleBugReport(mux *http.ServeMux, c Collector) {
	mux.HandleFunc("GET "+bugReportPath, func(w http.ResponseWriter, r *http.Request) {
		d, err := c.Dossier(r.Context(), r.URL.Query().Get("board"))
		reply(w, d, err)
	})
}

// Dossier fetches the bug report of the board with that ID through this one. It takes up to ten seconds.
func (c *Client) Dossier(ctx context.Context, board string) (Dossier, error) {
	return call[Dossier](ctx, c, http.MethodGet, bugReportPath+"?board="+url.QueryEscape(board), nil)
}
