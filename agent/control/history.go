package control

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// Moment is a state in the cluster's history that can still be read.
type Moment struct {
	Revision int64          `json:"revision"`
	Ago      *time.Duration `json:"ago"` // when the board saw the cluster at that revision; nil: it did not
}

// Historian is an Agent that can restore from the cluster's history.
type Historian interface {
	// Moment checks a revision. With 0 it finds the last one that is known to be at least ago old. The error wraps
	// ErrRefused if the history does not have it.
	Moment(ctx context.Context, revision int64, ago time.Duration) (Moment, error)
}

const historyPath = "/v1/history"

func handleHistory(mux *http.ServeMux, h Historian) {
	mux.HandleFunc("GET "+historyPath, func(w http.ResponseWriter, r *http.Request) {
		revision, rerr := strconv.ParseInt(r.URL.Query().Get("revision"), 10, 64)
		ago, aerr := time.ParseDuration(r.URL.Query().Get("ago"))
		if err := errors.Join(rerr, aerr); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		m, err := h.Moment(r.Context(), revision, ago)
		reply(w, m, err)
	})
}

// Moment asks the agent for a state in the cluster's history; see [Historian].
func (c *Client) Moment(ctx context.Context, revision int64, ago time.Duration) (Moment, error) {
	query := url.Values{"revision": {fmt.Sprint(revision)}, "ago": {ago.String()}}
	return call[Moment](ctx, c, http.MethodGet, historyPath+"?"+query.Encode(), nil)
}

// Source names the old data, for messages.
func (r Restoring) Source() string {
	switch {
	case r.FromHistory():
		return fmt.Sprintf("revision %d", r.Revision)
	case r.Revision > 0:
		return fmt.Sprintf("revision %d of %s", r.Revision, r.From)
	}
	return r.From
}

// FromHistory reports whether the old data is the running cluster's own history.
func (r Restoring) FromHistory() bool { return r.Revision > 0 && r.From == "" }
