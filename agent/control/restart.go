package control

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"

	"muster/bootstrap"
)

// Restarter is an [Agent] that distinguishes whether or not the caller is waiting for a restart that it has requested.
type Restarter interface {
	// RestartAwaited is like Agent.Request with bootstrap.RequestRestart, for a caller that waits for the restart.
	RestartAwaited(context.Context) (refusal string, err error)
}

// RestartAwaited is like Restart, for a caller that waits until the restart is over. A leader then waits only briefly
// to see whether other boards want to restart first.
func (c *Client) RestartAwaited(ctx context.Context) error {
	return c.post(ctx, bootstrap.RequestRestart, strings.NewReader(`{"awaited":true}`), nil)
}

func handleRestart(mux *http.ServeMux, a Agent) {
	mux.HandleFunc("POST "+commandPath(bootstrap.RequestRestart), func(w http.ResponseWriter, r *http.Request) {
		var request struct {
			Awaited bool `json:"awaited"`
		}
		_ = json.NewDecoder(http.MaxBytesReader(w, r.Body, maxRequest)).Decode(&request) // the body is optional
		if restarter, ok := a.(Restarter); ok && request.Awaited {
			refusal, err := restarter.RestartAwaited(r.Context())
			taken(w, refusal, err)
			return
		}
		refusal, err := a.Request(r.Context(), bootstrap.RequestRestart)
		taken(w, refusal, err)
	})
}
