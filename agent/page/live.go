package page

import (
	"bytes"
	"context"
	"fmt"
	"html/template"
	"net/http"
	"strings"
	"time"
)

// refresh is how often an open page is brought up to date.
const refresh = 2 * time.Second

// What the page shows is made here alone: a browser without JavaScript gets it once, the others get the same again
// whenever it changes.

var templates = template.Must(template.New("").Funcs(template.FuncMap{"phrases": phrases}).
	ParseFS(static, "static/*.html"))

func (s *Server) look(ctx context.Context) fleet {
	status, err := s.latest.status(ctx)
	if err != nil {
		return fleet{Problem: err.Error()}
	}
	events, _ := s.board.Events(ctx, 0) // the rest is worth more than none
	return Report{Status: status, Events: events, Now: time.Now()}.look()
}

// dashboard is the part of a server that browsers read.
type dashboard struct {
	look   func(context.Context) fleet
	admits func(*http.Request) bool // whether a stream may go on
}

func (d dashboard) routes() *http.ServeMux {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", d.page)
	mux.HandleFunc("GET /live", d.live)
	for _, name := range []string{"page.css", "page.js", "icon.svg"} {
		mux.HandleFunc("GET /"+name, func(w http.ResponseWriter, r *http.Request) {
			http.ServeFileFS(w, r, static, "static/"+name)
		})
	}
	return mux
}

// page answers with the whole page, which needs no JavaScript.
func (d dashboard) page(w http.ResponseWriter, r *http.Request) {
	var b bytes.Buffer
	if err := templates.ExecuteTemplate(&b, "page.html", d.look(r.Context())); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = b.WriteTo(w) // a reader that went away is its own problem
}

// live sends what the page shows whenever that changes, and otherwise confirms it, as server-sent events
// (https://html.spec.whatwg.org/multipage/server-sent-events.html).
func (d dashboard) live(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "text/event-stream")
	out, last := http.NewResponseController(w), ""
	tick := time.NewTicker(refresh)
	defer tick.Stop()
	for d.admits(r) { // an open page ends with its token or certificate
		var b bytes.Buffer
		if err := templates.ExecuteTemplate(&b, "fleet.html", d.look(r.Context())); err != nil {
			return
		}
		// The script drops the verdict after 8 s without a message. That allows for one refresh, and for a status that
		// waits for a quorum in vain.
		message := "event: unchanged\ndata:\n\n"
		if text := strings.TrimSpace(b.String()); text != last {
			// A carriage return ends a line of the stream too.
			lines := strings.NewReplacer("\r\n", "\ndata: ", "\r", "\ndata: ", "\n", "\ndata: ")
			last, message = text, "data: "+lines.Replace(text)+"\n\n"
		}
		_, err := fmt.Fprint(w, message)
		if err != nil || out.Flush() != nil {
			return
		}
		select {
		case <-r.Context().Done():
			return
		case <-tick.C:
		}
	}
}
