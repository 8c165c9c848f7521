package control

import (
	"context"

	"muster/bootstrap"
)

// Forgetting is a request to stop listing boards that are permanently offline.
type Forgetting struct {
	Boards []string `json:"boards"` // their names or IDs
}

// Forgotten is the response to [Forgetting].
type Forgotten struct {
	Boards []string `json:"boards"` // their names
}

// Forgetter is an Agent that can remove boards from the fleet's lists.
type Forgetter interface {
	// Forget returns an error that wraps ErrRefused if one of the boards may be online, or may still be a member.
	Forget(context.Context, Forgetting) (Forgotten, error)
}

// Forget removes boards from the list on every board. If one of them may be online or may still be a member, none is
// removed, and the error wraps ErrRefused and gives the reason.
func (c *Client) Forget(ctx context.Context, request Forgetting) (done Forgotten, err error) {
	return give[Forgotten](ctx, c, bootstrap.RequestForget, request)
}

// AnnounceEject asks the agent to tell the fleet that it is about to stop permanently. It returns the same errors as
// [Client.Status].
func (c *Client) AnnounceEject(ctx context.Context) error {
	return c.post(ctx, bootstrap.RequestEject, nil, nil)
}
