package control

import "encoding/json"

// LogQuery asks for a part of one board's log.
type LogQuery struct {
	Board    string    `json:"board,omitempty"` // the board's ID, or "" for the board that gets the request
	Previous bool      `json:"previous,omitempty"`
	After    LogCursor `json:"after,omitzero"` // zero: what is left of the present run
}

// LogCursor is a position in a board's log. It stays valid when the agent restarts.
type LogCursor struct {
	Run  string `json:"run"`
	Line int    `json:"line"`
}

// LogPage is a part of a board's log, without secrets or user data.
type LogPage struct {
	// Lines are JSON objects, oldest first. Those with "from":"logs" are notes about the log, such as that lines are
	// missing.
	Lines []json.RawMessage `json:"lines"`
	Next  LogCursor         `json:"next"`           // the position after Lines
	More  bool              `json:"more,omitempty"` // further lines are already waiting
}
