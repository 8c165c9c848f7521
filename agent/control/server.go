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

// SocketPath returns the path of the control socket in an agent's run directory. Anyone who can open that socket can
// read everything and send all commands.
func SocketPath(runDir string) string { return filepath.Join(runDir, "agent.sock") }

// StatusSocketPath returns the path of the status socket, which is in the same directory as the control socket. It
// shows the same status to every user of the board, and does not accept commands.
func StatusSocketPath(control string) string {
	return filepath.Join(filepath.Dir(control), "status.sock")
}

// The paths of the basic routes. A command for the reconcile loop is a POST to a path with its name (see commandPath).
const (
	statusPath  = "/v1/status"
	explainPath = "/v1/explain"
	statePath   = "/v1/state"
	accessPath  = "/v1/access"
	eventsPath  = "/v1/events"
)

func commandPath(what bootstrap.Request) string { return "/v1/" + string(what) }

// Agent is the interface that the daemon implements for its sockets. An error means that the daemon cannot handle the
// request now, and its message is passed on to the client.
type Agent interface {
	Status(context.Context) (Status, error)
	Explain(context.Context) (Explanation, error)
	// State returns the complete input of the current decision.
	State(context.Context) (any, error)
	Access(context.Context) (Access, error)
	// Events returns this board's events after the one with the given number, oldest first. With 0 it returns all
	// stored events.
	Events(ctx context.Context, after uint64) ([]Event, error)
	// Reports collects a report from every board of the fleet.
	Reports(context.Context) (Reports, error)
	// Request passes a command to the reconcile loop. It returns "" once the command is accepted, or the reason why it is
	// refused. A refusal that has structured fields is returned as an error that wraps ErrRefused instead.
	Request(ctx context.Context, what bootstrap.Request) (refusal string, err error)
	// Recover is like Request for bootstrap.RequestRecover, which has arguments and a result.
	Recover(context.Context, Recovery) (by RecoverySource, refusal string, err error)
	// Expel is like Request for bootstrap.RequestExpel, which has arguments and a result.
	Expel(context.Context, Expulsion) (who Followers, refusal string, err error)
	Keeper
	Issuer
}

// StatusHandler serves the read-only routes that every user of the board may use.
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

// Handler serves the routes of StatusHandler, and all others that the agent supports.
func Handler(a Agent) *http.ServeMux {
	mux := StatusHandler(a)
	answer(mux, statePath, a.State)
	answer(mux, accessPath, a.Access)
	var transfers *Transfers
	if t, ok := a.(Transferrer); ok {
		transfers = t.Transfers()
		handleTransfers(mux, transfers)
	}
	handleSnapshots(mux, a, transfers)
	handleRestore(mux, a)
	handleIssuer(mux, a)
	if e, ok := a.(Exporter); ok {
		handleExport(mux, e)
	}
	if p, ok := a.(SnapshotPacker); ok {
		handleSnapshotOffers(mux, p)
	}
	if d, ok := a.(Dumper); ok {
		handleDumps(mux, d)
	}
	if d, ok := a.(Deleter); ok {
		handleDelete(mux, d)
	}
	if t, ok := a.(Tracker); ok {
		answer(mux, operationsPath, t.Operations)
	}
	if h, ok := a.(Historian); ok {
		handleHistory(mux, h)
	}
	if r, ok := a.(Roller); ok {
		handleRollouts(mux, r)
	}
	if s, ok := a.(Starter); ok {
		handleSignedRequests(mux, s, transfers)
	}
	if actor, ok := a.(Actor); ok {
		handleActions(mux, actor)
	}
	if d, ok := a.(Dismisser); ok {
		handleDismiss(mux, d)
	}
	if c, ok := a.(Collector); ok {
		handleBugReport(mux, c)
	}
	if l, ok := a.(LogReader); ok {
		handleLogs(mux, l)
	}
	if r, ok := a.(Rekeyer); ok {
		handleNextSecret(mux, r)
	}
	if p, ok := a.(Profiler); ok {
		answer(mux, profilePath, p.Profile)
	}
	if u, ok := a.(UploadPreparer); ok {
		accept(mux, prepareUploadPath, maxHistory, u.PrepareUpload)
	}
	if p, ok := a.(Promoter); ok {
		accept(mux, promotePath, maxRequest, p.Promote)
	}
	if f, ok := a.(Forgetter); ok {
		accept(mux, commandPath(bootstrap.RequestForget), maxRequest, f.Forget)
	}
	for _, what := range []bootstrap.Request{bootstrap.RequestLeave, bootstrap.RequestYield, bootstrap.RequestClaim,
		bootstrap.RequestJoin, bootstrap.RequestRotate, bootstrap.RequestRotateFinish,
		bootstrap.RequestRotateStop, bootstrap.RequestEject} {
		mux.HandleFunc("POST "+commandPath(what), func(w http.ResponseWriter, r *http.Request) {
			refusal, err := a.Request(r.Context(), what)
			taken(w, refusal, err)
		})
	}
	handleRestart(mux, a)
	acceptRequest(mux, bootstrap.RequestRecover, a.Recover)
	acceptRequest(mux, bootstrap.RequestExpel, a.Expel)
	return mux
}

// maxRequest is the size limit in bytes for the body of a request. Requests about rollouts have the limit maxRollout,
// which is twice the size of the largest profile.
const maxRequest, maxRollout = 16 << 10, 128 << 10

// refusalHeader carries the structured fields of a refusal as JSON. The character DEL is escaped, because headers must
// not contain it. The response's body has the complete message.
const refusalHeader = "Muster-Refusal"

// stepsHeader carries the steps of the remedy for any other error, in the same encoding.
const stepsHeader = "Muster-Steps"

func setJSONHeader[T *problem.Fields | problem.Steps](w http.ResponseWriter, name string, value T) {
	text, _ := json.Marshal(value) // encoding strings cannot fail
	w.Header().Set(name, strings.ReplaceAll(string(text), "\x7f", `\u007f`))
}

// taken responds to a command with its error or refusal. If there is neither, the response is an empty 200 OK.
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
		if steps := problem.Of(err).Remedy.Steps; len(steps) > 0 {
			setJSONHeader(w, stepsHeader, steps)
		}
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	default:
		w.Header().Set("Content-Type", "application/json")
		// If the client has disconnected, there is nobody to report the error to.
		_ = json.NewEncoder(w).Encode(said)
	}
}

// receive registers a handler for a POST with a JSON body of up to limit bytes.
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

// accept is like receive, but also encodes the handler's result as JSON.
func accept[In, Out any](mux *http.ServeMux, path string, limit int64, do func(context.Context, In) (Out, error)) {
	receive(mux, path, limit, func(ctx context.Context, w http.ResponseWriter, in In) {
		out, err := do(ctx, in)
		reply(w, out, err)
	})
}

// acceptRequest is like accept, for a command that the reconcile loop may refuse.
func acceptRequest[In, Out any](mux *http.ServeMux, what bootstrap.Request, do func(context.Context, In) (Out, string, error)) {
	receive(mux, commandPath(what), maxRequest, func(ctx context.Context, w http.ResponseWriter, in In) {
		out, refusal, err := do(ctx, in)
		if refusal != "" || err != nil {
			taken(w, refusal, err)
			return
		}
		reply(w, out, nil)
	})
}
