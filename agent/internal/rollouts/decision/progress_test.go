package decision

import (
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bootstrap"
	"muster/internal/rollout"
)

// lostHolder is a rollout whose first board has not come back.
var lostHolder = all(wants(edition), heldBy("s1"), shows(rollout.StepChanging, rollout.Settings, "s1"), off("s1"))

func TestProgress(t *testing.T) {
	working := all(wants(edition), heldBy("s1"), shows(rollout.StepChecking, rollout.Settings, "s1"))
	goesBack := all(wants(edition), failed(edition, "s2"), shows(rollout.StepWaiting, rollout.Settings, "s1"), off("s1"))
	lockReadBefore := func(c *scene) { c.Lock.AsOf = t0.Add(-c.waited - time.Second) }
	restarted := func(c *scene) { c.Record = *Decide(given("v1", lostHolder, after(gate.Timeout))).Store }
	for _, tt := range []struct {
		name          string
		edit          edit
		state         rollout.State
		text, warning string
	}{
		{"idle", all(), rollout.Idle, "no rollout is in progress", ""},
		{"just started", lockUnread, rollout.Idle, "a quorum has not responded", ""},
		{"a board is checked", all(working, lagging("s2")), rollout.Running,
			"revision 1 to s1 (3/5): running the health check",
			""},
		{"a voter is down", all(wants(reboot), off("v2")), rollout.Running, "queue): the voter v2 is offline", ""},
		{"all have passed", all(wants(edition), applied), rollout.Running, "has finished on all online boards", ""},
		{"the voter stays down", all(wants(reboot), off("v2"), after(stillTooLong)), rollout.Halted,
			"queue): the voter v2 is offline", "rollout/halted"},
		{"another board waits for ever", all(shows(rollout.StepWaiting, rollout.Package, "s1"), after(stillTooLong)),
			rollout.Halted, "no progress", "rollout/halted"},
		{"the leader never closes the edition", all(wants(edition), applied, after(stillTooLong)), rollout.Halted,
			"has finished on all online boards", "rollout/halted"},
		{"a skipped board holds nothing up", all(shows(rollout.StepSkipped, rollout.Package, "s1"),
			after(stillTooLong)), rollout.Idle, "", ""},
		{"the holder restarts", lostHolder, rollout.Running, "to s1 (4/5)", ""},
		{"the holder is lost", all(lostHolder, after(gate.Timeout)), rollout.Halted, "s1 went offline while holding",
			"rollout/halted"},
		{"the holder is expelled", all(lostHolder, onPeers(func(p *bootstrap.Peer) { p.Left = true }, "s1")), rollout.Halted,
			"s1 left the fleet while holding", "rollout/halted"},
		{"a guard may still bring it back", all(heldBy("s1"), shows(rollout.StepChanging, rollout.Package, "s1"),
			off("s1"),
			after(gate.Timeout+time.Minute)), rollout.Running, "upgrading s1", ""},
		{"the guard has not", all(heldBy("s1"), shows(rollout.StepChanging, rollout.Package, "s1"), off("s1"),
			after(gate.Timeout+5*time.Minute)), rollout.Halted, "s1 went offline while holding", "rollout/halted"},
		{"this agent has never met it", all(lostHolder, unseen("s1"), after(gate.Timeout)), rollout.Halted,
			"a board that has not been discovered yet",
			"rollout/halted"},
		{"but the agent before has", all(lostHolder, unseen("s1"), restarted, after(gate.Timeout)), rollout.Halted,
			"s1 went offline while holding", "rollout/halted"},
		{"a claimant restarts", all(wants(edition), claims("s1"), off("s1")), rollout.Running, "to s1 (4/5)", ""},
		{"a claimant is lost", all(wants(edition), claims("s1"), off("s1"), after(gate.Timeout)), rollout.Halted,
			"s1 went offline after starting", "rollout/halted"},
		{"the holder's metadata lags", heldBy("s1"), rollout.Running, "applying a change to s1", ""},
		{"the holder has a new card", all(heldBy("s1"), after(orphanedAfter)), rollout.Halted, "no change in progress",
			"rollout/halted"},
		{"the holder takes too long", all(working, after(time.Hour)), rollout.Halted, "half an hour", "rollout/halted"},
		{"the holder is stuck", all(heldBy("s1"), shows(rollout.StepHalted, rollout.Reboot, "s1")), rollout.Halted,
			"s1 holds",
			"rollout/halted"},
		{"this board is stuck", holds(rollout.Stuck, reboot), rollout.Halted, "v1 holds", "rollout/halted"},
		{"a member waits for the owner", shows(rollout.StepConfirm, rollout.Package, "v3"), rollout.Halted,
			"v3 is the last",
			"rollout/confirm"},
		{"failed", all(wants(edition), failed(edition, "s1")), rollout.Stopped, "revision 1 failed on s1",
			"rollout/failed"},
		{"a board goes back between two readings of the lock", all(goesBack, lockReadBefore), rollout.Running,
			"rolling back s1", "rollout/failed"},
		{"the next reading shows that it is only off", goesBack, rollout.Stopped, "failed on s2", "rollout/failed"},
		{"no further reading comes", all(goesBack, lockUnread, after(maxLockAge)), rollout.Stopped, "failed on s2",
			"rollout/failed"},
		{"a claimant goes back", all(wants(edition), failed(edition, "s2"), claims("s1"), off("s1")), rollout.Running,
			"rolling back s1", "rollout/failed"},
		{"cancelled", all(wants(edition), failed(edition, "")), rollout.Idle, "", ""},
		{"a later version runs", all(failed(upgrade, "s1"), runs("3")), rollout.Idle, "", ""},
		{"failed on this board alone", func(c *scene) {
			c.Record = rollout.Record{Journal: requested.WithVerdict(rollout.Done)}.WithFailure(edition, "v1", "why")
		}, rollout.Idle, "", "rollout/declined"},
	} {
		f := given("v1", tt.edit)
		p, warning := f.Progress(Decide(f)), ""
		for _, w := range f.Warnings(p) {
			warning += w.ID
		}
		if p.State != tt.state || !strings.Contains(p.Text, tt.text) || warning != tt.warning ||
			p.State == rollout.Halted && p.Hint == "" {
			t.Errorf("%s: %s (%s; %s), warning %q", tt.name, p.State, p.Text, p.Hint, warning)
		}
	}
	f := given("v1", lostHolder, lagging("s2"), unreported("v3"))
	want := []rollout.BoardProgress{{Name: "s1", Step: "changing"}, {Name: "s2", Step: "uninformed"},
		{Name: "v1", Step: "waiting"}, {Name: "v2", Step: "done"},
		{Name: "v3", Step: "unsupported"}}
	if p := f.Progress(Decide(f)); !slices.Equal(p.Boards, want) || *p.Holder != "s1" || *p.HeldFor != 10 {
		t.Errorf("boards %v, holder %s for %d s", p.Boards, *p.Holder, *p.HeldFor)
	}
	f = given("v1", lostHolder, off("s2"), after(gate.Timeout))
	if p := f.Progress(Decide(f)); p.Boards[0].Step != "off" || p.Boards[1].Step != "off" {
		t.Errorf("after the halt: boards %v", p.Boards)
	}
}

func TestOwnersRequests(t *testing.T) {
	for _, tt := range []struct {
		name                    string
		edit                    edit
		request, resume, cancel string // part of each refusal
	}{
		{"idle", all(), "", "", ""},
		{"after a failure", failed(upgrade, "s1"), "", "", ""},
		{"no quorum", noQuorum, "cannot reach a quorum", "cannot reach a quorum", "cannot reach a quorum"},
		{"an old version", onPeers(func(p *bootstrap.Peer) { p.Version = "0.5.0" }, "s1"),
			"on s1 (0.5.0) is older than 0.6.0", "", ""},
		{"a member has another journal", lagging("v2"), "synchronizing", "", ""},
		{"a board is at work", all(heldBy("s1"), shows(rollout.StepBack, rollout.Package, "s1")), "in progress",
			"s1 is still applying",
			""},
		{"the holder restarts", lostHolder, "in progress", "may just be restarting", ""},
		{"the holder is lost", all(lostHolder, after(gate.Timeout)), "halted", "", ""},
		{"a claimant restarts", all(wants(edition), claims("s1"), off("s1")), "in progress", "may just be restarting",
			""},
		{"a claimant is lost", all(wants(edition), claims("s1"), off("s1"), after(gate.Timeout)), "halted", "", ""},
		{"the holder is stuck", all(heldBy("s1"), shows(rollout.StepHalted, rollout.Reboot, "s1")), "halted", "", ""},
	} {
		f := given("v1", tt.edit)
		d := Decide(f)
		for _, refusal := range [][2]string{{f.RequestProblem(d).Text(), tt.request},
			{f.ResumeProblem(d, false).Text(), tt.resume}, {f.ResumeProblem(d, true).Text(), tt.cancel}} {
			if got, want := refusal[0], refusal[1]; (got == "") != (want == "") || !strings.Contains(got, want) {
				t.Errorf("%s: refusal %q, want %q", tt.name, got, want)
			}
		}
	}
}

func TestCancelled(t *testing.T) {
	request := rollout.SignedRequest{ID: "signed", Kind: rollout.Package, Serial: 1, Version: "2"}
	signed := journal(rollout.Journal{SignedRequests: []rollout.SignedRequest{request}})
	for _, tt := range []struct {
		name string
		edit edit
		want []rollout.Change
	}{
		{"nothing", all(), nil},
		{"an open edition", wants(edition), []rollout.Change{edition}},
		{"an edition that is done", journal(requested.WithVerdict(rollout.Done)), nil},
		{"a signed request that all have followed", signed, nil},
		{"a board waits for it", all(signed, shows(rollout.StepWaiting, rollout.Package, "s1")),
			[]rollout.Change{request.Change()}},
		{"it has killed a board", all(signed, shows(rollout.StepChanging, rollout.Package, "s1"), off("s1")),
			[]rollout.Change{request.Change()}},
		{"a board that is off lacks it", all(signed, off("s1"), lagging("s1")), []rollout.Change{request.Change()}},
	} {
		f := given("v1", tt.edit)
		j, stopped := f.Cancelled(Decide(f))
		if !slices.Equal(stopped, tt.want) {
			t.Errorf("%s: stopped %v, want %v", tt.name, stopped, tt.want)
		}
		for _, c := range stopped {
			_, forbidden := j.Resumed().Failure(c)
			if c.Kind == rollout.Settings && j.Resumed().Desired().ID == c.ID || c.Kind != rollout.Settings &&
				!forbidden {
				t.Errorf("%s: a resume starts %s again", tt.name, c)
			}
		}
	}
}

// A standstill counts from when a board last held or claimed the lock, and never from before the rollout.
func TestStandstillBeginsAnew(t *testing.T) {
	waits := shows(rollout.StepWaiting, rollout.Package, "s1")
	for name, before := range map[string]edit{
		"the fleet was idle":          all(),
		"a board had the lock":        all(waits, heldBy("s2")),
		"a board had claimed it":      all(waits, claims("s2")),
		"this board had been skipped": all(wants(upgrade), catchingUp),
		"the owner has resumed since": all(waits, journal(rollout.Journal{Round: 1})),
	} {
		f := given("v1", waits, after(2*stillTooLong))
		f.Timers = given("v1", before, after(2*stillTooLong)).Timers
		if f = f.Fold(); f.Progress(Decide(f)).State != rollout.Running {
			t.Errorf("%s: %s", name, f.Progress(Decide(f)).Text)
		}
	}
}

// Every board repeats a failure, so its words must follow the name of the board that has failed.
func TestAFailureNamesItsOwnBoard(t *testing.T) {
	reason := rollout.Reason{Cause: rollout.CauseChange, Why: "this board cannot serve its dashboard"}
	f := given("v1", func(c *scene) { c.Record.Journal = c.Record.Journal.WithBadPackage(upgrade, "s1", "a", reason) })
	p := f.Progress(Decide(f))
	for _, text := range []string{p.Text, f.Warnings(p)[0].Text(), f.whyRollBack(upgrade.To),
		f.Refusal(rollout.Request{Change: upgrade, Attempt: "b", Stage: rollout.StageWait})} {
		if !strings.Contains(text, "on s1: this board cannot serve") {
			t.Errorf("got %q", text)
		}
	}
}
