package rollout

import "time"

// Gate has the profile's settings for the health check that a board must pass after a change.
type Gate struct {
	// HealthyFor is how long the board must stay healthy. 0 selects the default for the kind of change.
	HealthyFor time.Duration `json:"healthy_for"`
	// Timeout is how long the board may take to become healthy, counted from the start of the agent.
	Timeout time.Duration `json:"timeout"`
	// Probation is the length of the rollback window that follows the health check of a package. It is negative if
	// there is no such window, and 0 in a note.json that was stored without one.
	Probation time.Duration `json:"probation,omitempty"`
}

// Of returns the settings with the default of HealthyFor filled in for a kind of change. Packages and reboots are
// checked for longer, because a new program or kernel can take longer to fail than a new setting.
func (g Gate) Of(kind Kind) Gate {
	switch {
	case g.HealthyFor > 0:
	case kind == Settings:
		g.HealthyFor = 30 * time.Second
	default:
		g.HealthyFor = 2 * time.Minute
	}
	return g
}
