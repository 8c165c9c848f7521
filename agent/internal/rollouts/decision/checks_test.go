package decision

import (
	"slices"
	"testing"
	"time"

	"muster/internal/rollout"
)

const readiness = "http://localhost/ready"

// application last answered with 2xx so long ago, or never if that is 0, and now has a fault or none. It must follow
// the edit after.
func application(good time.Duration, fault string) edit {
	return func(c *scene) {
		a := Answer{At: t0.Add(c.waited), Fault: fault}
		if good > 0 {
			a.Good = a.At.Add(-good)
		}
		c.CheckURLs, c.Answers = []string{readiness}, map[string]Answer{readiness: a}
	}
}

func TestChecks(t *testing.T) {
	up, down := application(time.Second, ""), application(0, "answers with status 503")
	for _, change := range changes {
		begun := func(before edit) edit {
			checks := Decide(given("s1", holds(rollout.Asking, change), wants(change), before)).Store.Trial.Checks
			return all(holds(rollout.Checking, change), after(time.Minute),
				func(c *scene) { c.Record.Trial.Checks = checks })
		}
		passed, verdict := "store releasing passed", "store back"
		if change.Kind == rollout.Package {
			passed = "store passed"
		} else if change.Kind == rollout.Reboot {
			verdict = "halted"
		}
		decideAll(t, []row{
			{"not asked yet", given("s1", wants(change), func(c *scene) { c.CheckURLs = []string{readiness} }),
				"waiting", "rollout.checks"},
			{"up again", given("s1", begun(up), up), passed, ""},
			{"still down", given("s1", begun(up), down), "checking", readiness},
			{"the change has removed the check", given("s1", begun(up)), "checking", "has not responded yet"},
			{"down for good", given("s1", begun(up), after(time.Hour), down), verdict,
				"the check " + readiness + " answers with status 503"},
			{"the board does not run it", given("s1", begun(down), down), passed, ""},
			{"disturbed just before", given("s1", begun(application(9*time.Second, "x")), down), "checking", readiness},
			{"stopped long before", given("s1", begun(application(time.Hour, "x")), down), passed, ""},
			{"the stored checks are of another attempt",
				given("s1", begun(up), down, func(c *scene) { c.Record.Trial.Attempt = "next" }), passed, ""},
		})
		if due := given("s1", begun(up)).ChecksDue(); !slices.Equal(due, []string{readiness}) {
			t.Errorf("%s: the gate asks %v", change, due)
		}
	}
	if due := given("s1", up).ChecksDue(); len(due) > 0 {
		t.Errorf("an idle board asks %v", due)
	}
}

// A board that has passed asks no URL, and must do its remaining work without an answer.
func TestChecksHoldUpNoBoardThatHasPassed(t *testing.T) {
	for name, answers := range map[string]map[string]Answer{
		"never asked by this agent": nil,
		"last asked in the gate":    {readiness: {At: t0.Add(-maxAnswerAge), Good: t0.Add(-maxAnswerAge)}},
	} {
		checks := func(c *scene) { c.CheckURLs, c.Answers = []string{readiness}, answers }
		if d := Decide(given("v3", wants(edition), applied, checks)); d.Store == nil ||
			d.Store.Journal.Newest().State != rollout.Done {
			t.Errorf("%s: the leader leaves the edition open", name)
		}
		for _, change := range []rollout.Change{edition, upgrade, signedReboot} {
			host := all(largeFleet(20, change), hosts(change, ""))
			if got, want := posted(given("s1", host, checks)), posted(given("s1", host)); got != want || want == "" {
				t.Errorf("%s: the host of %s sends %q, and without checks %q", name, change, got, want)
			}
		}
	}
}
