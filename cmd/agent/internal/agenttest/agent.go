package agenttest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"sync"
	"testing"

	"muster/agent/control"
	"muster/bootstrap"
)

// ShortDir is a temporary folder whose path leaves room for a socket.
func ShortDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "mt")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

// Agent answers on a control socket with whatever a test puts into it.
type Agent struct {
	Mu           sync.Mutex
	Statuses     []control.Status // the last one stays
	Unanswered   int              // how many status calls fail first
	Explanation  control.Explanation
	EtcdAccess   control.Access
	EventLog     []control.Event
	BoardReports control.Reports

	RecoverySource control.RecoverySource // who makes a new cluster
	Refuse         string                 // why every request is refused; "" to take it
	Fails          bool                   // a request fails, so its outcome is unknown
	After          []control.Status       // what status says once a request was accepted
	OnRequest      func(string)           // is called for each request; may be nil

	More Routes // may be nil
}

// Routes is a part of a fake agent.
type Routes interface {
	// Register sets the handlers of the part's routes.
	Register(*control.Server)
}

// Register implements [Routes].
func (f *Agent) Register(s *control.Server) {
	s.Answer(control.GetStatus, f.Status)
	s.Answer(control.GetExplanation, f.Explain)
	s.Answer(control.GetState, f.State)
	s.Handle(control.GetEvents, f.Events)
	s.Answer(control.GetReports, f.Reports)
	s.Answer(control.GetAccess, f.Access)
	s.Handle(control.Expel, f.Expel)
	s.Handle(control.Recover, f.Recover)
	s.HandleCommands(f.Request)
	s.Accept(control.Restart, func(ctx context.Context, _ control.RestartRequest) error {
		return f.Request(ctx, bootstrap.RequestRestart)
	})
	if f.More != nil {
		f.More.Register(s)
	}
}

// Handler serves the parts' routes as the control socket does. A later part's handler replaces that of an earlier one.
func Handler(parts ...Routes) http.Handler {
	s := new(control.Server)
	for _, part := range parts {
		part.Register(s)
	}
	return s.Handler()
}

func Serve(t *testing.T, runDir string, f *Agent) *Agent {
	t.Helper()
	ServeHandler(t, runDir, Handler(f))
	return f
}

// ServeHandler is Serve for an agent with further abilities.
func ServeHandler(t *testing.T, runDir string, handler http.Handler) {
	t.Helper()
	l, err := net.Listen("unix", control.SocketPath(runDir))
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: handler}
	done := make(chan struct{})
	go func() { defer close(done); _ = server.Serve(l) }()
	t.Cleanup(func() { server.Close(); <-done })
}

func (f *Agent) Status(context.Context) (control.Status, error) {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	if f.Unanswered > 0 {
		f.Unanswered--
		return control.Status{}, context.DeadlineExceeded
	}
	if len(f.Statuses) == 0 {
		return control.Status{}, errors.New("no status")
	}
	s := f.Statuses[0]
	if len(f.Statuses) > 1 {
		f.Statuses = f.Statuses[1:]
	}
	return s, nil
}

func (f *Agent) Explain(context.Context) (control.Explanation, error) {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	return f.Explanation, nil
}

func (f *Agent) State(context.Context) (json.RawMessage, error) {
	return json.RawMessage(`{"Row":"restart"}`), nil
}

func (f *Agent) Events(_ context.Context, after uint64) ([]control.Event, error) {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	return f.EventLog[min(int(after), len(f.EventLog)):], nil
}

func (f *Agent) Reports(context.Context) (control.Reports, error) { return f.BoardReports, nil }

func (f *Agent) Access(context.Context) (control.Access, error) { return f.EtcdAccess, nil }

func (f *Agent) Expel(ctx context.Context, e control.Expulsion) (who control.Followers, err error) {
	who.Follow = []string{"board1"}
	if e.Check {
		return who, refusal(f.Refuse)
	}
	return who, f.Request(ctx, bootstrap.RequestExpel)
}

func (f *Agent) Recover(ctx context.Context, r control.Recovery) (control.RecoverySource, error) {
	if r.Check {
		return f.RecoverySource, refusal(f.Refuse)
	}
	return f.RecoverySource, f.Request(ctx, bootstrap.RequestRecover)
}

// Request accepts or refuses a request as the real agent does.
func (f *Agent) Request(_ context.Context, what bootstrap.Request) error {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	if f.OnRequest != nil {
		f.OnRequest(string(what))
	}
	switch {
	case f.Refuse != "":
		return refusal(f.Refuse)
	case f.Fails:
		return context.Canceled
	case f.After != nil:
		f.Statuses = f.After
	}
	return nil
}

// refusal returns nil if there is no reason.
func refusal(reason string) error {
	if reason == "" {
		return nil
	}
	return fmt.Errorf("%w: %s", control.ErrRefused, reason)
}

// Says changes what status says from now on.
func (f *Agent) Says(s ...control.Status) {
	f.Mu.Lock()
	defer f.Mu.Unlock()
	f.Statuses = s
}
