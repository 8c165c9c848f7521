package agent

import (
	"cmp"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/control"
	"muster/agent/events"
	"muster/bootstrap"
	"muster/internal/problem"
)

// TestFirstHintOfARowIsLogged: a board that begins to wait for something stays in its row, and must not do so silently.
func TestFirstHintOfARowIsLogged(t *testing.T) {
	var log strings.Builder
	r := reporter{log: zerolog.New(&log)}
	for i, step := range []struct {
		row    bootstrap.Row
		hint   string
		logged bool
	}{
		{bootstrap.Moved, "", true},
		{bootstrap.Moved, "", false},
		{bootstrap.Moved, "wait", true},
		{bootstrap.Moved, "", false},
		{bootstrap.Moved, "wait a little longer", false},
		{bootstrap.Restart, "look", true},
		{bootstrap.Restart, "look", false},
		{bootstrap.Moved, "", true},
		{bootstrap.Moved, "wait", true},
	} {
		log.Reset()
		r.decided(bootstrap.Action{Do: bootstrap.Wait, Row: step.row, Hint: problem.Note(step.hint)}, "none", nil)
		if logged := log.Len() > 0; logged != step.logged || logged && !strings.Contains(log.String(), step.hint) {
			t.Errorf("step %d, %+v: the log has %q", i, step, log.String())
		}
	}
}

func TestAFoundingIsOneEventPerStep(t *testing.T) {
	log, err := events.Open(filepath.Join(t.TempDir(), "events.jsonl"), "run")
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	r := reporter{log: zerolog.Nop(), events: log}
	for _, act := range []bootstrap.Action{{Row: bootstrap.FoundAgreeing},
		{Row: bootstrap.FoundAgreeing, Hint: problem.Note("last refusal: promised to another ballot")}, {Row: bootstrap.FoundAgreed}} {
		r.decided(act, "none", nil)
	}
	if got := log.After(0); len(got) != 2 || got[0].Name != "found/agreeing" || got[1].Name != "found/agreed" {
		t.Errorf("%+v", got)
	}
}

func TestStatusLine(t *testing.T) {
	for want, c := range map[string]struct {
		act      bootstrap.Action
		warnings []string
	}{
		"running: etcd runs": {act: bootstrap.Action{Row: bootstrap.Restart, Why: "etcd runs", Hint: problem.Note("none is needed")}},
		"needs a profile: no profile; run agent join": {act: bootstrap.Action{Row: bootstrap.NoProfile,
			Why:  "no profile",
			Hint: problem.Note("run agent join"), WaitsFor: []string{"profile"}}},
		"running: etcd runs; muster.yaml was not taken": {act: bootstrap.Action{Row: bootstrap.Restart,
			Why: "etcd runs"}, warnings: []string{"muster.yaml was not taken"}},
	} {
		if got := statusLine(c.act, "voter", c.warnings); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// TestOnlyWhatLastsIsToldOfTheFleet: a lasting change is reported once, and an open problem again after a restart.
func TestOnlyWhatLastsIsToldOfTheFleet(t *testing.T) {
	type seen map[int]string // a subject's state from a given second on
	for _, tt := range []struct {
		name          string
		before        []string // kinds that an earlier run reported
		board, writes seen
		want          []string
	}{
		{name: "all is well", board: seen{0: "well"}, writes: seen{0: "yes"}, want: []string{"5 writes yes"}},
		{name: "gone and back", board: seen{0: "well", 10: "gone", 100: "well"},
			want: []string{"70 gone pi-2", "160 well pi-2"}},
		{name: "comes and goes", board: seen{0: "well", 10: "gone", 60: "well", 80: "gone", 130: "well"}},
		{name: "back, but never healthy", board: seen{0: "well", 10: "gone", 100: "busy", 190: "gone"},
			want: []string{"70 gone pi-2"}},
		{name: "two short absences", board: seen{0: "well", 10: "gone", 60: "busy", 70: "gone", 120: "well"}},
		{name: "writes stop for a moment", writes: seen{0: "yes", 20: "no", 22: "yes"}, want: []string{"5 writes yes"}},
		{name: "writes stop", writes: seen{0: "yes", 20: "no", 50: "unknown"},
			want: []string{"5 writes yes", "25 writes no", "55 writes unknown"}},
		{name: "writes stop, and that is unknown at times", writes: seen{0: "yes", 20: "unknown", 24: "no", 28: "unknown",
			32: "yes"}, want: []string{"5 writes yes", "25 writes no", "37 writes yes"}},
		{name: "gone before the start and after", before: []string{"gone"}, board: seen{0: "gone"},
			want: []string{"60 gone pi-2"}},
		{name: "back since the start", before: []string{"gone"}, board: seen{0: "gone", 5: "well"},
			want: []string{"65 well pi-2"}},
		{name: "well before the start and after", before: []string{"gone", "well"}, board: seen{0: "gone", 5: "well"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var before []control.Event
			for _, kind := range tt.before {
				before = append(before, control.Event{Kind: kind, Name: "pi-2"})
			}
			s, start, got := resumeFleetEvents(before), time.Now(), []string(nil)
			board, writes := "", ""
			for second := range 200 {
				board, writes = cmp.Or(tt.board[second], board), cmp.Or(tt.writes[second], writes)
				var now []control.Event
				if board != "" {
					now = append(now, control.Event{Kind: board, Name: "pi-2", BoardID: "b"})
				}
				if writes != "" {
					now = append(now, control.Event{Kind: "writes", Name: writes})
				}
				for _, e := range s.news(start.Add(time.Duration(second)*time.Second), now) {
					got = append(got, fmt.Sprint(second, " ", e.Kind, " ", e.Name))
				}
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("got  %q\nwant %q", got, tt.want)
			}
		})
	}
}

func TestABoardThatWasRenamedWhileGoneIsReportedBack(t *testing.T) {
	for name, c := range map[string]struct{ gone, back control.Event }{
		"renamed":          {control.Event{Name: "pi-2", BoardID: "b"}, control.Event{Name: "attic", BoardID: "b"}},
		"after an upgrade": {control.Event{Name: "pi-2"}, control.Event{Name: "pi-2", BoardID: "b"}},
	} {
		c.gone.Kind, c.back.Kind = "gone", "well"
		s, now, back := resumeFleetEvents([]control.Event{c.gone}), time.Now(), []control.Event{c.back}
		s.news(now, back)
		if got := s.news(now.Add(time.Minute), back); !reflect.DeepEqual(got, back) {
			t.Errorf("%s: got %+v, want %+v", name, got, back)
		}
		if open := resumeFleetEvents([]control.Event{c.gone, c.back}).reported; len(open) > 0 {
			t.Errorf("%s: after the next start, %v is still open", name, open)
		}
	}
}
