package control

import (
	"context"
	"net/http"
	"net/url"

	"muster/internal/signed"
)

// BoardRef names the board that a signed action is for.
type BoardRef struct {
	ID      string `json:"id"`                // "" is the board that is asked
	Address string `json:"address,omitempty"` // tells twins apart, which have the same ID; "": any
}

// ActionState is what a laptop needs to sign an action for a board, and to follow it.
type ActionState struct {
	Status  Status         `json:"status"`
	Target  signed.Target  `json:"target"`
	Keys    []string       `json:"owner_keys"`
	Service bool           `json:"service"` // the agent runs as the service, so root's units are there
	Root    signed.Outcome `json:"root"`    // of the last action that root has received in this boot
}

// ActionRequest carries a signed action to its board.
type ActionRequest struct {
	Board  BoardRef        `json:"board"`
	Signed signed.Envelope `json:"signed"`
	// Withdraw takes the action back. That stops a reboot which is still waiting, and the outcome tells whether it did.
	Withdraw bool `json:"withdraw,omitempty"`
}

// Actor is an Agent that accepts signed actions for one board. It forwards what concerns another board.
type Actor interface {
	ActionState(context.Context, BoardRef) (ActionState, error)
	// Act returns once the board has accepted the action. If the board refuses it, the error wraps ErrRefused.
	Act(context.Context, ActionRequest) error
}

const actionPath = "/v1/action"

func handleActions(mux *http.ServeMux, a Actor) {
	mux.HandleFunc("GET "+actionPath, func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		state, err := a.ActionState(r.Context(), BoardRef{ID: query.Get("board"), Address: query.Get("address")})
		reply(w, state, err)
	})
	accept(mux, actionPath, maxRequest, func(ctx context.Context, r ActionRequest) (struct{}, error) {
		return struct{}{}, a.Act(ctx, r)
	})
}

// ActionState returns the state of a board, whichever board is asked.
func (c *Client) ActionState(ctx context.Context, board BoardRef) (ActionState, error) {
	query := url.Values{"board": {board.ID}, "address": {board.Address}}
	return call[ActionState](ctx, c, http.MethodGet, actionPath+"?"+query.Encode(), nil)
}

// Act sends a signed action to its board, and returns once that board has accepted it.
func (c *Client) Act(ctx context.Context, r ActionRequest) error {
	_, err := submit[struct{}](ctx, c, actionPath, r)
	return err
}
