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

// Collector is an Agent that can fetch the dossier of any living board.
type Collector interface {
	Dossier(ctx context.Context, board string) (Dossier, error)
}

const dossierPath = "/v1/dossier"

func handleDossier(mux *http.ServeMux, c Collector) {
	mux.HandleFunc("GET "+dossierPath, func(w http.ResponseWriter, r *http.Request) {
		d, err := c.Dossier(r.Context(), r.URL.Query().Get("board"))
		reply(w, d, err)
	})
}

// Dossier fetches the dossier of the board with that ID through this one. It takes up to ten seconds.
func (c *Client) Dossier(ctx context.Context, board string) (Dossier, error) {
	return call[Dossier](ctx, c, http.MethodGet, dossierPath+"?board="+url.QueryEscape(board), nil)
}
