package decision

import (
	"strings"
	"testing"

	"muster/internal/rollout"
)

func TestStarted(t *testing.T) {
	for _, tt := range []struct {
		change        rollout.Change
		phase         rollout.Phase
		starts        int
		version, boot string
		want          rollout.Phase
		undone        bool
	}{
		{rollout.Change{}, "", 0, "2", "second", "", false},
		{edition, rollout.Asking, 0, "1", "first", rollout.Asking, false},
		{edition, rollout.Changing, 0, "1", "first", rollout.Checking, false},
		{edition, rollout.Checking, 1, "1", "first", rollout.Checking, false},
		{edition, rollout.Checking, 2, "1", "first", rollout.Back, true},
		{edition, rollout.Back, 1, "1", "first", rollout.Back, true},
		{edition, rollout.Releasing, 2, "1", "first", rollout.Releasing, false},
		{upgrade, rollout.Granted, 0, "1", "second", rollout.Granted, false},
		{upgrade, rollout.Changing, 0, "1", "second", rollout.Changing, false},
		{upgrade, rollout.Changing, 0, "2", "first", rollout.Checking, false},
		{upgrade, rollout.Checking, 2, "2", "first", rollout.Back, false},
		{upgrade, rollout.Checking, 1, "1", "first", rollout.Back, true},
		{upgrade, rollout.Passed, 2, "2", "second", rollout.Passed, false},
		{upgrade, rollout.Passed, 1, "1", "first", rollout.Back, true},
		{upgrade, rollout.Back, 1, "2", "first", rollout.Back, false},
		{upgrade, rollout.Back, 1, "1", "first", rollout.Back, true},
		{upgrade, rollout.Stuck, 1, "2", "second", rollout.Stuck, false},
		{reboot, rollout.Granted, 0, "1", "second", rollout.Granted, false},
		{reboot, rollout.Changing, 0, "1", "first", rollout.Changing, false},
		{reboot, rollout.Changing, 0, "1", "second", rollout.Checking, false},
		{reboot, rollout.Checking, 7, "1", "second", rollout.Checking, false},
		{reboot, rollout.Stuck, 0, "1", "first", rollout.Stuck, false},
		{reboot, rollout.Stuck, 0, "1", "second", rollout.Checking, false},
	} {
		r := given("v1", in(tt.phase, tt.change)).Record
		r.Trial.Starts = tt.starts
		r = r.Started(tt.version, tt.boot)
		if r.Trial.Phase != tt.want || r.Trial.Undone != tt.undone {
			t.Errorf("%+v: phase %q, undone %v", tt, r.Trial.Phase, r.Trial.Undone)
		}
		if got, want := r.InForce().Edition.ID != "", tt.change == edition && tt.want == rollout.Checking; got != want {
			t.Errorf("%+v: the new edition is in force: %v", tt, got)
		}
	}
}

func TestThirdStartFails(t *testing.T) {
	r := given("v1", in(rollout.Changing, edition)).Record
	for i, want := range []rollout.Phase{rollout.Checking, rollout.Checking, rollout.Back} {
		if r = r.Started("1", "first"); r.Trial.Phase != want {
			t.Errorf("start %d: phase %q, want %q", i+1, r.Trial.Phase, want)
		}
	}
}

func TestReply(t *testing.T) {
	ended := func(result rollout.Result) edit {
		return func(c *scene) { c.Record.Last = rollout.Outcome{Change: upgrade, Attempt: "first", Result: result} }
	}
	sameVersion := upgrade
	sameVersion.ID = "signed"
	for _, tt := range []struct {
		name    string
		edit    edit
		attempt string
		stage   rollout.Stage
		want    rollout.Reply // its phase, its result and part of its refusal
	}{
		{"new", all(), "first", rollout.StageWait, rollout.Reply{}},
		{"granted", holds(rollout.Granted, upgrade), "first", rollout.StageWait, rollout.Reply{Phase: rollout.Granted}},
		{"passed", ended(rollout.ResultPassed), "first", rollout.StageCommit,
			rollout.Reply{Result: rollout.ResultPassed}},
		{"withdrawn by root", ended(rollout.ResultWithdrawn), "first", rollout.StageWithdraw,
			rollout.Reply{Result: rollout.ResultWithdrawn}},
		{"withdrawn by the agent, which asks again", ended(rollout.ResultWithdrawn), "first", rollout.StageWait,
			rollout.Reply{}},
		{"another attempt's result", ended(rollout.ResultPassed), "second", rollout.StageCommit, rollout.Reply{}},
		{"failed elsewhere", failed(upgrade, "s1"), "first", rollout.StageWait, rollout.Reply{Refusal: "failed on s1"}},
		{"failed under another request", failed(sameVersion, "s1"), "first", rollout.StageWait,
			rollout.Reply{Refusal: "failed on s1"}},
		{"cancelled while it asks", all(in(rollout.Asking, upgrade), failed(upgrade, "")), "first", rollout.StageWait,
			rollout.Reply{Phase: rollout.Asking, Refusal: "cancelled"}},
		{"going back is never refused", all(holds(rollout.Back, upgrade), failed(upgrade, "v1")), "first",
			rollout.StageFail,
			rollout.Reply{Phase: rollout.Back}},
		{"another command waits", wants(reboot), "second", rollout.StageWait, rollout.Reply{Refusal: "another command"}},
		{"another command works", holds(rollout.Checking, reboot), "second", rollout.StageWait,
			rollout.Reply{Refusal: "in progress"}},
		{"another command is stuck", holds(rollout.Stuck, reboot), "second", rollout.StageWait, rollout.Reply{}},
		{"a reboot is overdue", all(holds(rollout.Checking, reboot), noQuorum, after(gate.Timeout)), "second",
			rollout.StageWait,
			rollout.Reply{}},
		{"settings are waited for", holds(rollout.Checking, edition), "second", rollout.StageWait, rollout.Reply{}},
	} {
		f := given("v1", tt.edit)
		got := f.Reply(rollout.Request{Change: upgrade, Attempt: tt.attempt, Stage: tt.stage}, Decide(f))
		if got.Phase != tt.want.Phase || got.Result != tt.want.Result ||
			(got.Refusal == "") != (tt.want.Refusal == "") ||
			!strings.Contains(got.Refusal, tt.want.Refusal) {
			t.Errorf("%s: %+v, want %+v", tt.name, got, tt.want)
		}
	}
	decideAll(t, []row{
		{"an attempt that has ended", given("v1", wants(upgrade), ended(rollout.ResultPassed)), "", ""},
		{"one that was withdrawn", given("v1", wants(upgrade), ended(rollout.ResultWithdrawn)), "store asking", ""},
	})
}

func TestAnUnknownBootIsNoReboot(t *testing.T) {
	if phase := given("v1", in(rollout.Changing, reboot)).Record.Started("1",
		"").Trial.Phase; phase != rollout.Changing {
		t.Errorf("the trial is in phase %s", phase)
	}
}
