package decision

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/rollout"
)

// A step of a story is a request ten seconds after the last, which gets a 2xx (+) or not (-), or a restart of the
// agent (R). The states are those after each step.
func TestApplications(t *testing.T) {
	for _, c := range []struct {
		name, story, others, states string
		writes                      int
	}{
		{"never", "--R-----", "uu", "nn nnnnn", 0},
		{"idle", "+++R+++", "uu", "uuupuuu", 1},
		{"a blip", "+--+--+", "uu", "uppuppu", 1},
		{"dies and returns", "+-----+", "uu", "uppfffu", 3},
		{"dead across a restart", "+---R--+", "uu", "uppffffu", 3},
		{"starts slowly", "+R----+", "uu", "upppppu", 1},
		{"dies with the power", "+R-----", "uu", "upppppf", 2},
		{"the only one", "+++++---", "nn", "aaaaappl", 2},
		{"stale metadata of the last primary", "++---", "an", "aappl", 2},
		{"on two boards", "++++---", "an", "aaauppf", 3},
		{"on three boards", "+---", "aa", "uppf", 2},
		{"another board knows of several", "+---", "fn", "uppf", 2},
	} {
		f, a := given("s1"), Applications{}
		f.CheckURLs = []string{readiness}
		for i, state := range c.others {
			f.State.Peers[i].Checks = rollout.URLTag(readiness) + string(state)
		}
		var stored []rollout.Answered
		states, writes := "", 0
		for _, step := range c.story {
			if f.State.Now = f.State.Now.Add(10 * time.Second); step == 'R' {
				a = ApplicationsOf(stored)
			} else {
				a.Note(readiness, step == '+', f.State.Now)
			}
			if a.Fold(f); !slices.Equal(stored, a.Stored()) {
				stored, writes = a.Stored(), writes+1
			}
			states += (string(a.Checks(f.CheckURLs)[0].State) + " ")[:1]
		}
		if states != c.states || writes != c.writes {
			t.Errorf("%s: %q with %d writes, want %q with %d", c.name, states, writes, c.states, c.writes)
		}
	}
}

func TestRemovedURLIsForgottenOnceTheEditionStands(t *testing.T) {
	for name, c := range map[string]struct {
		facts Facts
		kept  int
	}{
		"in the gate":          {given("s1", wants(edition), holds(rollout.Checking, edition)), 1},
		"others may fail":      {given("s1", wants(edition), applied), 1},
		"no change is at hand": {given("s1"), 0},
	} {
		a := ApplicationsOf([]rollout.Answered{{URL: readiness, Fails: true}})
		if a.Fold(c.facts); len(a.Stored()) != c.kept || len(a.Checks(c.facts.CheckURLs)) > 0 {
			t.Errorf("%s: %+v", name, a)
		}
	}
}

func TestNoQueryIsShown(t *testing.T) {
	const url, shown = "http://localhost/ready?token=private", "http://localhost/ready?..."
	if got := (Applications{}).Checks([]string{url})[0]; got.URL != shown || len(got.Tag) != bootstrap.CheckTagLength {
		t.Errorf("%+v", got)
	}
	f := given("s1", holds(rollout.Checking, edition))
	f.Record.Trial.Checks = rollout.Checks{Of: f.Record.Trial.Change.ID + f.Record.Trial.Attempt, URLs: url}
	if got := f.failedCheck(); !strings.Contains(got, shown+" ") {
		t.Errorf("the gate says %q", got)
	}
}

// mustIgnoreApplications wants the same decision, and the same word to a probation, under the warnings of applications.
func mustIgnoreApplications(t *testing.T, name string, f Facts) {
	t.Helper()
	s, dead := *f.State, f
	dead.State, s.Peers = &s, slices.Clone(s.Peers)
	s.Checks = []bootstrap.Check{{Tag: "tag1", State: bootstrap.CheckFails}}
	for i := range s.Peers {
		s.Peers[i].Checks = "tag1" + string(bootstrap.CheckFails)
	}
	s.Warnings = slices.Concat(s.Warnings,
		bootstrap.Warn(problem.ApplicationDown.Found("x"), problem.ApplicationFailing.Found("x")))
	if got, want := Decide(dead.Fold()), Decide(f.Fold()); !reflect.DeepEqual(got, want) {
		t.Errorf("%s: with a dead application %+v, without %+v", name, got, want)
	}
	if got, want := dead.vitals(f.Watch), f.vitals(f.Watch); got != want {
		t.Errorf("%s: with a dead application %+v, without %+v", name, got, want)
	}
}
