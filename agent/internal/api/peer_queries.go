package api

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/agent/internal/peer"
	"muster/bootstrap"
	"muster/internal/problem"
)

// PeerQuery is a request to another board on the operator's behalf, or the answer to one. The request asks for a report
// or forwards a command.
type PeerQuery struct {
	Consult        string                  `json:"consult"` // queryAsk, queryProbe or queryAnswer
	Number         uint64                  `json:"number"`  // random ID of the question
	Report         *control.Report         `json:"report,omitempty"`
	Recover        *ForwardedRecovery      `json:"recover,omitempty"` // queryAsk: a command instead of a question
	Expel          *ForwardedExpulsion     `json:"expel,omitempty"`   // likewise
	Refusal        *string                 `json:"refusal,omitempty"` // queryAnswer: why the request was refused, or ""
	Refused        *problem.Fields         `json:"refused,omitempty"` // the fields of Refusal
	RecoverySource *control.RecoverySource `json:"heir,omitempty"`    // queryAnswer: a forwarded recovery's snapshot
	Probe          bool                    `json:"probe,omitempty"`   // queryAsk: send Connectivity after the report
	Connectivity   *control.Connectivity   `json:"survey,omitempty"`
	// The receiver stores the certificates and the choice about access control before it answers.
	Certificates applications.Register `json:"certificates,omitempty"`
	Access       control.AccessChoice  `json:"access,omitzero"`
}

// PeerQueries is the message kind of [PeerQuery].
var PeerQueries = peer.Kind[PeerQuery]{Key: "consult", Printable: true}

const (
	queryAsk    = "ask"
	queryProbe  = "probe" // a datagram that asks for Connectivity alone
	queryAnswer = "answer"
)

// Call implements peer.Exchange. The probe results are a call of their own, with the same number as the report.
func (c PeerQuery) Call() (id string, isAnswer bool) {
	return fmt.Sprint(c.Number, c.Consult == queryProbe || c.Connectivity != nil), c.Consult == queryAnswer
}

// Answer answers another board. The loop calls it, so it does not wait.
func (s *Server) Answer(to string, q PeerQuery) {
	reply := func(a PeerQuery) {
		kind := PeerQueries
		if q.Consult == queryProbe {
			kind = kind.ByDatagram()
		}
		a.Consult, a.Number = queryAnswer, q.Number
		s.router.Post(to, kind, a)
	}
	refuse := func(p problem.Problem) { reply(PeerQuery{Refusal: new(p.Text()), Refused: p.Fields()}) }
	request := func(o Request) {
		ctx, cancel := context.WithTimeout(context.Background(), questionTimeout)
		defer cancel()
		// After any other error the other board has given up too.
		if err := s.give(ctx, o); err == nil || errors.Is(err, problem.ErrRefused) {
			refuse(problem.Refused(err))
		}
	}
	if q.Probe || q.Consult == queryProbe {
		s.probe(q.Number, func(connectivity control.Connectivity) {
			connectivity.Failed = connectivity.Failed[:min(len(connectivity.Failed), 1)] // it must fit a small datagram
			reply(PeerQuery{Connectivity: &connectivity})
		})
	}
	switch {
	case q.Consult != queryAsk:
	case q.Recover != nil:
		go func() {
			ctx, cancel := context.WithTimeout(context.Background(), recoveryTimeout)
			defer cancel()
			var by control.RecoverySource
			if err := s.takeRecovery(ctx, *q.Recover, &by); err == nil || errors.Is(err, problem.ErrRefused) {
				p := problem.Refused(err)
				answer := PeerQuery{Refusal: new(p.Text()), Refused: p.Fields()}
				if by.Snapshot != nil {
					answer.RecoverySource = &by
				}
				reply(answer)
			}
		}()
	case q.Expel == nil:
		reply(PeerQuery{Report: new(s.Report())})
	case !slices.Contains(q.Expel.Boards, to):
		refuse(problem.RequestRefused.Found("internal error: an expel request can only be forwarded by a board that is " +
			"being expelled"))
	case bootstrap.StillLooks(s.view.Load().State):
		// The loop would put the request off for longer than the other board waits.
		refuse(justStarted())
	default:
		go request(Request{Kind: bootstrap.RequestExpel, Check: q.Expel.Check, Expelled: q.Expel.Boards})
	}
}

// forwardRequest sends a command to another board. If that board refuses, it returns an error: see [problem.Refused].
func (s *Server) forwardRequest(ctx context.Context, to string, q PeerQuery) error {
	_, err := s.forwardQuery(ctx, to, q, questionTimeout)
	return err
}

// forwardQuery is forwardRequest with a time limit of its own, and also returns the answer.
func (s *Server) forwardQuery(ctx context.Context, to string, q PeerQuery, limit time.Duration) (PeerQuery, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	q.Consult, q.Number = queryAsk, rand.Uint64()
	a, err := s.router.Call(ctx, to, PeerQueries, q)
	if a.Refusal == nil {
		return a, errors.Join(errUnanswered, err)
	}
	return a, a.Refused.Refusal(*a.Refusal).On(to).Err()
}

// queryAll runs ask for all living boards at once. It returns their reports, and the IDs of those for which ask has
// none. Boards that have left only get the question.
func (s *Server) queryAll(ctx context.Context, q PeerQuery,
	ask func(ctx context.Context, board string, q PeerQuery) *control.Report) (reports []control.Report,
	silent []string, err error) {
	living := make(chan []string, 1)
	select {
	case s.RollCalls <- living:
	case <-time.After(questionTimeout):
		return nil, nil, errors.New("the agent is busy. Try again") // the loop would not take the answers either
	}
	boards, peers := <-living, s.view.Load().State.Peers
	var mu sync.Mutex
	var asking sync.WaitGroup
	for _, board := range slices.Compact(slices.Sorted(slices.Values(boards))) {
		if slices.ContainsFunc(peers, func(p bootstrap.Peer) bool { return p.ID == board && p.Left }) {
			s.router.Post(board, PeerQueries, q)
			continue
		}
		asking.Go(func() {
			r := ask(ctx, board, q)
			mu.Lock()
			defer mu.Unlock()
			if r == nil {
				silent = append(silent, board)
			} else {
				reports = append(reports, *r)
			}
		})
	}
	asking.Wait()
	slices.Sort(silent)
	return reports, silent, nil
}

// askReport returns a board's report, or nil.
func (s *Server) askReport(ctx context.Context, board string, q PeerQuery) *control.Report {
	asked := time.Now()
	a, _ := s.router.Call(ctx, board, PeerQueries, q) // the board is listed as silent
	if r := a.Report; r != nil {
		// Assume that the board read its clock halfway through the round trip.
		r.Board, r.Ahead = board, r.Clock.Sub(asked.Add(time.Since(asked)/2)).Round(100*time.Millisecond).Seconds()
	}
	return a.Report
}
