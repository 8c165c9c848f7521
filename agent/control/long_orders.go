package control

import (
	"context"

	"muster/bootstrap"
)

// LongOrders lists the fleet's resumable operations, such as restores and deletions, as one board has recorded them.
type LongOrders struct {
	Board  string                `json:"board"` // the ID of the reporting board
	Orders []bootstrap.LongOrder `json:"orders"`
}

// Tracker is an Agent that reports the progress of resumable operations.
type Tracker interface {
	LongOrders(context.Context) (LongOrders, error)
}

const longOrdersPath = "/v1/orders"

// LongOrders returns the progress of the resumable operations. It returns the same errors as [Client.Status].
func (c *Client) LongOrders(ctx context.Context) (all LongOrders, err error) {
	return all, c.get(ctx, longOrdersPath, &all)
}
