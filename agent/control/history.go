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

// Moment is a revision in the cluster's history that can still be read.
type Moment struct {
	Revision int64 `json:"revision"`
	// Ago is how long ago the board last saw the cluster at this revision. It is nil if the board has no record of
	// that.
	Ago *time.Duration `json:"ago"`
}

// Historian is an Agent that can restore keys from the cluster's history.
type Historian interface {
	// Moment checks that a revision can still be read. If revision is 0, it finds the latest revision that is known to
	// be at least as old as ago. The error wraps ErrRefused if the history does not have such a revision.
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

// Moment asks the agent to check or find a revision in the cluster's history. See [Historian].
func (c *Client) Moment(ctx context.Context, revision int64, ago time.Duration) (Moment, error) {
	query := url.Values{"revision": {fmt.Sprint(revision)}, "ago": {ago.String()}}
	return call[Moment](ctx, c, http.MethodGet, historyPath+"?"+query.Encode(), nil)
}

// Source describes the data that the keys are restored from, for use in messages.
func (r Restoring) Source() string {
	switch {
	case r.FromHistory():
		return fmt.Sprintf("revision %d", r.Revision)
	case r.Revision > 0:
		return fmt.Sprintf("revision %d of %s", r.Revision, r.From)
	}
	return r.From
}

// FromHistory reports whether the keys are restored from the running cluster's own history.
func (r Restoring) FromHistory() bool { return r.Revision > 0 && r.From == "" }
