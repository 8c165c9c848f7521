package control

import "muster/internal/rollout"

// BoardProfile gives a command on another machine what a command on the board would read from the disk.
type BoardProfile struct {
	File    string          `json:"file"`    // the profile file with all defaults, without the secret
	Overlay rollout.Overlay `json:"overlay"` // the settings revision that the board is using
}
