package control

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
)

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

// LogReader is an Agent that can read the log of any board that is online.
type LogReader interface {
	Logs(context.Context, LogQuery) (LogPage, error)
}

const logsPath = "/v1/logs"

func handleLogs(mux *http.ServeMux, l LogReader) {
	mux.HandleFunc("GET "+logsPath, func(w http.ResponseWriter, r *http.Request) {
		values := r.URL.Query()
		line, err := strconv.Atoi(values.Get("line"))
		if err != nil {
			http.Error(w, "line: "+err.Error(), http.StatusBadRequest)
			return
		}
		page, err := l.Logs(r.Context(), LogQuery{Board: values.Get("board"), Previous: values.Get("previous") == "true",
			After: LogCursor{values.Get("run"), line}})
		reply(w, page, err)
	})
}

// Logs returns a part of a board's log. It never uses the status socket.
func (c *Client) Logs(ctx context.Context, q LogQuery) (LogPage, error) {
	values := url.Values{"board": {q.Board}, "previous": {strconv.FormatBool(q.Previous)}, "run": {q.After.Run},
		"line": {strconv.Itoa(q.After.Line)}}
	return call[LogPage](ctx, c, http.MethodGet, logsPath+"?"+values.Encode(), nil)
}
