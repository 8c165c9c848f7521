package control

import "muster/bootstrap"

// Operations lists the fleet's resumable operations, such as restores and deletions, as one board has recorded them.
type Operations struct {
	Board      string                `json:"board"` // the ID of the reporting board
	Operations []bootstrap.Operation `json:"orders"`
}
