// Package api is the daemon's side of the control socket, the status socket and the dashboard. Package control defines
// the wire format.
//
// Requests run concurrently, so they must not touch the state of the agent's loop. Queries are answered from an
// immutable [View], which the loop publishes after each decision. Commands go to the loop over channels, and the loop
// accepts or refuses them.
//
// Only the loop may call [Server.Publish] and receive from the server's channels.
package api

import (
	"context"
	"encoding/json"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"muster/agent/control"
	"muster/agent/doctor"
	"muster/agent/events"
	"muster/agent/internal/databasewatch"
	"muster/agent/internal/peer"
	"muster/agent/internal/probe"
	"muster/agent/internal/rollouts"
	"muster/agent/internal/wake"
	"muster/agent/logs"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/internal/problem"
)

// firstViewTimeout is how long a request waits for the first decision after a start.
const firstViewTimeout = 5 * time.Second

// Server handles the routes of package control. It is the only link between request goroutines and the loop.
type Server struct {
	view     atomic.Pointer[View]
	decided  chan struct{} // closed by the first Publish
	Requests chan Request
	// The loop does not read Requests while it builds a recovered cluster, but it does read Cancellations. So a request to
	// cancel a recovery is offered on both channels, and arrives through one of them.
	Cancellations chan Request
	RollCalls     chan chan<- []string // the loop answers each with the IDs of the living boards
	Started       time.Time            // when the agent started
	Run           string               // a random ID of this run of the agent
	EventLog      *events.Log
	Rollouts      *rollouts.Service // nil in safe mode
	logs          *logs.Store       // may be nil
	Host          Host
	nonce         nonce
	inbox         sync.Mutex // held while an action waits for root
	clients       clientCache
	router        *peer.Router
	dumps         databasewatch.FreshDumps
	loader        databasewatch.Loader
	prober        probe.Runner
	uploads       uploads
	transfers     control.Transfers
}

// NewServer returns a server without a view. Set Started, Run and EventLog before serving.
func NewServer(router *peer.Router) *Server {
	s := &Server{router: router, decided: make(chan struct{}), Requests: make(chan Request),
		Cancellations: make(chan Request), RollCalls: make(chan chan<- []string)}
	s.transfers.Stage = s.stageUpload
	router.Serve(bugReports, s.serveBugReport)
	router.Serve(logMessages, s.serveLog)
	router.Serve(boardActions, s.serveAction)
	return s
}

// Publish replaces the current view. Only the loop may call it, or its watch while the loop is stuck.
func (s *Server) Publish(v *View) {
	if s.view.Swap(v) == nil {
		close(s.decided)
	}
}

// Current returns the last published view, or nil before the first.
func (s *Server) Current() *View { return s.view.Load() }

// Status queries the cluster and combines the answer with the current view.
func (s *Server) Status(ctx context.Context) (control.Status, error) {
	v, err := s.awaitView()
	if err != nil {
		return control.Status{}, err
	}
	return s.statusWith(v.queryCluster(ctx, &s.clients)), nil
}

// statusWith loads the view again, because the cluster may have taken seconds to answer.
func (s *Server) statusWith(answer clusterAnswer) control.Status {
	v := s.view.Load()
	out := v.status(answer)
	if !v.State.Disk.Hangs { // an idle board may write nothing for hours
		_, out.Board.ReadOnly = fileSystem(v.Dir)
		out.Board.Shortage, out.Board.DiskFull = statedir.Full(v.Dir)
	}
	out.Health = doctor.OfStatus(out).Health
	out.Alert = v.Pinger.Describe(out)
	return out
}

// Explain lists the facts behind the current decision.
func (s *Server) Explain(context.Context) (control.Explanation, error) {
	v, err := s.awaitView()
	if err != nil {
		return control.Explanation{}, err
	}
	return v.explain(), nil
}

// State returns the input of the current decision.
func (s *Server) State(context.Context) (json.RawMessage, error) {
	v, err := s.awaitView()
	if err != nil {
		return nil, err
	}
	return json.Marshal(v.State)
}

// Access returns the endpoints and certificates for a client on this board.
func (s *Server) Access(ctx context.Context) (control.Access, error) {
	v, err := s.awaitView()
	if err != nil {
		return control.Access{}, err
	}
	// The first views of an agent that has just started lack the addresses of its cluster.
	for len(v.access().Endpoints) == 0 && v.cluster().Founded && time.Since(v.Started) < 5*time.Second && wake.Sleep(ctx, 50*time.Millisecond) {
		v = s.view.Load()
	}
	access := v.access()
	if v.Backups != nil {
		access.Manifest = v.Backups.Manifest()
	}
	return access, nil
}

// Events returns the events with a number above after.
func (s *Server) Events(_ context.Context, after uint64) ([]control.Event, error) {
	return s.EventLog.After(after), nil
}

// Request submits a command to the loop, which may refuse it with an error.
func (s *Server) Request(ctx context.Context, kind bootstrap.Request) error {
	return s.confirmQuorum(ctx, s.give(ctx, Request{Kind: kind}))
}

// Restart submits a restart to the loop.
func (s *Server) Restart(ctx context.Context, r control.RestartRequest) error {
	return s.give(ctx, Request{Kind: bootstrap.RequestRestart, Awaited: r.Awaited})
}

// awaitView returns the current view, and waits up to firstViewTimeout for the first.
func (s *Server) awaitView() (*View, error) {
	select {
	case <-s.decided:
		return s.view.Load(), nil
	case <-time.After(firstViewTimeout):
		return nil, errors.New("the agent is still starting. Try again in a moment")
	}
}

// give hands a request to the loop. A refusal is an error: see [problem.Refused].
func (s *Server) give(ctx context.Context, o Request) error {
	if caller, remote := control.CallerOf(ctx); remote {
		o.Holder = caller.Secret
	}
	o.Answer = make(chan problem.Problem, 1)
	var cancellations chan<- Request
	if o.Cancel {
		cancellations = s.Cancellations
	}
	select {
	case s.Requests <- o:
	case cancellations <- o:
	case <-ctx.Done():
		return ctx.Err()
	}
	select {
	case refusal := <-o.Answer:
		return refusal.Err()
	case <-ctx.Done():
		return ctx.Err()
	}
}
