package control

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"time"

	"muster/bootstrap"
)

// Doorkeeper decides what a machine that is no board may do, and records its orders.
type Doorkeeper interface {
	// Admit returns an error unless the caller may use the routes of orders at this moment.
	Admit(Caller) error
	// Note records an order. verb names it without its arguments, which may be user data.
	Note(c Caller, verb string)
}

// remoteRoute says how a route of [Handler] is served to other machines.
type remoteRoute struct {
	verb    string // for the event; "": the route changes nothing
	checks  bool   // "check" in the body makes it a dry run
	upload  bool   // the body is a file, and is streamed
	goesOn  bool   // a connection that breaks does not stop it
	pattern string
}

// remoteRoutes are the routes that a holder of the secret may use beyond those of [RemoteHandler]. Each does what a
// board can do to the others already, through etcd, gossip or the fleet's settings.
//
// The others stay on the board. leave, yield, claim, join, restart, eject and rollout/request decide about one board's
// service or data, and archive and salvage read data that may never have been the fleet's.
func remoteRoutes() []remoteRoute {
	return []remoteRoute{
		{pattern: "GET " + statePath},
		{pattern: "GET " + accessPath},
		{pattern: "GET " + bugReportPath},
		{pattern: "GET " + profilePath},
		{pattern: "GET " + editionsPath},
		{pattern: "POST " + editionsPath, verb: "settings"},
		{pattern: "POST " + checkOrderPath},
		{pattern: "POST " + startOrderPath, verb: "rollout start", upload: true},
		{pattern: "POST " + resumePath, verb: "rollout resume or cancel"},
		{pattern: "POST " + confirmPath, verb: "rollout confirm"},
		{pattern: "GET " + certificatesPath},
		{pattern: "POST " + certificatesPath, verb: "cert issue"},
		{pattern: "DELETE " + certificatesPath + "/{name}", verb: "cert revoke"},
		{pattern: "GET " + usersPath},
		{pattern: "PUT " + controlledPath, verb: "access on"},
		{pattern: "DELETE " + controlledPath, verb: "access off"},
		{pattern: "GET " + secretPath},
		{pattern: "POST " + rotateToPath, verb: "rotate"},
		{pattern: "POST " + expelToPath, verb: "expel"},
		{pattern: "POST " + orderPath(bootstrap.OrderRotate), verb: "rotate"},
		{pattern: "POST " + orderPath(bootstrap.OrderRotateFinish), verb: "rotate --finish"},
		{pattern: "POST " + orderPath(bootstrap.OrderRotateStop), verb: "rotate --stop"},
		{pattern: "POST " + orderPath(bootstrap.OrderExpel), verb: "expel", checks: true},
		{pattern: "POST " + orderPath(bootstrap.OrderForget), verb: "forget"},
		{pattern: "POST " + orderPath(bootstrap.OrderRecover), verb: "recover", checks: true},
		{pattern: "POST " + snapshotsPath, verb: "snapshot save"},
		{pattern: "PUT " + snapshotsPath, verb: "snapshot upload", upload: true},
		{pattern: "GET " + snapshotsPath + "/{name}/file", verb: "snapshot download"},
		{pattern: "POST " + snapshotsPath + "/{name}/verify", verb: "snapshot verify"},
		{pattern: "POST " + snapshotsPath + "/{name}/rehearse", verb: "snapshot rehearse"},
		{pattern: "DELETE " + snapshotsPath + "/{name}", verb: "snapshot rm"},
		{pattern: "POST " + exportPath, verb: "snapshot export"},
		{pattern: "GET " + historyPath},
		{pattern: "GET " + longOrdersPath},
		{pattern: "POST " + restorePath, verb: "restore", checks: true, goesOn: true},
		{pattern: "POST " + restoreRestPath, verb: "restore", checks: true, goesOn: true},
		{pattern: "POST " + deletePath, verb: "delete", checks: true, goesOn: true},
		{pattern: "POST " + dismissPath, verb: "salvage --dismiss"},
	}
}

// maxUpload is above the largest database and the largest signed order. Their handlers stop earlier, at the sizes that
// the owner has signed or before the disk is full.
const maxUpload = 13 << 30

// RemoteOrdersHandler is [RemoteHandler] with the orders that concern the fleet. It needs a [RemoteServer].
func RemoteOrdersHandler(a Agent, directory func(context.Context) (Directory, error), door Doorkeeper) *http.ServeMux {
	mux, all := RemoteHandler(a, directory), Handler(a)
	for _, route := range remoteRoutes() {
		mux.HandleFunc(route.pattern, func(w http.ResponseWriter, r *http.Request) { route.serve(w, r, all, door) })
	}
	return mux
}

func (route remoteRoute) serve(w http.ResponseWriter, r *http.Request, next http.Handler, door Doorkeeper) {
	conn := visitOf(r.Context())
	admit := func() error { return door.Admit(conn.Caller) }
	if err := admit(); err != nil {
		reply(w, nil, err)
		return
	}
	ctx := r.Context()
	r = r.WithContext(ctx) // a copy, whose body may be replaced
	r.Body = http.MaxBytesReader(w, &admittedBody{ReadCloser: r.Body, conn: conn, admit: admit}, maxUpload)
	var order struct {
		Check  bool `json:"check"`
		Cancel bool `json:"cancel"`
	}
	if !route.upload {
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxRollout))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		if r.Body = io.NopCloser(bytes.NewReader(body)); route.checks {
			_ = json.NewDecoder(bytes.NewReader(body)).Decode(&order) // the handler reports a bad body
		}
	}
	if route.verb == "snapshot rm" && r.URL.Query().Has("uploaded") {
		route.verb = "discard the uploaded file"
	}
	if route.verb == "recover" && order.Cancel {
		route.verb, order.Check = "recover --cancel", false // a cancellation ignores "check"
	}
	if route.verb != "" && !order.Check {
		door.Note(conn.Caller, route.verb)
	}
	if route.goesOn && !order.Check {
		lasting, stop := context.WithCancel(context.WithoutCancel(ctx))
		defer stop()
		defer context.AfterFunc(ctx, func() {
			if !conn.wire.broken.Load() { // the owner has ended the command, as by Ctrl-C on a board
				stop()
			}
		})()
		r = r.WithContext(lasting)
	}
	next.ServeHTTP(admittedWriter{w, conn, admit}, r)
}

// A caller controls how long a request takes. Its secret is therefore checked again after each read and before each
// write: a request from before an expulsion must neither act nor get a certificate afterwards.
type (
	admittedBody struct {
		io.ReadCloser
		conn  *visit
		admit func() error
		ended bool
	}
	admittedWriter struct {
		http.ResponseWriter
		conn  *visit
		admit func() error
	}
)

func (b *admittedBody) Read(p []byte) (int, error) {
	if b.ended {
		return 0, io.EOF
	}
	_ = b.conn.SetReadDeadline(time.Now().Add(idleTime)) // on a closed connection the read fails too
	n, err := b.ReadCloser.Read(p)
	if b.ended = err == io.EOF; b.ended {
		_ = b.conn.SetReadDeadline(time.Time{}) // from now on the server only listens for a hang-up
	}
	if refusal := b.admit(); refusal != nil {
		return 0, refusal
	}
	return n, err
}

func (w admittedWriter) Write(p []byte) (int, error) {
	if err := w.admit(); err != nil {
		_ = w.conn.Close()
		return 0, err
	}
	return w.ResponseWriter.Write(p)
}

// Unwrap lets an http.ResponseController flush.
func (w admittedWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
