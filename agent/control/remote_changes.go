package control

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"time"
)

// Doorkeeper authorizes the requests of machines outside the fleet, and records their commands in the event log.
type Doorkeeper interface {
	// Admit returns an error unless the caller is currently allowed to send commands.
	Admit(Caller) error
	// Note records a command. verb is the command's name without its arguments, because those may contain user data.
	Note(c Caller, verb string)
}

// maxUpload is larger than the largest database and the largest signed upgrade. The handlers have stricter limits: they
// stop at the sizes that the operator has signed, or before the disk is full.
const maxUpload = 13 << 30

// RemoteHandler serves machines outside the fleet. It must be served by a [RemoteServer].
func (s *Server) RemoteHandler(door Doorkeeper) *http.ServeMux {
	return s.mux(func(route route, serve http.HandlerFunc) http.HandlerFunc {
		switch route.who {
		case everyone, visitors:
			return serve
		case laptops:
			return func(w http.ResponseWriter, r *http.Request) { route.serveRemote(w, r, serve, door) }
		}
		return nil
	})
}

// serveRemote admits a request from a laptop, and records it.
func (route route) serveRemote(w http.ResponseWriter, r *http.Request, next http.Handler, door Doorkeeper) {
	conn := visitOf(r.Context())
	admit := func() error { return door.Admit(conn.Caller) }
	if err := admit(); err != nil {
		fail(w, err)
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
	if route.cancelVerb != "" && request.Cancel {
		route.verb, request.Check = route.cancelVerb, false // a cancellation ignores "check"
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
