package control

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
)

// SalvageWithResult is like [Client.Salvage], but also returns what the agent has found out about the data.
func (c *Client) SalvageWithResult(ctx context.Context, what Outside, packed io.Reader,
	tell func(Difference)) (Restored, error) {
	encoded, err := json.Marshal(what)
	if err != nil {
		return Restored{}, fmt.Errorf("internal error: cannot encode the salvage request to the agent: %w", err)
	}
	return c.differences(ctx, salvagePath, io.MultiReader(bytes.NewReader(encoded), packed), tell)
}
