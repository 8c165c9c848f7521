package control

import (
	"context"
	"net/http"
	"net/url"
)

// LostWrites reports an archive entry with committed writes that the running cluster lacks.
type LostWrites struct {
	Board   string `json:"board"` // ID of the board that holds the entry
	Name    string `json:"name"`  // of that board
	Archive string `json:"archive"`
	Keys    *int   `json:"keys"` // null: not counted yet
	// Salvage and Restore are the commands that list the keys and write the missing ones back, on that board. Dismiss
	// ends the report, on any board.
	Salvage string `json:"salvage"`
	Restore string `json:"restore"`
	Dismiss string `json:"dismiss"`
}

// Dismisser is an Agent that can end a report of lost writes.
type Dismisser interface {
	DismissLostWrites(ctx context.Context, archive string) error
}

const dismissPath = "/v1/lost-writes/dismiss"

func handleDismiss(mux *http.ServeMux, d Dismisser) {
	mux.HandleFunc("POST "+dismissPath, func(w http.ResponseWriter, r *http.Request) {
		taken(w, "", d.DismissLostWrites(r.Context(), r.URL.Query().Get("archive")))
	})
}

// DismissLostWrites ends the report on an archive entry, on all boards. No data is changed.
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
