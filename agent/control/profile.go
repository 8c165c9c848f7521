package control

import (
	"context"

	"muster/internal/rollout"
)

// BoardProfile gives a command on another machine what a command on the board would read from the disk.
type BoardProfile struct {
	File    string          `json:"file"`    // the profile file with all defaults, without the secret
	Overlay rollout.Overlay `json:"overlay"` // the settings revision that the board is using
}

// Profiler is an Agent that can report its profile.
type Profiler interface {
	Profile(context.Context) (BoardProfile, error)
}

const profilePath = "/v1/profile"

// Profile returns the board's profile. It returns the same errors as [Client.Status].
func (c *Client) Profile(ctx context.Context) (p BoardProfile, err error) {
	return p, c.get(ctx, profilePath, &p)
}
