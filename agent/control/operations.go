package control

import (
	"context"

	"muster/bootstrap"
)

// Operations lists the fleet's resumable operations, such as restores and deletions, as one board has recorded them.
type Operations struct {
	Board      string                `json:"board"` // the ID of the reporting board
	Operations []bootstrap.Operation `json:"orders"`
}

// Tracker is an Agent that reports the progress of resumable operations.
type Tracker interface {
	Operations(context.Context) (Operations, error)
}

const operationsPath = "/v1/orders"

// Operations returns the progress of the resumable operations. It returns the same errors as [Client.Status].
func (c *Client) Operations(ctx context.Context) (all Operations, err error) {
	return all, c.get(ctx, operationsPath, &all)
}
