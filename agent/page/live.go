package page

import (
	"bytes"
	"context"
	"fmt"
	"html/template"
	"net/http"
	"strings"
	"time"

	"muster/agent/control"
)

const (
	// refresh is how often an open page is brought up to date.
	refresh = 2 * time.Second
	// recent is how many events are shown.
	recent = 12
	// named is how many boards one sentence names.
	named = 6
)

// What the page shows is made here alone: a browser without JavaScript gets it once, the others get the same again
// whenever it changes.

var templates = template.Must(template.New("").ParseFS(static, "static/*.html"))

// fleet is what the page shows.
type fleet struct {
	control.Status
	Cluster string // its name
	Problem string // why there is no status
	Writes  string // whether the cluster takes any
	Rolling *progress
	Repair  []trouble
	Steps   []string
	Lines   []control.Line
	Day     []strip
	Events  []event
}

// trouble is what a person should look at.
type trouble struct{ Sign, What, Hint string }

type event struct {
	At, Name, Text string
	Bad            bool
}

// look makes what the page shows of a status.
func look(s control.Status, events []control.Event, now time.Time) fleet {
	f := fleet{Status: s, Cluster: clusterOf(s), Lines: s.Lines(now), Writes: "?", Rolling: progressOf(s.Rollout)}
	switch q := s.Cluster.Quorum; {
	case !s.Cluster.Founded:
		f.Writes = "no cluster yet"
	case q != nil && *q && !s.Margin.Stopped:
		f.Writes = "yes"
	case q != nil:
		f.Writes = "no"
	}
	if s.Board.Holding || len(s.Board.WaitsFor) > 0 {
		f.Repair = append(f.Repair, trouble{"!", s.Board.Name + ": " + s.Board.Why, s.Board.Hint})
	}
	f.Repair = append(f.Repair, missing(f.Lines, restarting(s.Rollout))...)
	for _, l := range f.Lines {
		if l.Sign == "!" && !l.This {
			f.Repair = append(f.Repair, trouble{l.Sign, l.Name + " is in the state " + l.State,
				"agent explain, on " + l.Name})
		}
	}
	for _, w := range s.Board.Warnings {
		if !f.Rolling.shows(w) {
			f.Repair = append(f.Repair, trouble{Sign: "!", What: w})
		}
	}
	for _, step := range s.Next {
		f.Steps = append(f.Steps, step.Words(now))
	}
	if s.Cluster.Founded {
		f.Day = lastDay(events, now)
	}
	for _, e := range events[max(len(events)-recent, 0):] {
		f.Events = append([]event{{e.At.In(now.Location()).Format(time.DateTime), e.Name, e.Text, e.Bad()}},
			f.Events...)
	}
	return f
}

// missing are the boards that are gone, as one trouble: a dead switch takes many. The excused board is expected back.
func missing(lines []control.Line, excused string) []trouble {
	var names []string
	for _, l := range lines {
		if l.Sign == "x" && l.Name != excused {
			names = append(names, l.Name+strings.TrimPrefix(l.State, "gone"))
		}
	}
	switch n := len(names); {
	case n == 0:
		return nil
	case n == 1:
		return []trouble{{"x", "gone: " + names[0], "does it have power and a network?"}}
	default:
		return []trouble{{"x", fmt.Sprintf("%d boards are gone: %s", n, list(names)),
			"do they have power and a network, or one switch that has failed?"}}
	}
}

// list names the first of many boards.
func list(names []string) string {
	text := strings.Join(names[:min(len(names), named)], ", ")
	if more := len(names) - named; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

func (s *Server) look(ctx context.Context) fleet {
	status, err := s.latest.status(ctx)
	if err != nil {
		return fleet{Problem: err.Error()}
	}
	events, _ := s.board.Events(ctx, 0) // the rest is worth more than none
	return look(status, events, time.Now())
}

// page answers with the whole page, which needs no JavaScript.
func (s *Server) page(w http.ResponseWriter, r *http.Request) {
	var b bytes.Buffer
	if err := templates.ExecuteTemplate(&b, "page.html", s.look(r.Context())); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = b.WriteTo(w) // a reader that went away is its own problem
}

// live sends what the page shows whenever that changes, as server-sent events
// (https://html.spec.whatwg.org/multipage/server-sent-events.html).
func (s *Server) live(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "text/event-stream")
	out, last := http.NewResponseController(w), ""
	tick := time.NewTicker(refresh)
	defer tick.Stop()
	for {
		var b bytes.Buffer
		if err := templates.ExecuteTemplate(&b, "fleet.html", s.look(r.Context())); err != nil {
			return
		}
		message := ":\n\n" // a comment, by which a connection that is gone is noticed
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
