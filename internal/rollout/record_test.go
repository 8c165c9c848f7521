package rollout

import (
	"strings"
	"testing"
)

func TestStarted(t *testing.T) {
	for _, tt := range []struct {
		change        Change
		phase         Phase
		starts        int
		version, boot string
		want          Phase
		undone        bool
	}{
		{Change{}, "", 0, "2", "second", "", false},
		{edition, Asking, 0, "1", "first", Asking, false},
		{edition, Changing, 0, "1", "first", Checking, false},
		{edition, Checking, 1, "1", "first", Checking, false},
		{edition, Checking, 2, "1", "first", Back, true},
		{edition, Back, 1, "1", "first", Back, true},
		{edition, Releasing, 2, "1", "first", Releasing, false},
		{upgrade, Granted, 0, "1", "second", Granted, false},
		{upgrade, Changing, 0, "1", "second", Changing, false},
		{upgrade, Changing, 0, "2", "first", Checking, false},
		{upgrade, Checking, 2, "2", "first", Back, false},
		{upgrade, Checking, 1, "1", "first", Back, true},
		{upgrade, Passed, 2, "2", "second", Passed, false},
		{upgrade, Passed, 1, "1", "first", Back, true},
		{upgrade, Back, 1, "2", "first", Back, false},
		{upgrade, Back, 1, "1", "first", Back, true},
		{upgrade, Stuck, 1, "2", "second", Stuck, false},
		{reboot, Granted, 0, "1", "second", Granted, false},
		{reboot, Changing, 0, "1", "first", Changing, false},
		{reboot, Changing, 0, "1", "second", Checking, false},
		{reboot, Checking, 7, "1", "second", Checking, false},
		{reboot, Stuck, 0, "1", "first", Stuck, false},
		{reboot, Stuck, 0, "1", "second", Checking, false},
	} {
		r := given("v1", in(tt.phase, tt.change)).Record
		r.Trial.Starts = tt.starts
		r = r.Started(tt.version, tt.boot)
		if r.Trial.Phase != tt.want || r.Trial.Undone != tt.undone {
			t.Errorf("%+v: phase %q, undone %v", tt, r.Trial.Phase, r.Trial.Undone)
		}
		if got, want := r.InForce().Edition.ID != "", tt.change == edition && tt.want == Checking; got != want {
			t.Errorf("%+v: the new edition is in force: %v", tt, got)
		}
	}
}

func TestThirdStartFails(t *testing.T) {
	r := given("v1", in(Changing, edition)).Record
	for i, want := range []Phase{Checking, Checking, Back} {
		if r = r.Started("1", "first"); r.Trial.Phase != want {
			t.Errorf("start %d: phase %q, want %q", i+1, r.Trial.Phase, want)
		}
	}
}

func TestReply(t *testing.T) {
	ended := func(result Result) edit {
		return func(c *scene) { c.Record.Last = Outcome{Change: upgrade, Attempt: "first", Result: result} }
	}
	sameVersion := upgrade
	sameVersion.ID = "signed"
	for _, tt := range []struct {
		name    string
		edit    edit
		attempt string
		stage   Stage
		want    Reply // its phase, its result and part of its refusal
	}{
		{"new", all(), "first", StageWait, Reply{}},
		{"granted", holds(Granted, upgrade), "first", StageWait, Reply{Phase: Granted}},
		{"passed", ended(ResultPassed), "first", StageCommit, Reply{Result: ResultPassed}},
		{"withdrawn by root", ended(ResultWithdrawn), "first", StageWithdraw, Reply{Result: ResultWithdrawn}},
		{"withdrawn by the agent, which asks again", ended(ResultWithdrawn), "first", StageWait, Reply{}},
		{"another attempt's result", ended(ResultPassed), "second", StageCommit, Reply{}},
		{"failed elsewhere", failed(upgrade, "s1"), "first", StageWait, Reply{Refusal: "failed on s1"}},
		{"failed under another order", failed(sameVersion, "s1"), "first", StageWait, Reply{Refusal: "failed on s1"}},
		{"cancelled while it asks", all(in(Asking, upgrade), failed(upgrade, "")), "first", StageWait,
			Reply{Phase: Asking, Refusal: "cancelled"}},
		{"going back is never refused", all(holds(Back, upgrade), failed(upgrade, "v1")), "first", StageFail,
			Reply{Phase: Back}},
		{"another command waits", wants(reboot), "second", StageWait, Reply{Refusal: "another command"}},
		{"another command works", holds(Checking, reboot), "second", StageWait, Reply{Refusal: "in progress"}},
		{"another command is stuck", holds(Stuck, reboot), "second", StageWait, Reply{}},
		{"a reboot is overdue", all(holds(Checking, reboot), noQuorum, after(gate.Timeout)), "second", StageWait,
			Reply{}},
		{"settings are waited for", holds(Checking, edition), "second", StageWait, Reply{}},
	} {
		f := given("v1", tt.edit)
		got := f.Reply(Request{Change: upgrade, Attempt: tt.attempt, Stage: tt.stage}, Decide(f))
		if got.Phase != tt.want.Phase || got.Result != tt.want.Result ||
			(got.Refusal == "") != (tt.want.Refusal == "") ||
			!strings.Contains(got.Refusal, tt.want.Refusal) {
			t.Errorf("%s: %+v, want %+v", tt.name, got, tt.want)
		}
	}
	decideAll(t, []row{
		{"an attempt that has ended", given("v1", wants(upgrade), ended(ResultPassed)), "", ""},
		{"one that was withdrawn", given("v1", wants(upgrade), ended(ResultWithdrawn)), "store asking", ""},
	})
}

func TestMarkRoundTrip(t *testing.T) {
	for _, m := range []Mark{{Settings: "abcd"}, {Settings: "abcd", Journal: "e-_h"},
		{Settings: "abcd", Orders: "ijkl"}} {
		if got := ParseMark(m.String()); got != m {
			t.Errorf("%+v came back as %+v", m, got)
		}
		for _, m.Step = range steps() {
			for _, m.Kind = range kinds() {
				for _, m.Claimed = range []bool{false, true} {
					if got := ParseMark(m.String()); got != m {
						t.Errorf("%+v came back as %+v", m, got)
					}
				}
			}
		}
	}
	// Other versions read these letters.
	if got := (Mark{"abcd", "efgh", "", StepBack, Reboot, true, ""}).String(); got != "abcd.efgh..gc.c" {
		t.Errorf("encoded as %q", got)
	}
	for _, text := range []string{"abcd...zz", "abcd...!!..more", Mark{Step: StepHalted, Kind: "novel"}.String()} {
		if !ParseMark(text).Step.Holds() {
			t.Errorf("%q, of a newer version, does not count as a trial", text)
		}
	}
}

func TestAnUnknownBootIsNoReboot(t *testing.T) {
	if phase := given("v1", in(Changing, reboot)).Record.Started("1", "").Trial.Phase; phase != Changing {
		t.Errorf("the trial is in phase %s", phase)
	}
}
