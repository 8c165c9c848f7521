package api

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"muster/agent/control"
	"muster/agent/events"
	"muster/bootstrap"
)

// firstView is how long a reader waits for the first decision after a start.
const firstViewTimeout = 5 * time.Second

// Server answers on the sockets. It is all that their goroutines and the loop share: a publication that the loop makes
// and nobody changes, and the orders that wait for the loop.
type Server struct {
	view      atomic.Pointer[View]
	decided   chan struct{} // closed when there is a publication
	Orders    chan Order
	Questions chan Question
	Started   time.Time
	Run       string // a random number of this run
	EventLog  *events.Log
	clients   clientCache
}

func NewServer() *Server {
	return &Server{decided: make(chan struct{}), Orders: make(chan Order), Questions: make(chan Question)}
}

// Publish makes a publication visible. The loop alone calls it.
func (s *Server) Publish(v *View) {
	if s.view.Swap(v) == nil {
		close(s.decided)
	}
}

// Current returns the last publication; nil before the first.
func (s *Server) Current() *View { return s.view.Load() }

// awaitView returns the present publication.
func (s *Server) awaitView() (*View, error) {
	select {
	case <-s.decided:
		return s.view.Load(), nil
	case <-time.After(firstViewTimeout):
		return nil, errors.New("the agent has not decided anything yet")
	}
}

// Status asks the cluster now and joins what it says with the present publication.
func (s *Server) Status(ctx context.Context) (control.Status, error) {
	v, err := s.awaitView()
	if err != nil {
		return control.Status{}, err
	}
	answer := v.queryCluster(ctx, &s.clients)
	// Asking may have taken seconds, in which this board has gone on.
	return s.view.Load().status(answer), nil
}

// Explain tells what the present decision rests on.
func (s *Server) Explain(context.Context) (control.Explanation, error) {
	v, err := s.awaitView()
	if err != nil {
		return control.Explanation{}, err
	}
	return v.explain(), nil
}

// State returns the state that the present decision rests on.
func (s *Server) State(context.Context) (any, error) {
	v, err := s.awaitView()
	if err != nil {
		return nil, err
	}
	return v.State, nil
}

// Access tells how a client on this board reaches the cluster.
func (s *Server) Access(context.Context) (control.Access, error) {
	v, err := s.awaitView()
	if err != nil {
		return control.Access{}, err
	}
	access := v.access()
	if v.Backups != nil {
		access.Manifest = v.Backups.Manifest()
	}
	return access, nil
}

// Events returns what happened after an event.
func (s *Server) Events(_ context.Context, after uint64) ([]control.Event, error) {
	return s.EventLog.After(after), nil
}

// Order hands an order to the loop and waits for its answer.
func (s *Server) Order(ctx context.Context, kind bootstrap.Order) (refusal string, err error) {
	return s.submit(ctx, Order{Kind: kind})
}

func (s *Server) submit(ctx context.Context, o Order) (refusal string, err error) {
	o.Answer = make(chan string, 1)
	select {
	case s.Orders <- o:
	case <-ctx.Done():
		return "", ctx.Err()
	}
	select {
	case refusal = <-o.Answer:
		return refusal, nil
	case <-ctx.Done():
		return "", ctx.Err()
	}
}
