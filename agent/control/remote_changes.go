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

// Doorkeeper authorizes the requests of machines outside the fleet, and records their commands in the event log.
type Doorkeeper interface {
	// Admit returns an error unless the caller is currently allowed to send commands.
	Admit(Caller) error
	// Note records a command. verb is the command's name without its arguments, because those may contain user data.
	Note(c Caller, verb string)
}

// remoteRoute describes how a route of [Handler] is served to other machines.
type remoteRoute struct {
	verb    string // the command's name in the event log, or "" if the route changes nothing or only continues a command
	checks  bool   // the request is a dry run if its body sets "check"
	upload  bool   // the body is a file, and is streamed
	goesOn  bool   // the operation continues if the connection breaks
	pattern string
}

// remoteRoutes lists the routes that anyone with the fleet's secret may use in addition to those of [RemoteHandler].
// Each of them only does what one board can already do to the others through etcd, gossip or the fleet's settings, or
// needs the operator's signature as well.
//
// All other routes are available only on the board itself. The routes leave, yield, claim, join, restart, eject and
// rollout/request control one board's service or data. The routes archive and salvage read data that may never have
// belonged to the fleet.
func remoteRoutes() []remoteRoute {
	return []remoteRoute{
		{pattern: "GET " + statePath},
		{pattern: "GET " + accessPath},
		{pattern: "GET " + bugReportPath},
		{pattern: "GET " + logsPath},
		{pattern: "GET " + profilePath},
		{pattern: "GET " + editionsPath},
		{pattern: "POST " + editionsPath, verb: "settings"},
		{pattern: "POST " + checkSignedPath},
		{pattern: "POST " + startSignedPath, verb: "rollout start", upload: true},
		{pattern: "GET " + actionPath},
		{pattern: "POST " + actionPath, verb: "signed command for one board"},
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
		{pattern: "POST " + commandPath(bootstrap.RequestRotate), verb: "rotate"},
		{pattern: "POST " + commandPath(bootstrap.RequestRotateFinish), verb: "rotate --finish"},
		{pattern: "POST " + commandPath(bootstrap.RequestRotateStop), verb: "rotate --stop"},
		{pattern: "POST " + commandPath(bootstrap.RequestExpel), verb: "expel", checks: true},
		{pattern: "POST " + commandPath(bootstrap.RequestForget), verb: "forget"},
		{pattern: "POST " + commandPath(bootstrap.RequestRecover), verb: "recover", checks: true},
		{pattern: "POST " + prepareUploadPath, verb: "prepare the uploaded file", upload: true},
		{pattern: "POST " + snapshotsPath, verb: "snapshot save"},
		{pattern: "PUT " + snapshotsPath, verb: "snapshot upload", upload: true},
		{pattern: "GET " + snapshotsPath + "/{name}/file", verb: "snapshot download"},
		{pattern: "POST " + snapshotsPath + "/{name}/verify", verb: "snapshot verify"},
		{pattern: "POST " + snapshotsPath + "/{name}/rehearse", verb: "snapshot rehearse"},
		{pattern: "DELETE " + snapshotsPath + "/{name}", verb: "snapshot rm"},
		{pattern: "POST " + exportPath, verb: "snapshot export"},
		{pattern: "POST " + offersPath, verb: "snapshot download"},
		{pattern: "GET " + offersPath + "/{name}"},
		{pattern: "POST " + transfersPath, verb: "upload a file"},
		{pattern: "GET " + transfersPath + "/{name}"},
		{pattern: "GET " + transfersPath + "/{name}/file"},
		{pattern: "PUT " + transfersPath + "/{name}/file", upload: true},
		{pattern: "DELETE " + transfersPath + "/{name}"},
		{pattern: "PUT " + dumpsPath + "/{name}", verb: "postgresql dump"},
		{pattern: "GET " + dumpsPath + "/{name}"},
		{pattern: "DELETE " + dumpsPath + "/{name}"},
		{pattern: "POST " + dumpExportPath, verb: "postgresql dump export"},
		{pattern: "POST " + loadPath, verb: "postgresql load"},
		{pattern: "GET " + loadPath + "/{name}"},
		{pattern: "DELETE " + loadPath + "/{name}"},
		{pattern: "GET " + historyPath},
		{pattern: "GET " + operationsPath},
		{pattern: "POST " + restorePath, verb: "restore", checks: true, goesOn: true},
		{pattern: "POST " + restoreRestPath, verb: "restore", checks: true, goesOn: true},
		{pattern: "POST " + deletePath, verb: "delete", checks: true, goesOn: true},
		{pattern: "POST " + promotePath, verb: "postgresql promote", checks: true},
		{pattern: "POST " + dismissPath, verb: "salvage --dismiss"},
	}
}

// maxUpload is larger than the largest database and the largest signed upgrade. The handlers have stricter limits: they
// stop at the sizes that the operator has signed, or before the disk is full.
const maxUpload = 13 << 30

// RemoteChangesHandler is like [RemoteHandler], but also accepts the commands that concern the whole fleet. It must be
// served by a [RemoteServer].
func RemoteChangesHandler(a Agent, directory func(context.Context) (Directory, error), door Doorkeeper) *http.ServeMux {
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
	r = r.WithContext(ctx) // copy the request, so that its body can be replaced
	r.Body = http.MaxBytesReader(w, &admittedBody{ReadCloser: r.Body, conn: conn, admit: admit}, maxUpload)
	var request struct {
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
			_ = json.NewDecoder(bytes.NewReader(body)).Decode(&request) // the handler reports an invalid body
		}
	}
	if route.verb == "snapshot rm" && r.URL.Query().Has("uploaded") {
		route.verb = "discard the uploaded file"
	}
	if route.verb == "recover" && request.Cancel {
		route.verb, request.Check = "recover --cancel", false // a cancellation ignores "check"
	}
	if route.verb != "" && !request.Check {
		door.Note(conn.Caller, route.verb)
	}
	if route.goesOn && !request.Check {
		lasting, stop := context.WithCancel(context.WithoutCancel(ctx))
		defer stop()
		defer context.AfterFunc(ctx, func() {
			if !conn.wire.broken.Load() { // the user has stopped the command, as Ctrl-C would on a board
				stop()
			}
		})()
		r = r.WithContext(lasting)
	}
	next.ServeHTTP(admittedWriter{w, conn, admit}, r)
}

// A caller controls how long its request takes, so its secret is checked again after each read and before each write.
// Otherwise a request that began before an expulsion could still take effect, or receive a certificate, after it.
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
	_ = b.conn.SetReadDeadline(time.Now().Add(idleTime)) // if the connection is closed, the read fails too
	n, err := b.ReadCloser.Read(p)
	if b.ended = err == io.EOF; b.ended {
		_ = b.conn.SetReadDeadline(time.Time{}) // the server now reads only to detect a disconnect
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

// Unwrap lets an http.ResponseController flush the response.
func (w admittedWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
