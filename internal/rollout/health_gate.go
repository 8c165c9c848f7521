package rollout

import "time"

// Gate is the health gate, as the profile sets it.
type Gate struct {
	HealthyFor time.Duration `json:"healthy_for"` // 0: by the kind of change
	Timeout    time.Duration `json:"timeout"`     // from the agent's start
	// Probation follows the gate of a package. It is below 0 for none, and 0 from a version that knows no probation.
	Probation time.Duration `json:"probation,omitempty"`
}

// Of fills in the default. A new program or kernel can fail later than a new setting.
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
