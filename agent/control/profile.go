package control

import (
	"context"

	"muster/internal/rollout"
)

// BoardProfile is what a command on a board reads from its disk, for a command on another machine.
type BoardProfile struct {
	File    string          `json:"file"`    // the profile file with all defaults, without the line of the secret
	Overlay rollout.Overlay `json:"overlay"` // the edition in force
}

// Profiler is an Agent that tells its profile.
type Profiler interface {
	Profile(context.Context) (BoardProfile, error)
}

const profilePath = "/v1/profile"

// Profile reads the board's profile. Errors as with Status.
func (c *Client) Profile(ctx context.Context) (p BoardProfile, err error) {
	return p, c.get(ctx, profilePath, &p)
}
