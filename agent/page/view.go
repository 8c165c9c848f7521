package page

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"muster/agent/control"
	"muster/agent/doctor"
	"muster/bootstrap"
	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/wording"
)

const (
	// recent is how many events are shown.
	recent = 12
	// named is how many boards one sentence names.
	named = 6
)

// Report is what one board has said about its fleet.
type Report struct {
	Status control.Status
	Events []control.Event
	Now    time.Time      // by that board's clock, in the time zone to show
	Reader wording.Reader // zero: the text is read on that board
}

// fleet is what the page shows.
type fleet struct {
	control.Status
	Reader  wording.Reader
	Private bool   // served by ServePrivate
	Cluster string // its name
	Problem string // why there is no status
	Remedy  string // for the outage in Headline
	Figures []figure
	Rolling *progress
	Repair  []trouble
	Steps   []string
	Tiles   []tile
	Day     *timeline
	Events  []event
	Zone    string // of all times on the page
}

type figure struct{ Name, Text, Class string }

// Clauses are the parts of the text that a narrow screen keeps together.
func (f figure) Clauses() []string { return strings.SplitAfter(f.Text, ", ") }

// trouble is what a person should look at.
type trouble struct{ Class, What, Hint string }

// tile is one board.
type tile struct {
	control.Line
	Class   string
	Summary []string // its role, and its state unless it is well
}

type event struct{ At, Text, Class string }

// look makes what the page shows of a status.
func (r Report) look() fleet {
	s, events, now := r.Status, r.Events, r.Now
	d := doctor.OfStatus(s)
	s.Health = d.Health
	f := fleet{Status: s, Cluster: clusterOf(s), Figures: figuresOf(s), Rolling: progressOf(s.Rollout, r.Reader),
		Zone: now.Format("MST"), Reader: r.Reader}
	if s.Outage != nil && s.Outage.Hint != "" {
		f.Remedy = r.Reader.Remedy(s.Outage.Remedy()) + "."
		if !strings.HasPrefix(f.Remedy, s.Board.Name+" ") { // a name keeps its case
			f.Remedy = strings.ToUpper(f.Remedy[:1]) + f.Remedy[1:]
		}
	}
	for _, l := range s.Lines(now) {
		f.Tiles = append(f.Tiles, tileOf(l))
	}
	f.Repair = f.troubles(d)
	for _, step := range s.Next {
		f.Steps = append(f.Steps, step.Words(now))
	}
	if s.Cluster.Founded {
		f.Day = lastDay(upToDate(events, s, now), now)
	}
	for _, e := range slices.Backward(events[max(len(events)-recent, 0):]) {
		_, remedy := e.Parts()
		e.Text = r.Reader.Problem(problem.Split(e.Text, remedy))
		f.Events = append(f.Events, eventOf(e, now))
	}
	return f
}

func eventOf(e control.Event, now time.Time) event {
	shown := event{At: e.At.In(now.Location()).Format(time.DateTime), Text: e.Text}
	shown.At = strings.TrimPrefix(shown.At, now.Format(time.DateOnly+" "))
	switch {
	case e.Kind == "writes" && e.Name == "no", e.Kind == string(bootstrap.Gone):
		shown.Class = "gone"
	case e.Bad(), e.Kind == string(bootstrap.Wrong):
		shown.Class = gradeClass(e.Grade)
	}
	return shown
}

// HealthClass is the style of the sentence that sums up the fleet's health.
func (f fleet) HealthClass() string {
	return cmp.Or(map[control.Level]string{control.LevelOK: "well", control.LevelBusy: "busy"}[f.Health.Level], "wrong")
}

// Title names the browser's tab, which is all that shows of a page in the background.
func (f fleet) Title() string {
	if f.Private && f.Problem != "" {
		return "Cannot reach the fleet"
	}
	if f.Headline() != "" {
		return "Writes stopped on " + f.Board.Name + " (" + f.Cluster + ")" // they may work beyond a broken switch
	}
	return cmp.Or(f.Cluster, "Muster")
}

// Source names what the browser is connected to, or is "" if that is unknown.
func (f fleet) Source() string {
	if f.Private {
		return `"agent page --serve"`
	}
	return f.Board.Name
}

// figuresOf leaves writes and margin to the headline, if there is one.
func figuresOf(s control.Status) []figure {
	boards := figure{Name: "Fleet", Text: s.Standings()}
	margin := figure{Name: "Fault tolerance", Text: s.Margin.Text}
	if n := s.Margin.MayFail; n == nil || *n == 0 && len(s.Margin.Down) > 0 {
		margin.Class = "wrong"
	}
	switch q := s.Cluster.Quorum; {
	case s.Headline() != "":
		return []figure{boards}
	case !s.Cluster.Founded:
		return []figure{{"Writes", "no cluster yet", "wrong"}, boards}
	case q == nil:
		return []figure{{"Writes", "unknown", "wrong"}, margin, boards}
	case !*q:
		return []figure{{"Writes", "cannot reach a quorum", "gone"}, margin, boards}
	}
	if database := s.PostgreSQL; database != nil {
		sql := figure{Name: "PostgreSQL", Text: database.String()}
		if database.FailsWrites() {
			sql.Class = "gone"
		}
		return []figure{{"etcd's writes", "working", "well"}, sql, margin, boards}
	}
	return []figure{{"Writes", "working", "well"}, margin, boards}
}

func tileOf(l control.Line) tile {
	classes := map[string]string{"x": "gone", "!": "wrong", "~": "busy", " ": "well"}
	t := tile{Line: l, Class: classes[l.Sign]}
	if l.State == string(bootstrap.Left) {
		t.Class = "left"
	}
	if l.Role != "?" && l.Role != "none" {
		t.Summary = append(t.Summary, l.Role)
	}
	for _, value := range []*string{&t.Address, &t.State, &t.Disk, &t.Version} {
		if *value == "?" || *value == "-" {
			*value = "unknown"
		}
	}
	if t.State != "healthy" || t.Summary == nil {
		t.Summary = append(t.Summary, t.State)
	}
	return t
}

// troubles lists this board's state if it waits for something, and the problems that no other section shows.
func (f fleet) troubles(d doctor.Diagnosis) (all []trouble) {
	own := f.Board
	explained := f.Outage != nil && f.Outage.Cause == control.OutageVoters &&
		(own.State == string(bootstrap.LostQuorum) || own.State == string(bootstrap.PlanKnowsMeNot) && !own.Holding)
	isProblem := slices.ContainsFunc(d.Problems(), func(x doctor.Finding) bool {
		return x.ID == own.State && slices.Contains(x.BoardIDs, own.ID)
	})
	if (isProblem || len(own.WaitsFor) > 0) && !explained {
		all = append(all, trouble{"wrong", own.Name + ": " + own.Why, f.Reader.List(own.Remedy(), 0)})
	}
	for _, x := range d.Further() {
		if !inRolloutSection(f.Rollout, x) {
			all = append(all, trouble{gradeClass(x.Grade), x.Fault, f.Reader.List(x.Remedy, 0)})
		}
	}
	return all
}

// gradeClass gives a broken thing the colour of a board that is gone.
func gradeClass(g problem.Grade) string {
	if g == problem.Broken {
		return "gone"
	}
	return "wrong"
}

// list names the first of many boards.
func list(names []string) string { return plain.List(names, named) }

// phrase is a part of a message.
type phrase struct {
	Text string
	Code bool // it stood in backquotes
}

// phrases splits a message at its backquotes, unless one of them has no partner.
func phrases(text string) []phrase {
	if strings.Count(text, "`")%2 == 1 {
		return []phrase{{Text: text}}
	}
	var all []phrase
	for i, part := range strings.Split(text, "`") {
		all = append(all, phrase{part, i%2 == 1})
	}
	return all
}
