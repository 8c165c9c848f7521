package control

import (
	"context"
	"io"
	"net/http"

	"muster/internal/signed"
)

// Following is a board's part in signed orders.
type Following struct {
	Arch string `json:"arch"` // as Debian names it
	// The serial numbers of the last orders that the board has followed; 0: none.
	Package int64 `json:"package"`
	Reboot  int64 `json:"reboot"`
	// Failures says why the fleet has stopped an order, and Troubles why this board cannot follow one. Both are by ID.
	Failures map[string]string `json:"failures,omitempty"`
	Troubles map[string]string `json:"troubles,omitempty"`
}

// Starter is an Agent that takes signed orders. A refusal is an error that wraps ErrRefused.
type Starter interface {
	// CheckOrder returns the public key that signed the order, if this board would start it.
	CheckOrder(context.Context, signed.Envelope) (key string, err error)
	// StartOrder takes the file of `agent rollout sign`.
	StartOrder(context.Context, io.Reader) error
}

const (
	checkOrderPath = rolloutPath + "/check"
	startOrderPath = rolloutPath + "/start"
)

func handleSignedOrders(mux *http.ServeMux, s Starter) {
	accept(mux, checkOrderPath, maxRollout, s.CheckOrder)
	mux.HandleFunc("POST "+startOrderPath, func(w http.ResponseWriter, r *http.Request) {
		err := s.StartOrder(r.Context(), r.Body)
		// A client that is still sending would see a broken pipe instead of the answer.
		_, _ = io.Copy(io.Discard, r.Body)
		reply(w, struct{}{}, err)
	})
}

// CheckOrder asks whether this board would start a signed order now, and returns the public key that signed it.
func (c *Client) CheckOrder(ctx context.Context, e signed.Envelope) (string, error) {
	return submit[string](ctx, c, checkOrderPath, e)
}

// StartOrder gives a signed order with its packages to the fleet.
func (c *Client) StartOrder(ctx context.Context, bundle io.Reader) error {
	_, err := call[struct{}](ctx, c, http.MethodPost, startOrderPath, bundle)
	return err
}
