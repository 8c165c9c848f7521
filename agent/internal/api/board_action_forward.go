package api

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"time"

	"muster/agent/control"
	"muster/agent/internal/peer"
	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/signed"
)

// How long a board waits for another one's state, and for it to accept an action.
const actionStateTimeout, actionTimeout = bugReportTimeout, rootPatience + bugReportTimeout

// actionMessage forwards a signed action to its board, or without one asks for that board's state.
type actionMessage struct {
	Number   uint64           `json:"number"`
	Board    control.BoardRef `json:"board,omitzero"`
	Signed   *signed.Envelope `json:"signed,omitempty"`
	Withdraw bool             `json:"withdraw,omitempty"`

	Answer  bool            `json:"answer,omitempty"`
	State   []byte          `json:"state,omitempty"` // compressed JSON, because it grows with the fleet
	Failure string          `json:"failure,omitempty"`
	Refused *problem.Fields `json:"refused,omitempty"` // set if Failure is a refusal
}

// boardActions is not Printable, because that would change the signed text.
var boardActions = peer.Kind[actionMessage]{Key: "recall", Value: "action", Field: "action", Workers: 4}

func (m actionMessage) Call() (id string, isAnswer bool) { return fmt.Sprint(m.Number), m.Answer }

// ActionState handles [control.GetActionState].
func (s *Server) ActionState(ctx context.Context, board control.BoardRef) (state control.ActionState, err error) {
	v, err := s.awaitView()
	if err != nil {
		return state, err
	}
	if v.isSelf(board) {
		return s.ownActionState(ctx)
	}
	answer, err := s.forwardAction(ctx, v, actionMessage{Board: board}, actionStateTimeout)
	if err != nil {
		return state, err
	}
	r, err := gzip.NewReader(bytes.NewReader(answer.State))
	if err != nil {
		return state, err
	}
	return state, json.NewDecoder(io.LimitReader(r, maxBugReport)).Decode(&state)
}

// Act handles [control.Act].
func (s *Server) Act(ctx context.Context, r control.ActionRequest) error {
	v, err := s.awaitView()
	if err != nil {
		return err
	}
	if v.isSelf(r.Board) {
		return s.actHere(ctx, r.Signed, r.Withdraw)
	}
	_, err = s.forwardAction(ctx, v, actionMessage{Board: r.Board, Signed: &r.Signed, Withdraw: r.Withdraw}, actionTimeout)
	return err
}

// isSelf also accepts a former ID, because a claim changes the ID of the board that a laptop is following. A clone
// answers to the original's ID, under which its own directory lists it, only together with its address.
func (v *View) isSelf(board control.BoardRef) bool {
	self := v.State.Self
	if board.Address != "" && board.Address != self.Address {
		return false
	}
	return board.ID == "" || board.ID == v.GossipID || slices.Contains(self.Was, board.ID) ||
		board.ID == self.ID && board.Address != ""
}

func (s *Server) forwardAction(ctx context.Context, v *View, m actionMessage, limit time.Duration) (actionMessage, error) {
	names := bootstrap.BoardNames(v.State)
	i := slices.IndexFunc(v.State.Peers, func(p bootstrap.Peer) bool {
		return p.Alive && (p.ID == m.Board.ID || p.Was != "" && p.Was == m.Board.ID) &&
			cmp.Or(m.Board.Address, p.Address) == p.Address
	})
	if i < 0 {
		return m, fmt.Errorf("%s is offline", cmp.Or(names[m.Board.ID], m.Board.ID))
	}
	to := v.State.Peers[i]
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	m.Number = rand.Uint64()
	answer, err := s.router.Call(ctx, to.ID, boardActions, m)
	switch {
	case err != nil:
		return m, fmt.Errorf("cannot forward the request to %s: %w", names[to.ID], err)
	case answer.Refused != nil:
		return m, answer.Refused.Refusal(quote.Printable(answer.Failure)).On(to.ID).Err()
	case answer.Failure != "":
		return m, fmt.Errorf("%s reports: %s", names[to.ID], quote.Printable(answer.Failure))
	}
	return answer, nil
}

// serveAction answers another board. It never forwards the message further.
func (s *Server) serveAction(to string, m actionMessage) {
	ctx, cancel := context.WithTimeout(context.Background(), actionTimeout)
	defer cancel()
	state, err := s.answerAction(ctx, m)
	answer := actionMessage{Number: m.Number, Answer: true, State: state}
	if p := problem.Refused(err); p.ID != "" {
		answer.Failure, answer.Refused = p.Text(), p.Fields()
	} else if err != nil {
		answer.Failure = err.Error()
	}
	s.router.Post(to, boardActions, answer)
}

func (s *Server) answerAction(ctx context.Context, m actionMessage) (compressedState []byte, err error) {
	v, err := s.awaitView()
	switch {
	case err != nil:
		return nil, err
	case !v.isSelf(m.Board):
		return nil, fmt.Errorf("the request for %s has reached another board with the same ID. Send it from a "+
			"computer that can connect to that address", m.Board.Address)
	case m.Signed != nil:
		return nil, s.actHere(ctx, *m.Signed, m.Withdraw)
	}
	state, err := s.ownActionState(ctx)
	if err != nil {
		return nil, err
	}
	document, err := json.Marshal(state)
	return compress(document), err
}
