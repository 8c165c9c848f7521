package control

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strings"

	"muster/bootstrap"
	"muster/internal/problem"
)

// SocketPath returns the path of the control socket in an agent's run directory. Anyone who can open that socket can
// read everything and send all commands.
func SocketPath(runDir string) string { return filepath.Join(runDir, "agent.sock") }

// StatusSocketPath returns the path of the status socket, which is in the same directory as the control socket. It
// shows the same status to every user of the board, and does not accept commands.
func StatusSocketPath(control string) string {
	return filepath.Join(filepath.Dir(control), "status.sock")
}

// Server holds the agent's handler for each route, and serves each listener the routes that it may have. A later
// handler for a route replaces an earlier one. A handler's error is passed on to the client, as a refusal if it wraps
// ErrRefused. The zero value has no routes.
type Server struct {
	handlers  map[route]http.HandlerFunc
	transfers *Transfers // nil without HandleTransfers
}

// Handle sets the handler of a route.
func (s *Server) Handle[In, Out any](r Route[In, Out], do func(context.Context, In) (Out, error)) {
	s.receive(r, func(ctx context.Context, w http.ResponseWriter, in In) {
		if out, err := do(ctx, in); err != nil || !r.silent {
			reply(w, out, err)
		}
	})
}

// Answer is Handle for a route without arguments.
func (s *Server) Answer[Out any](r Route[None, Out], do func(context.Context) (Out, error)) {
	s.Handle(r, func(ctx context.Context, _ None) (Out, error) { return do(ctx) })
}

// Accept is Handle for a route without a result.
func (s *Server) Accept[In any](r Route[In, None], do func(context.Context, In) error) {
	s.Handle(r, func(ctx context.Context, in In) (None, error) { return None{}, do(ctx, in) })
}

// HandleCommands sets one handler for all commands that the reconcile loop takes without arguments.
func (s *Server) HandleCommands(do func(context.Context, bootstrap.Request) error) {
	for what, r := range map[bootstrap.Request]Command{
		bootstrap.RequestLeave: Leave, bootstrap.RequestYield: Yield, bootstrap.RequestClaim: Claim,
		bootstrap.RequestJoin: Join, bootstrap.RequestEject: AnnounceEject, bootstrap.RequestRotate: Rotate,
		bootstrap.RequestRotateFinish: FinishRotate, bootstrap.RequestRotateStop: StopRotate,
	} {
		s.Accept(r, func(ctx context.Context, _ None) error { return do(ctx, what) })
	}
}

// receive is Handle for a handler that writes its own response.
func (s *Server) receive[In, Out any](r Route[In, Out], do func(context.Context, http.ResponseWriter, In)) {
	s.handle(r.route, func(w http.ResponseWriter, req *http.Request) {
		in, err := r.decode(w, req)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		do(req.Context(), w, in)
	})
}

func (s *Server) handle(r route, serve http.HandlerFunc) {
	if s.handlers == nil {
		s.handlers = map[route]http.HandlerFunc{}
	}
	s.handlers[r] = serve
}

// Handler serves the control socket, with the handlers that the server has now.
func (s *Server) Handler() *http.ServeMux { return s.muxFor(boardOnly, laptops, everyone) }

// StatusHandler serves the status socket, which every user of the board may open.
func (s *Server) StatusHandler() *http.ServeMux { return s.muxFor(everyone) }

func (s *Server) muxFor(who ...audience) *http.ServeMux {
	return s.mux(func(r route, serve http.HandlerFunc) http.HandlerFunc {
		if slices.Contains(who, r.who) {
			return serve
		}
		return nil
	})
}

// mux serves each route with the handler that offer returns for it, and leaves the route out if that is nil.
func (s *Server) mux(offer func(route, http.HandlerFunc) http.HandlerFunc) *http.ServeMux {
	mux, patterns := http.NewServeMux(), map[string]byFlag{}
	for r, serve := range s.handlers {
		if serve = offer(r, serve); serve == nil {
			continue
		}
		if patterns[r.pattern] == nil {
			patterns[r.pattern] = byFlag{}
			mux.Handle(r.pattern, patterns[r.pattern])
		}
		patterns[r.pattern][r.flag] = serve
	}
	return mux
}

// byFlag has the handlers of the routes that share a pattern. The one without a flag gets the requests that no other
// one takes.
type byFlag map[string]http.HandlerFunc

func (handlers byFlag) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	for _, flag := range append(slices.Sorted(maps.Keys(r.URL.Query())), "") {
		if serve := handlers[flag]; serve != nil {
			serve(w, r)
			return
		}
	}
	http.NotFound(w, r)
}

// refusalHeader carries the structured fields of a refusal as JSON. The character DEL is escaped, because headers must
// not contain it. The response's body has the complete message.
const refusalHeader = "Muster-Refusal"

// stepsHeader carries the steps of the remedy for any other error, in the same encoding.
const stepsHeader = "Muster-Steps"

func setJSONHeader[T *problem.Fields | problem.Steps](w http.ResponseWriter, name string, value T) {
	text, _ := json.Marshal(value) // encoding strings cannot fail
	w.Header().Set(name, strings.ReplaceAll(string(text), "\x7f", `\u007f`))
}

// reply responds with a handler's result, or with its error.
func reply[Out any](w http.ResponseWriter, out Out, err error) {
	if err != nil {
		fail(w, err)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	// If the client has disconnected, there is nobody to report the error to.
	_ = json.NewEncoder(w).Encode(out)
}

// fail responds with a refusal or another error.
func fail(w http.ResponseWriter, err error) {
	if errors.Is(err, ErrRefused) {
		if fields := problem.Refused(err).Fields(); fields != nil {
			setJSONHeader(w, refusalHeader, fields)
		}
		http.Error(w, strings.TrimPrefix(err.Error(), ErrRefused.Error()+": "), http.StatusConflict)
		return
	}
	if steps := problem.Of(err).Remedy.Steps; len(steps) > 0 {
		setJSONHeader(w, stepsHeader, steps)
	}
	http.Error(w, err.Error(), http.StatusServiceUnavailable)
}
