package control

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"

	"muster/agent/postgresql/decision"
)

// Promotion is a request to make a board the primary of PostgreSQL.
type Promotion struct {
	Board string `json:"board"` // its name or ID
	Check bool   `json:"check"` // only describe the board, and change nothing
}

// Promoter is an Agent that can choose PostgreSQL's primary.
type Promoter interface {
	// Promote returns once the choice is stored. Its error wraps ErrRefused if there is a primary, or if the board cannot
	// become one.
	Promote(context.Context, Promotion) (decision.Choice, error)
}

const promotePath = "/v1/postgresql/promote"

// Promote calls [Promoter.Promote].
func (c *Client) Promote(ctx context.Context, request Promotion) (decision.Choice, error) {
	body, _ := json.Marshal(request) // encoding a string and a flag cannot fail
	return call[decision.Choice](ctx, c, http.MethodPost, promotePath, bytes.NewReader(body))
}
