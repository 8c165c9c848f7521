package control

import "encoding/json"

// Dossier is one board's part of a bug report. It contains no secrets and no user data. The board's JSON documents are
// passed on without being decoded, so that fields which a newer version has added are not lost.
type Dossier struct {
	Status   json.RawMessage   `json:"status"`   // the status as reported by that board
	State    json.RawMessage   `json:"state"`    // the input of the board's current decision
	Events   json.RawMessage   `json:"events"`   // all events that the board has stored
	Settings map[string]string `json:"settings"` // the settings that the board is using
	Versions map[string]string `json:"versions"`
	Log      []json.RawMessage `json:"log"` // recent log lines of the agent and etcd, oldest first
	// PreviousLog is the end of the previous run, as in a [LogPage].
	PreviousLog []json.RawMessage `json:"previous_log,omitempty"`
	// GoroutineLeaks is Go's profile of the agent's goroutines that can never run again. It has no arguments of calls.
	GoroutineLeaks string `json:"goroutine_leaks,omitempty"`
}
