package control

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"muster/bootstrap"
)

// Forgetting is the order to stop listing boards that are gone for good.
type Forgetting struct {
	Boards []string `json:"boards"` // by name or ID
}

// Forgotten answers a Forgetting.
type Forgotten struct {
	Boards []string `json:"boards"` // by name
}

// Forgetter is an Agent that can forget boards.
type Forgetter interface {
	// Forget wraps ErrRefused if one of the boards may be on, or may hold a seat.
	Forget(context.Context, Forgetting) (Forgotten, error)
}

func handleForget(mux *http.ServeMux, f Forgetter) {
	mux.HandleFunc("POST "+orderPath(bootstrap.OrderForget), func(w http.ResponseWriter, r *http.Request) {
		var order Forgetting
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxOrder)).Decode(&order); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		done, err := f.Forget(r.Context(), order)
		reply(w, done, err)
	})
}

// Forget takes boards off the lists of all boards. The error wraps ErrRefused, with the reason, if one of them may be
// on or may hold a seat; then none is forgotten.
func (c *Client) Forget(ctx context.Context, order Forgetting) (done Forgotten, err error) {
	body, err := json.Marshal(order)
	if err != nil {
		return done, fmt.Errorf("order the agent to forget: %w", err)
	}
	return done, c.post(ctx, bootstrap.OrderForget, bytes.NewReader(body), &done)
}

// AnnounceEject has the agent tell the fleet that it is about to end for good. Errors as with Status.
func (c *Client) AnnounceEject(ctx context.Context) error {
	return c.post(ctx, bootstrap.OrderEject, nil, nil)
}
