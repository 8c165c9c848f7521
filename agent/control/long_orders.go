package control

import (
	"context"

	"muster/bootstrap"
)

// LongOrders is what a board knows of the fleet's restores, deletions and other orders of several steps.
type LongOrders struct {
	Board  string                `json:"board"` // the ID of the board that answers
	Orders []bootstrap.LongOrder `json:"orders"`
}

// Tracker is an Agent that tells how far the long orders are.
type Tracker interface {
	LongOrders(context.Context) (LongOrders, error)
}

const longOrdersPath = "/v1/orders"

// LongOrders reads how far the long orders are. Errors as with Status.
func (c *Client) LongOrders(ctx context.Context) (all LongOrders, err error) {
	return all, c.get(ctx, longOrdersPath, &all)
}
