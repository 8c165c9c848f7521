package control

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"

	"muster/bootstrap"
	"muster/internal/problem"
)

// SocketPath returns the path of the control socket of the agent with that run directory. Whoever may open it may read
// everything and give orders.
func SocketPath(runDir string) string { return filepath.Join(runDir, "agent.sock") }

// StatusSocketPath returns the path of the status socket, which lies beside a control socket. It shows the same status
// to everybody on the board and takes no orders.
func StatusSocketPath(control string) string {
	return filepath.Join(filepath.Dir(control), "status.sock")
}

// The paths of the requests. An order is a POST to its own name.
const (
	statusPath  = "/v1/status"
	explainPath = "/v1/explain"
	statePath   = "/v1/state"
	accessPath  = "/v1/access"
	eventsPath  = "/v1/events"
)

func orderPath(what bootstrap.Order) string { return "/v1/" + string(what) }

// Agent is the daemon as its sockets see it. An error means that it cannot answer now, and why: the client gets both.
type Agent interface {
	Status(context.Context) (Status, error)
	Explain(context.Context) (Explanation, error)
	// State returns everything that the present decision rests on.
	State(context.Context) (any, error)
	Access(context.Context) (Access, error)
	// Events returns what happened on this board after the event with that number, the oldest first; 0: all that is
	// kept.
	Events(ctx context.Context, after uint64) ([]Event, error)
	// Reports asks all boards of the fleet how they are.
	Reports(context.Context) (Reports, error)
	// Order gives an order. It returns "" once the order is taken, else why it is refused. A refusal with fields is an
	// error that wraps ErrRefused instead.
	Order(ctx context.Context, what bootstrap.Order) (refusal string, err error)
	// Recover is Order for bootstrap.OrderRecover.
	Recover(context.Context, Recovery) (by Heir, refusal string, err error)
	// Expel is Order for bootstrap.OrderExpel.
	Expel(context.Context, Expulsion) (who Followers, refusal string, err error)
	Keeper
	Issuer
}

// StatusHandler answers what everybody on the board may know.
func StatusHandler(a Agent) *http.ServeMux {
	mux := http.NewServeMux()
	answer(mux, statusPath, a.Status)
	answer(mux, explainPath, a.Explain)
	answer(mux, snapshotsPath, a.Snapshots)
	handleReports(mux, a)
	if r, ok := a.(Roller); ok {
		answer(mux, rolloutPath, r.Rollout)
	}
	mux.HandleFunc("GET "+eventsPath, func(w http.ResponseWriter, r *http.Request) {
		after, err := strconv.ParseUint(r.URL.Query().Get("after"), 10, 64)
		if err != nil {
			http.Error(w, "after: "+err.Error(), http.StatusBadRequest)
			return
		}
		events, err := a.Events(r.Context(), after)
		reply(w, events, err)
	})
	return mux
}

// Handler answers everything that StatusHandler does, and takes orders.
func Handler(a Agent) *http.ServeMux {
	mux := StatusHandler(a)
	answer(mux, statePath, a.State)
	answer(mux, accessPath, a.Access)
	handleSnapshots(mux, a)
	handleRestore(mux, a)
	handleIssuer(mux, a)
	if e, ok := a.(Exporter); ok {
		handleExport(mux, e)
	}
	if d, ok := a.(Deleter); ok {
		handleDelete(mux, d)
	}
	if t, ok := a.(Tracker); ok {
		answer(mux, longOrdersPath, t.LongOrders)
	}
	if h, ok := a.(Historian); ok {
		handleHistory(mux, h)
	}
	if r, ok := a.(Roller); ok {
		handleRollouts(mux, r)
	}
	if s, ok := a.(Starter); ok {
		handleSignedOrders(mux, s)
	}
	if d, ok := a.(Dismisser); ok {
		handleDismiss(mux, d)
	}
	if c, ok := a.(Collector); ok {
		handleBugReport(mux, c)
	}
	if r, ok := a.(Rekeyer); ok {
		handleNextSecret(mux, r)
	}
	if p, ok := a.(Profiler); ok {
		answer(mux, profilePath, p.Profile)
	}
	if f, ok := a.(Forgetter); ok {
		accept(mux, orderPath(bootstrap.OrderForget), maxOrder, f.Forget)
	}
	for _, what := range []bootstrap.Order{bootstrap.OrderLeave, bootstrap.OrderYield, bootstrap.OrderClaim,
		bootstrap.OrderJoin, bootstrap.OrderRotate, bootstrap.OrderRotateFinish,
		bootstrap.OrderRotateStop, bootstrap.OrderEject} {
		mux.HandleFunc("POST "+orderPath(what), func(w http.ResponseWriter, r *http.Request) {
			refusal, err := a.Order(r.Context(), what)
			taken(w, refusal, err)
		})
	}
	handleRestart(mux, a)
	acceptOrder(mux, bootstrap.OrderRecover, a.Recover)
	acceptOrder(mux, bootstrap.OrderExpel, a.Expel)
	return mux
}

// How many bytes may go with an order, and with one of a rollout: twice the largest profile.
const maxOrder, maxRollout = 16 << 10, 128 << 10

// refusalHeader carries the fields of a refusal as JSON, with DEL escaped, which no header may hold. The body is the
// whole sentence, which older commands print.
const refusalHeader = "Muster-Refusal"

// stepsHeader carries the steps of any other error's remedy in the same way.
const stepsHeader = "Muster-Steps"

func setJSONHeader[T *problem.Fields | problem.Steps](w http.ResponseWriter, name string, value T) {
	text, _ := json.Marshal(value) // strings cannot fail
	w.Header().Set(name, strings.ReplaceAll(string(text), "\x7f", `\u007f`))
}

// taken answers an order.
func taken(w http.ResponseWriter, refusal string, err error) {
	switch {
	case err != nil:
		reply(w, nil, err)
	case refusal != "":
		http.Error(w, refusal, http.StatusConflict)
	}
}

func answer[T any](mux *http.ServeMux, path string, ask func(context.Context) (T, error)) {
	mux.HandleFunc("GET "+path, func(w http.ResponseWriter, r *http.Request) {
		said, err := ask(r.Context())
		reply(w, said, err)
	})
}

func reply(w http.ResponseWriter, said any, err error) {
	switch {
	case errors.Is(err, ErrRefused):
		if fields := problem.Refused(err).Fields(); fields != nil {
			setJSONHeader(w, refusalHeader, fields)
		}
		http.Error(w, strings.TrimPrefix(err.Error(), ErrRefused.Error()+": "), http.StatusConflict)
	case err != nil:
		if steps := problem.RemedyOf(err).Steps(); steps != (problem.Steps{}) {
			setJSONHeader(w, stepsHeader, steps)
		}
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	default:
		w.Header().Set("Content-Type", "application/json")
		// A reader that went away is its own problem.
		_ = json.NewEncoder(w).Encode(said)
	}
}

// receive handles a POST with a JSON body of up to limit bytes.
func receive[In any](mux *http.ServeMux, path string, limit int64, do func(context.Context, http.ResponseWriter, In)) {
	mux.HandleFunc("POST "+path, func(w http.ResponseWriter, r *http.Request) {
		var in In
		if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, limit)).Decode(&in); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		do(r.Context(), w, in)
	})
}

// accept is receive with an answer in JSON.
func accept[In, Out any](mux *http.ServeMux, path string, limit int64, do func(context.Context, In) (Out, error)) {
	receive(mux, path, limit, func(ctx context.Context, w http.ResponseWriter, in In) {
		out, err := do(ctx, in)
		reply(w, out, err)
	})
}

// acceptOrder is accept for an order that the loop may refuse.
func acceptOrder[In, Out any](mux *http.ServeMux, what bootstrap.Order, do func(context.Context, In) (Out, string, error)) {
	receive(mux, orderPath(what), maxOrder, func(ctx context.Context, w http.ResponseWriter, in In) {
		out, refusal, err := do(ctx, in)
		if refusal != "" || err != nil {
			taken(w, refusal, err)
			return
		}
		reply(w, out, nil)
	})
}
