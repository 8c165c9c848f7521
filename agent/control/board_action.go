package control

import "muster/internal/signed"

// BoardRef names the board that a signed action is for.
type BoardRef struct {
	ID      string `json:"id"`                // "" is the board that is asked
	Address string `json:"address,omitempty"` // tells twins apart, which have the same ID; "": any
}

// ActionState is what a laptop needs to sign an action for a board, and to follow it.
type ActionState struct {
	Status  Status         `json:"status"`
	Target  signed.Target  `json:"target"`
	Keys    []string       `json:"owner_keys"`
	Service bool           `json:"service"` // the agent runs as the service, so root's units are there
	Root    signed.Outcome `json:"root"`    // of the last action that root has received in this boot
}

// ActionRequest carries a signed action to its board.
type ActionRequest struct {
	Board  BoardRef        `json:"board"`
	Signed signed.Envelope `json:"signed"`
	// Withdraw takes the action back. That stops a reboot which is still waiting, and the outcome tells whether it did.
	Withdraw bool `json:"withdraw,omitempty"`
}
