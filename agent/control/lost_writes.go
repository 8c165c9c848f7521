package control

import (
	"context"
	"net/http"
	"net/url"
)

// LostWrites reports an archive entry that contains committed writes which are missing from the running cluster.
type LostWrites struct {
	Board   string `json:"board"` // the ID of the board that has the entry
	Name    string `json:"name"`  // the name of that board
	Archive string `json:"archive"`
	Keys    *int   `json:"keys"` // nil if the keys have not been counted yet
	// Salvage is the command that lists the keys, and Restore the one that writes the missing keys back. Both are for
	// the board that has the entry. Dismiss is the command that closes the report, and works on any board.
	Salvage string `json:"salvage"`
	Restore string `json:"restore"`
	Dismiss string `json:"dismiss"`
}

// Dismisser is an Agent that can close a report of lost writes.
type Dismisser interface {
	DismissLostWrites(ctx context.Context, archive string) error
}

const dismissPath = "/v1/lost-writes/dismiss"

func handleDismiss(mux *http.ServeMux, d Dismisser) {
	mux.HandleFunc("POST "+dismissPath, func(w http.ResponseWriter, r *http.Request) {
		taken(w, "", d.DismissLostWrites(r.Context(), r.URL.Query().Get("archive")))
	})
}

// DismissLostWrites closes the report about an archive entry on all boards. It does not change any data.
func (c *Client) DismissLostWrites(ctx context.Context, archive string) error {
	resp, err := c.do(ctx, http.MethodPost, dismissPath+"?archive="+url.QueryEscape(archive), nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusOK {
		return nil
	}
	return failure(resp)
}
