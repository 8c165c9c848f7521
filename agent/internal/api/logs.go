package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"muster/agent/control"
	"muster/agent/internal/peer"
	"muster/agent/logs"
	"muster/bootstrap"
	"muster/internal/quote"
)

// logMessage asks a board for a part of its log. The answer sets one of the last two fields.
type logMessage struct {
	Number  uint64           `json:"number"`
	Query   control.LogQuery `json:"query,omitzero"`
	Gzip    []byte           `json:"gzip,omitempty"` // a control.LogPage
	Failure string           `json:"failure,omitempty"`
}

var logMessages = peer.Kind[logMessage]{Key: "recall", Value: "logs", Field: "logs", Workers: 2}

func (m logMessage) Call() (id string, isAnswer bool) {
	return fmt.Sprint(m.Number), m.Gzip != nil || m.Failure != ""
}

// logTimeout covers a send in each direction.
const logTimeout = 5 * time.Second

// UseLog makes the server answer from this store, which may be nil. Call it before serving.
func (s *Server) UseLog(store *logs.Store) {
	if s.logs = store; store != nil {
		store.Hide(s.secrets)
	}
}

// Logs handles [control.GetLogs]. A request for this board's log needs no view, so it works while the loop is stuck.
func (s *Server) Logs(ctx context.Context, q control.LogQuery) (page control.LogPage, err error) {
	if q.Board == "" {
		return s.ownLog(q)
	}
	v, err := s.awaitView()
	if err != nil {
		return page, err
	}
	if q.Board == v.State.Self.ID {
		return s.ownLog(q)
	}
	if !slices.ContainsFunc(v.State.Peers, func(p bootstrap.Peer) bool { return p.ID == q.Board && p.Alive }) {
		return page, errors.New("that board is offline")
	}
	ctx, cancel := context.WithTimeout(ctx, logTimeout)
	defer cancel()
	m, err := s.router.Call(ctx, q.Board, logMessages, logMessage{Number: rand.Uint64(), Query: q})
	if err != nil {
		return page, fmt.Errorf("that board does not respond: %w", err)
	}
	if m.Failure != "" {
		return page, errors.New(quote.Printable(m.Failure))
	}
	document, err := decompress(m.Gzip)
	if err != nil {
		return page, err
	}
	return page, json.Unmarshal(document, &page)
}

func (s *Server) ownLog(q control.LogQuery) (control.LogPage, error) {
	if s.logs == nil {
		return control.LogPage{}, errors.New("this agent does not keep a log")
	}
	return s.logs.Read(q)
}

func (s *Server) serveLog(to string, m logMessage) {
	page, err := s.ownLog(m.Query)
	if err == nil {
		document, _ := json.Marshal(page) // its lines are valid JSON
		err = s.router.Send(to, logMessages, logMessage{Number: m.Number, Gzip: compress(document)})
	}
	if err != nil {
		s.router.Post(to, logMessages, logMessage{Number: m.Number, Failure: err.Error()})
	}
}
