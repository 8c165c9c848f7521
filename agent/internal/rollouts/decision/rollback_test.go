package decision

import (
	"strings"
	"testing"
	"time"

	"muster/internal/rollout"
)

func reported(board string, cause rollout.Cause) edit {
	return func(c *scene) {
		c.Record.Journal = c.Record.Journal.WithBadPackage(upgrade, board, board,
			rollout.Reason{Cause: cause, Why: "for " + string(cause)})
	}
}

func TestOneBoardTakesOthersBackOnlyWithEvidence(t *testing.T) {
	passed, silent := watched(time.Hour), reported("s2", rollout.CauseSilent)
	decideAll(t, []row{
		{"one board", given("v1", passed, silent), "", ""},
		{"before any voter", given("s1", passed, silent, votersRun("1")), "", ""},
		{"the old version works there", given("v1", passed, silent, reported("s2", rollout.CauseChange)),
			"store asking", ""},
		{"a second board", given("v1", passed, silent, reported("s1", rollout.CauseCrash)), "store asking", ""},
		{"a cause of a newer version", given("v1", passed, reported("s2", "novel")), "", ""},
		{"unknown words", given("v1", passed, failedBecause("it died")), "", ""},
		{"a power cut during dpkg, stored without a cause", given("s1", passed, votersRun("1"),
			failedBecause("version 1 was installed during the check")), "", ""},
		{"no voter could run it", given("s1", passed, reported("v1", rollout.CauseCluster), votersRun("1")),
			"store asking", ""},
		{"no voter has tried", given("s1", passed, reported("s2", rollout.CauseCluster), votersRun("1")), "", ""},
	})
	f := given("v1", passed, silent, reported("s2", rollout.CauseChange))
	if got := f.Progress(Decide(f)).Failures; len(got) != 1 || !strings.HasSuffix(got[0], "for change") {
		t.Errorf("want only the proof, got %q", got)
	}
}

func TestTheOldVersionShowsThatItWorks(t *testing.T) {
	const url = "http://localhost/ready"
	missed := func(fault string) edit {
		return all(holds(rollout.Back, upgrade), undone, reported("v1", rollout.CauseCheck), func(c *scene) {
			trial := &c.Record.Trial
			*trial = trial.Failed(rollout.Back, rollout.Reason{Cause: rollout.CauseCheck, Why: "for check"})
			trial.Attempt = "v1"
			trial.Checks = rollout.Checks{Of: trial.Change.ID + trial.Attempt, URLs: url}
			c.Answers = map[string]Answer{url: {At: t0.Add(time.Hour), Fault: fault}}
		})
	}
	for name, c := range map[string]struct {
		Facts
		cause rollout.Cause
		want  bool
	}{
		"etcd runs":          {given("v1"), rollout.CauseCrash, true},
		"etcd has crashed":   {given("v1", func(c *scene) { c.EtcdCrashes = 1 }), rollout.CauseCrash, false},
		"no quorum":          {given("v1", noQuorum), rollout.CauseCrash, false},
		"the check passes":   {given("v1", missed(""), after(notice)), rollout.CauseCheck, true},
		"the check fails":    {given("v1", missed("answers 500"), after(notice)), rollout.CauseCheck, false},
		"no check was asked": {given("v1", after(notice)), rollout.CauseCheck, false},
	} {
		r := rollout.Request{Change: upgrade, Attempt: "v1", Stage: rollout.StageFail, Cause: c.cause}
		if got := c.Reply(r, Decision{}).Cured; got != c.want {
			t.Errorf("%s: cured is %v", name, got)
		}
	}
	decideAll(t, []row{
		{"the trial waits for the proof", given("v1", missed("answers 500"), after(notice)), "going-back", ""},
		{"not for ever", given("v1", missed("answers 500"), after(rollout.ProofPatience)), "store releasing failed", ""},
		{"it has come", given("v1", missed(""), reported("v1", rollout.CauseChange)), "store releasing failed", ""},
	})
}

func TestTheOwnerStopsAWayBack(t *testing.T) {
	begun := all(reported("s2", rollout.CauseChange), upgraded("v2"), showsPackage(rollout.StepBack, "v2"), heldBy("v2"))
	for name, c := range map[string]edit{
		"here":                   watched(time.Hour),
		"on another board":       all(upgraded("v3"), showsPackage(rollout.StepWaiting, "v3")),
		"on a board that is off": all(upgraded("s1"), showsPackage(rollout.StepNone, "s1"), off("s1")),
	} {
		f := given("v1", begun, c)
		if why := f.ResumeProblem(Decide(f), false).Text(); !strings.Contains(why, "not started to roll back, run `agent rollout cancel`") {
			t.Errorf("%s: resume says %q", name, why)
		}
		j, stopped := f.Cancelled(Decide(f))
		if len(stopped) != 1 || stopped[0].String() != "the rollback from version 2" {
			t.Errorf("%s: cancel stops %v", name, stopped)
		}
		next := given("v3", watched(time.Hour), journal(j))
		if _, forbidden := j.Failure(upgrade); !forbidden || Decide(next).Store != nil ||
			next.vitals(next.Watch).WhyRollBack != "" {
			t.Errorf("%s: the version is forbidden: %v; a board decides %+v", name, forbidden, Decide(next))
		}
	}
	f := given("v1", begun)
	if why := f.ResumeProblem(Decide(f), false).Text(); why == "" || strings.Contains(why, "cancel") {
		t.Errorf("while the last board goes back, resume says %q", why)
	}
}

// The board that has begun reports its rollback again once the owner has cleared the failures.
func TestAResumeEndsAWayBack(t *testing.T) {
	f := given("v1", holds(rollout.Back, upgrade), watched(time.Hour))
	f.Record.Trial = f.Record.Trial.Failed(rollout.Back,
		given("v1", reported("s2", rollout.CauseChange)).rollbackReason(upgrade.To))
	if next := given("v2", watched(time.Hour), journal(Decide(f).Store.Journal)); next.wantsRollback() {
		t.Error("the next board goes back")
	}
}
