package agent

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
const firstView = 5 * time.Second

// server answers on the sockets. It is all that their goroutines and the loop share: a publication that the loop makes
// and nobody changes, and the orders that wait for the loop.
type server struct {
	publication atomic.Pointer[publication]
	decided     chan struct{} // closed when there is a publication
	orders      chan order
	consults    chan consult
	started     time.Time
	run         string // a random number of this run
	eventLog    *events.Log
	kept        connections
}

func newServer() *server {
	return &server{decided: make(chan struct{}), orders: make(chan order), consults: make(chan consult)}
}

// show makes a publication visible. The loop alone calls it.
func (s *server) show(v *publication) {
	if s.publication.Swap(v) == nil {
		close(s.decided)
	}
}

// current returns the last publication; nil before the first.
func (s *server) current() *publication { return s.publication.Load() }

// seen returns the present publication.
func (s *server) seen() (*publication, error) {
	select {
	case <-s.decided:
		return s.publication.Load(), nil
	case <-time.After(firstView):
		return nil, errors.New("the agent has not decided anything yet")
	}
}

// Status asks the cluster now and joins what it says with the present publication.
func (s *server) Status(ctx context.Context) (control.Status, error) {
	v, err := s.seen()
	if err != nil {
		return control.Status{}, err
	}
	said := v.ask(ctx, &s.kept)
	// Asking may have taken seconds, in which this board has gone on.
	return s.publication.Load().status(said), nil
}

// Explain tells what the present decision rests on.
func (s *server) Explain(context.Context) (control.Explanation, error) {
	v, err := s.seen()
	if err != nil {
		return control.Explanation{}, err
	}
	return v.explain(), nil
}

// State returns the state that the present decision rests on.
func (s *server) State(context.Context) (any, error) {
	v, err := s.seen()
	if err != nil {
		return nil, err
	}
	return v.state, nil
}

// Access tells how a client on this board reaches the cluster.
func (s *server) Access(context.Context) (control.Access, error) {
	v, err := s.seen()
	if err != nil {
		return control.Access{}, err
	}
	access := v.access()
	if v.keeper != nil {
		access.Manifest = v.keeper.manifest()
	}
	return access, nil
}

// Events returns what happened after an event.
func (s *server) Events(_ context.Context, after uint64) ([]control.Event, error) {
	return s.eventLog.After(after), nil
}

// Order hands an order to the loop and waits for its answer.
func (s *server) Order(ctx context.Context, what bootstrap.Order) (refusal string, err error) {
	return s.ask(ctx, order{what: what})
}

func (s *server) ask(ctx context.Context, o order) (refusal string, err error) {
	o.answer = make(chan string, 1)
	select {
	case s.orders <- o:
	case <-ctx.Done():
		return "", ctx.Err()
	}
	select {
	case refusal = <-o.answer:
		return refusal, nil
	case <-ctx.Done():
		return "", ctx.Err()
	}
}
