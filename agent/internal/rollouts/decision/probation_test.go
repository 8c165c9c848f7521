package decision

import (
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/rollout"
)

func upgraded(ids ...string) edit {
	return onPeers(func(p *bootstrap.Peer) { p.Version = "2" }, ids...)
}

func votersRun(version string) edit {
	return onPeers(func(p *bootstrap.Peer) { p.Version = version }, "v1", "v2", "v3")
}

func watched(left time.Duration) edit {
	return func(c *scene) {
		c.Version, c.Watch = "2", rollout.Probation{Change: upgrade, Attempt: "first", OldEtcd: 7, Left: left}.Request()
	}
}

func failedBecause(why string) edit { return failedFor(rollout.ReasonOf("", why)) }

func failedFor(reason rollout.Reason) edit {
	return func(c *scene) { c.Record.Journal = c.Record.Journal.WithBadPackage(upgrade, "s2", "a", reason) }
}

func showsPackage(step rollout.Step, id string) edit {
	return func(c *scene) {
		c.metadata[id] = rollout.Metadata{Step: step, Kind: rollout.Package, Package: rollout.Tag("2")}
	}
}

func TestOtherBoardsRollBack(t *testing.T) {
	died := failedBecause("it crashed 3 times")
	cutOff := failedFor(Decide(given("s2", holds(rollout.Checking, upgrade), noQuorum,
		after(time.Hour))).Store.Trial.Reason())
	thirdStart := func(boot string) string {
		return given("s2", in(rollout.Changing, upgrade)).Record.Started("2", boot).Started("2", boot).Started("2",
			boot).Trial.Why
	}
	due := all(watched(time.Hour), died)
	asking := func(c *scene) {
		c.Record.Trial = rollout.Trial{Phase: rollout.Asking, Change: upgrade, Attempt: c.Watch.Attempt}
	}
	decideAll(t, []row{
		{"no failure", given("v1", watched(time.Hour)), "", ""},
		{"a failure", given("v1", due), "store asking", ""},
		{"one at a time", given("v1", due, heldBy("s1")), "waiting", "s1 holds"},
		{"not while a voter is down", given("v1", due, off("v2")), "waiting", "cannot restart safely"},
		{"it has the lock", given("v1", due, asking, holding), "store back", "it had failed on s2: it crashed 3 times"},
		{"no probation", given("v1", runs("2"), died), "", ""},
		{"the probation ends", given("v1", watched(time.Second), died), "", ""},
		{"cancelled", given("v1", watched(time.Hour), failed(upgrade, "")), "", ""},
		{"a power cut during dpkg", given("v1", watched(time.Hour), failedBecause(rollout.WhyInterrupted)), "", ""},
		{"dpkg on a full card", given("v1", watched(time.Hour), failedBecause("dpkg failed: no space")), "", ""},
		{"a death after that", given("v1", failedBecause("dpkg failed: no space"), due), "store asking", ""},
		{"a lost cable, after a voter has passed", given("v1", watched(time.Hour), cutOff), "", ""},
		{"the same, for a standby", given("s1", watched(time.Hour), cutOff, votersRun("2")), "", ""},
		{"power cuts in a gate", given("v1", watched(time.Hour), failedBecause(thirdStart("next"))), "", ""},
		{"crashes in a gate", given("v1", watched(time.Hour), failedBecause(thirdStart("first"))), "store asking", ""},
		{"a death after a lost cable", given("v1", cutOff, due), "store asking", ""},
		{"converted data", given("s1", due, func(c *scene) { c.Watch.OldEtcd = 6 }), "", ""},
		{"during the gate", given("v1", holds(rollout.Checking, upgrade), due), "store back", "it had failed on s2"},
		{"a halted reboot keeps its lock", given("v1", holds(rollout.Stuck, reboot), due), "halted", ""},
	})
}

func TestABoardThatKeepsAFailedVersionSaysSo(t *testing.T) {
	for want, probation := range map[int]edit{1: runs("2"), 0: watched(time.Hour)} {
		if got := bootstrap.Warn(given("s1", probation, failedBecause("it crashed 3 times"), after(time.Minute)).keptVersion()); len(got) != want {
			t.Errorf("%v, want %d warnings", got, want)
		}
	}
}

func TestABoardLostOnProbationHaltsTheUpgrade(t *testing.T) {
	lost := all(showsPackage(rollout.StepNone, "s1"), off("s1"))
	decideAll(t, []row{
		{"it is gone", given("v1", wants(upgrade), lost), "waiting", "s1 went offline after it was upgraded"},
		{"it is back", given("v1", wants(upgrade), showsPackage(rollout.StepNone, "s1")), "store asking", ""},
		{"it had not begun", given("v1", wants(upgrade), showsPackage(rollout.StepWaiting, "s1"), off("s1")),
			"store asking", ""},
		{"the owner has resumed", given("v1", wants(upgrade), lost, lagging("s1")), "store asking", ""},
		{"another change", given("v1", wants(reboot), lost), "store asking", ""},
	})
	for gone, want := range map[time.Duration]rollout.State{time.Minute: rollout.Running, backWithin: rollout.Halted} {
		f := given("v2", showsPackage(rollout.StepWaiting, "v1"), lost, after(gone))
		if p := f.Progress(Decide(f)); p.State != want || !strings.Contains(p.Text, "s1 went offline after it was upgraded") ||
			f.ResumeProblem(Decide(f), false).Text() != "" {
			t.Errorf("after %v: %s, %s", gone, p.State, p.Text)
		}
	}
}

func TestTheFirstVoterLeads(t *testing.T) {
	checked := all(holds(rollout.Checking, upgrade), runs("2"), after(time.Minute))
	decideAll(t, []row{
		{"it asks", given("v1", checked, upgraded("s1")), "take-lead", ""},
		{"not before it is healthy", given("v1", checked, catchingUp), "checking", "caught up"},
		{"it has led", given("v3", checked), "store passed", ""},
		{"the second", given("v1", checked, upgraded("v2")), "store passed", ""},
		{"a standby", given("s1", checked), "store passed", ""},
		{"a slow link", given("v1", checked, func(c *scene) { c.State.SteppedDown = t0 }), "store passed", ""},
	})
}

func TestCancelStopsWaitingUpgrades(t *testing.T) {
	for name, c := range map[string]struct {
		edit
		stopped string
	}{
		"here":             {wants(upgrade), "version 2"},
		"on another board": {showsPackage(rollout.StepWaiting, "v2"), "the upgrade"},
		"on a dead holder": {all(showsPackage(rollout.StepChanging, "s1"), off("s1"), heldBy("s1")), "the upgrade"},
	} {
		f := given("v1", c.edit)
		j, stopped := f.Cancelled(Decide(f))
		refusal := func(j rollout.Journal, c rollout.Change) string {
			return given("v3", journal(j)).Refusal(rollout.Request{Change: c, Attempt: "x", Stage: rollout.StageWait})
		}
		if len(stopped) != 1 || stopped[0].String() != c.stopped || refusal(j, upgrade) != "version 2 was cancelled" {
			t.Errorf("%s: stopped %v; refusal %q", name, stopped, refusal(j, upgrade))
		}
		if why := refusal(j.Resumed(), upgrade) + refusal(j,
			rollout.Change{ID: "package-3", Kind: rollout.Package, To: "3"}); why != "" {
			t.Errorf("%s: after a resume, or for a corrected version: %s", name, why)
		}
	}
}

func TestOnlySettingsInForceExcuseACrash(t *testing.T) {
	for want, trial := range map[bool]edit{true: in(rollout.Checking, edition),
		false: all(in(rollout.Back, edition), undone)} {
		if f := given("v1", watched(time.Hour), trial); f.vitals(f.Watch).Excused != want {
			t.Errorf("in phase %s: excused is not %v", f.Record.Trial.Phase, want)
		}
	}
}

func TestFreeingTheLockKeepsARollback(t *testing.T) {
	for kept, lock := range map[bool]edit{true: heldBy("s1"), false: all()} {
		f := given("v1", failedBecause("it crashed 3 times"), upgraded("v2"), showsPackage(rollout.StepWaiting, "v2"), off("s1"),
			lock)
		if _, failed := f.Resumed().Failure(upgrade); failed != kept {
			t.Errorf("with the holder %q, the failure is kept: %v", f.holder(), failed)
		}
	}
}

func TestForgettingALostBoardEndsTheHalt(t *testing.T) {
	f := given("v2", showsPackage(rollout.StepWaiting, "v1"), showsPackage(rollout.StepNone, "s1"), off("s1"), after(backWithin))
	if p := f.Progress(Decide(f)); !slices.ContainsFunc(p.Steps, func(s problem.Step) bool { return s.Command == "agent forget s1" }) {
		t.Errorf("%s: %s", p.State, p.Hint)
	}
	for i, p := range f.State.Peers {
		f.State.Peers[i].Left = p.ID == "s1"
	}
	if p := f.Progress(Decide(f)); p.State != rollout.Running {
		t.Error(p.Text)
	}
}
