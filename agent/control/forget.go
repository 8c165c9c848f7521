package control

import (
	"context"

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

// Forget takes boards off the lists of all boards. The error wraps ErrRefused, with the reason, if one of them may be
// on or may hold a seat; then none is forgotten.
func (c *Client) Forget(ctx context.Context, order Forgetting) (done Forgotten, err error) {
	return give[Forgotten](ctx, c, bootstrap.OrderForget, order)
}

// AnnounceEject has the agent tell the fleet that it is about to end for good. Errors as with Status.
func (c *Client) AnnounceEject(ctx context.Context) error {
	return c.post(ctx, bootstrap.OrderEject, nil, nil)
}
