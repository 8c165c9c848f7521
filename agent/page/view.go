package page

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/internal/problem"
)

const (
	// recent is how many events are shown.
	recent = 12
	// named is how many boards one sentence names.
	named = 6
)

// fleet is what the page shows.
type fleet struct {
	control.Status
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
func look(s control.Status, events []control.Event, now time.Time) fleet {
	f := fleet{Status: s, Cluster: clusterOf(s), Figures: figuresOf(s), Rolling: progressOf(s.Rollout),
		Zone: now.Format("MST")}
	if s.Outage != nil && s.Outage.Hint != "" {
		f.Remedy = strings.ToUpper(s.Outage.Hint[:1]) + s.Outage.Hint[1:] + "."
	}
	for _, l := range s.Lines(now) {
		f.Tiles = append(f.Tiles, tileOf(l))
	}
	f.Repair = f.troubles()
	for _, step := range s.Next {
		f.Steps = append(f.Steps, step.Words(now))
	}
	if s.Cluster.Founded {
		f.Day = lastDay(events, now)
	}
	for _, e := range slices.Backward(events[max(len(events)-recent, 0):]) {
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

// Title names the browser's tab, which is all that shows of a page in the background.
func (f fleet) Title() string {
	if f.Headline() != "" {
		return "Writes stopped here: " + f.Cluster // they may work beyond a broken switch
	}
	return cmp.Or(f.Cluster, "Muster")
}

// figuresOf leaves writes and margin to the headline, if there is one.
func figuresOf(s control.Status) []figure {
	boards := figure{Name: "Fleet", Text: s.Standings()}
	margin := figure{Name: "Safety margin", Text: s.Margin.Text}
	if n := s.Margin.MayFail; n == nil || *n == 0 && len(s.Margin.Down) > 0 {
		margin.Class = "wrong"
	}
	switch q := s.Cluster.Quorum; {
	case s.Headline() != "":
		return []figure{boards}
	case !s.Cluster.Founded:
		return []figure{{"Writes", "no cluster yet", "wrong"}, boards}
	case q == nil:
		return []figure{{"Writes", "not known", "wrong"}, margin, boards}
	case !*q:
		return []figure{{"Writes", "no quorum answers", "gone"}, margin, boards}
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
			*value = "not known"
		}
	}
	if t.State != "well" || t.Summary == nil {
		t.Summary = append(t.Summary, t.State)
	}
	return t
}

// troubles lists each cause once. It leaves out the boards that merely lack the quorum of which the headline tells.
func (f fleet) troubles() []trouble {
	var all []trouble
	own, lost := f.Board, string(bootstrap.LostQuorum)
	explained := f.Outage != nil && f.Outage.Cause == control.OutageVoters
	stuck := own.Holding || len(own.WaitsFor) > 0
	bystander := own.State == lost || own.State == string(bootstrap.PlanKnowsMeNot) && !own.Holding
	if stuck && !(explained && bystander) {
		all = append(all, trouble{"wrong", own.Name + ": " + own.Why, own.Hint})
	}
	if gone := missing(f.Tiles, restarting(f.Rollout)); f.Outage != nil {
		all = append(gone, all...)
	} else {
		all = append(all, gone...)
	}
	for _, t := range f.Tiles {
		told := t.This && (stuck || len(own.Warnings) > 0) || f.Outage != nil && t.State == control.StateWords(lost, "")
		if t.Class == "wrong" && !told {
			all = append(all, trouble{"wrong", t.Name + " needs attention: " + t.State,
				problem.AskDoctor.Remedy().String()})
		}
	}
	for _, w := range own.GradedWarnings() {
		if !inRolloutSection(f.Rollout, w) && !(explained && w.ID == "quorum") {
			all = append(all, trouble{gradeClass(w.Grade), w.Fault, w.Remedy})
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

// missing are the boards that are gone, as one trouble: a dead switch takes many. The excused board is expected back.
func missing(tiles []tile, excused string) []trouble {
	var names []string
	for _, t := range tiles {
		if t.Class == "gone" && t.Name != excused {
			names = append(names, t.Name)
		}
	}
	switch len(names) {
	case 0:
		return nil
	case 1:
		return []trouble{{"gone", names[0] + " is gone", "Check its power and its network cable."}}
	}
	return []trouble{{"gone", fmt.Sprintf("%d boards are gone: %s", len(names), list(names)),
		"Check their power and network cables, and any switch that they share."}}
}

// list names the first of many boards.
func list(names []string) string {
	text := strings.Join(names[:min(len(names), named)], ", ")
	if more := len(names) - named; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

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
