package decision

import (
	"errors"
	"strings"
	"testing"
	"time"

	"muster/bootstrap"
	"muster/internal/rollout"
)

// row is a case of a table of decisions.
type row struct {
	name  string
	facts Facts
	want  string // see summary
	why   string // part of the reason, or of the stored one
}

func decideAll(t *testing.T, rows []row) {
	t.Helper()
	for _, r := range rows {
		d := Decide(r.facts)
		why := d.Why
		if d.Store != nil {
			why += d.Store.Trial.Why
		}
		if got := summary(d); got != r.want || !strings.Contains(why, r.why) {
			t.Errorf("%s: got %q (%s), want %q (%s)", r.name, got, why, r.want, r.why)
		}
		mustIgnoreApplications(t, r.name, r.facts)
	}
}

func TestTakingTheLock(t *testing.T) {
	for _, c := range changes {
		begun := "store granted"
		if c.Kind == rollout.Settings {
			begun = "store changing"
		}
		asking := all(in(rollout.Asking, c), wants(c))
		t.Run(string(c.Kind), func(t *testing.T) {
			decideAll(t, []row{
				{"nothing to do", given("v1"), "", ""},
				{"the change is stored before the lock is requested", given("v1", wants(c)), "store asking", ""},
				{"the lock is unread", given("v1", wants(c), lockUnread), "waiting", "whether the rollout lock is free"},
				{"the reading is old", given("v1", wants(c), func(c *scene) { c.Lock.AsOf = t0.Add(-time.Minute) }),
					"waiting", "whether the rollout lock is free"},
				{"another board holds it", given("v1", wants(c), heldBy("s1")), "waiting", "s1 holds"},
				{"a new card does not use the lock of the old one", given("v1", wants(c), holding), "waiting",
					"v1 holds"},
				{"it asks", given("v1", asking), "take-lock", ""},
				{"it has lost the race", given("v1", asking, heldBy("v2")), "waiting", "v2 holds"},
				{"it has the lock", given("v1", asking, holding), begun, ""},
				{"a voter failed meanwhile", given("v1", asking, holding, off("v2")), "store releasing withdrawn", ""},
				{"a member knows more", given("v1", asking, holding, lagging("v2")), "store releasing withdrawn", ""},
				{"another board is at work", given("v1", asking, holding, claims("s1")), "store releasing withdrawn",
					""},
				{"the change has failed elsewhere", given("v1", asking, holding, failed(c, "s1")),
					"store releasing withdrawn", ""},
			})
		})
	}
}

func TestSettingsTrial(t *testing.T) {
	wentBack := all(holds(rollout.Back, edition), failed(edition, "v1"))
	decideAll(t, []row{
		{"it waits for its restart", given("v1", holds(rollout.Changing, edition)), "changing", "revision 1"},
		{"the cluster cannot spare it", given("v1", holds(rollout.Changing, edition), off("v2"),
			func(c *scene) { c.State.Row = bootstrap.RestartAsked }), "changing", "v2 is not healthy"},
		{"cancelled before the restart", given("v1", holds(rollout.Changing, edition), failed(edition, "")),
			"store releasing withdrawn", ""},
		{"not healthy for long enough", given("v1", holds(rollout.Checking, edition)), "checking",
			"stay healthy for 30s"},
		{"passed", given("v1", holds(rollout.Checking, edition), after(gate.HealthyFor)), "store releasing passed", ""},
		{"the change cannot weaken its own gate", given("v1", holds(rollout.Checking, edition),
			func(c *scene) { c.Gate.HealthyFor = time.Second }), "checking", "30s"},
		{"not healthy yet", given("v1", holds(rollout.Checking, edition), noQuorum), "checking", "cannot reach a majority"},
		{"never healthy", given("v1", holds(rollout.Checking, edition), noQuorum, after(gate.Timeout)), "store back",
			"within 5m:"},
		{"it saves itself before it blames the edition", given("v1", holds(rollout.Back, edition), noQuorum),
			"restart-now", ""},
		{"a member that serves restarts under the restart lock", given("v1", wentBack), "going-back", ""},
		{"one that does not restarts at once", given("v1", wentBack, noQuorum, lockUnread), "restart-now", ""},
		{"back, and the members know", given("v1", wentBack, undone), "store releasing failed", ""},
		{"a member does not know", given("v1", wentBack, undone, lagging("v2")), "going-back", ""},
		{"a waiting standby does not know", given("v1", wentBack, undone, lagging("s1"),
			shows(rollout.StepWaiting, rollout.Settings, "s1")), "going-back", ""},
		{"a standby that cannot begin is not waited for", given("v1", wentBack, undone, lagging("s1"),
			shows(rollout.StepSkipped, rollout.Settings, "s1")), "store releasing failed", ""},
		{"a minority is off", given("v1", wentBack, undone, off("v2"), lagging("v2")), "store releasing failed", ""},
		{"a majority is not seen", given("v1", wentBack, undone, off("v2", "v3")), "going-back", ""},
	})
	passed := Decide(given("v1", holds(rollout.Checking, edition), after(gate.HealthyFor))).Store
	if passed.InForce().Edition != requested.Newest() {
		t.Errorf("in force after the gate: %+v", passed.InForce())
	}
	if j := Decide(given("v1", missedGate(rollout.CauseCrash))).Store.Journal; j.Newest().State != rollout.Failed ||
		j.Desired().ID != "" {
		t.Errorf("journal after a failure: %+v", j)
	}
}

func TestLateBoardFailsAlone(t *testing.T) {
	done := requested.WithVerdict(rollout.Done)
	r := *Decide(given("s1", holds(rollout.Back, edition), journal(done))).Store
	if !r.Journal.Equal(done) || r.Behind() {
		t.Fatalf("record %+v, want the journal as it was and no second try", r)
	}
	if r.Journal = r.Journal.Resumed(); !r.Behind() {
		t.Error("the board does not try again after a resume")
	}
}

func TestEditionWithoutTrial(t *testing.T) {
	same := Decide(given("v1", wants(edition), noQuorum, func(c *scene) { c.Fit.Unchanged = true })).Store
	if same == nil || same.Behind() || same.Trial.Phase != "" || same.Applied.Edition.ID != edition.ID {
		t.Errorf("values that are in force already: %+v", same)
	}
	unfit := Decide(given("v1", wants(edition), func(c *scene) { c.Fit.Problem = "no" })).Store
	if unfit == nil || unfit.Behind() || unfit.Trial.Phase != "" || unfit.Applied.Edition.ID != "" {
		t.Errorf("values that do not fit the file: %+v", unfit)
	}
}

func TestClosingAnEdition(t *testing.T) {
	runsSettings := func(tag string) edit { return func(c *scene) { c.Settings = tag } }
	justNow := func(ids ...string) edit {
		return func(c *scene) {
			c.State.Settled = t0.Add(c.waited - time.Second)
			onPeers(func(p *bootstrap.Peer) { p.Since = c.State.Settled }, ids...)(c)
		}
	}
	for _, tt := range []struct {
		name, self string
		edit       edit
		want       bool
	}{
		{"all have passed", "v3", all(), true},
		{"a standby is off", "v3", all(off("s1"), shows(rollout.StepWaiting, rollout.Settings, "s1")), true},
		{"a standby cannot begin", "v3", shows(rollout.StepSkipped, rollout.Settings, "s1"), true},
		{"not the leader", "v1", all(), false},
		{"a board waits", "v3", shows(rollout.StepWaiting, rollout.Settings, "s1"), false},
		{"a board has not heard", "v3", lagging("s1"), false},
		{"the holder is gone", "v3", all(off("s1"), heldBy("s1")), false},
		{"the claimant is gone", "v3", all(off("s1"), claims("s1")), false},
		{"the lock is unread", "v3", lockUnread, false},
		{"a voter is down", "v3", off("v1"), false},
		{"boards have just come", "v3", after(time.Second), false},
		{"the last board has just restarted", "v3", all(runsSettings("same"), justNow("v1")), true},
		{"a board has just come with other settings", "v3", all(runsSettings("new"), justNow("s1")), false},
		{"a board has just gone", "v3", all(runsSettings("same"), justNow("s1"), off("s1")), false},
		{"all boards have just come", "v3", all(runsSettings("same"), justNow("s1", "s2", "v1", "v2")), false},
		{"the leader has declined the settings", "v3", all(runsSettings("same"), justNow("s1"), func(c *scene) {
			c.Record.Applied, c.Record.Declined = rollout.Overlay{}, rollout.Declined{Change: edition, Round: requested.Round}
		}), false},
	} {
		d := Decide(given(tt.self, wants(edition), applied, tt.edit))
		if got := d.Store != nil && d.Store.Journal.Newest().State == rollout.Done; got != tt.want {
			t.Errorf("%s: closed %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestTrialsLedByRoot(t *testing.T) {
	for _, c := range []rollout.Change{upgrade, reboot} {
		at := func(p rollout.Phase, s rollout.Stage, more ...edit) Facts {
			return given("v1", holds(p, c), asks(c, s), all(more...))
		}
		t.Run(string(c.Kind), func(t *testing.T) {
			decideAll(t, []row{
				{"root has not seen the grant", at(rollout.Granted, rollout.StageWait), "changing", "holds"},
				{"root begins", at(rollout.Granted, rollout.StageBegin), "store changing", ""},
				{"root withdraws", at(rollout.Granted, rollout.StageWithdraw), "store releasing withdrawn", ""},
				{"the agent has just started", given("v1", holds(rollout.Granted, c)), "changing", ""},
				{"the command is gone", given("v1", holds(rollout.Granted, c), after(rollout.RequestTTL)),
					"store releasing withdrawn",
					""},
				{"cancelled", at(rollout.Granted, rollout.StageWait, failed(c, "")), "store releasing withdrawn", ""},
				{"cancelled as root begins", at(rollout.Granted, rollout.StageBegin, failed(c, "")),
					"store releasing withdrawn", ""},
				{"the owner has freed the lock", at(rollout.Granted, rollout.StageBegin, heldBy("v2")),
					"store releasing withdrawn",
					""},
				{"the lock is unread after a restart", at(rollout.Granted, rollout.StageBegin, lockUnread), "changing",
					"still holds the rollout lock"},
				{"root works", at(rollout.Changing, rollout.StageBegin, after(time.Hour)), "changing", ""},
				{"root changed nothing", at(rollout.Changing, rollout.StageWithdraw), "store releasing withdrawn", ""},
				{"root cannot go on", at(rollout.Changing, rollout.StageHalt), "store stuck", "root's reason"},
				{"root cannot go back", at(rollout.Checking, rollout.StageHalt), "store stuck", "root's reason"},
				{"stuck", at(rollout.Stuck, rollout.StageHalt, after(time.Hour)), "halted", ""},
				{"stuck, and the lock is unread", at(rollout.Stuck, rollout.StageHalt, lockUnread), "halted", ""},
				{"the owner resumes", at(rollout.Stuck, rollout.StageHalt, heldBy("v2")), "store releasing failed", ""},
				{"another command takes over", given("v1", holds(rollout.Stuck, c), asksAgain(reboot)), "store granted",
					""},
				{"but not past an obstacle", given("v1", holds(rollout.Stuck, c), asksAgain(reboot), off("v2")),
					"halted",
					"v2 is offline"},
			})
		})
	}
	wentBack := all(holds(rollout.Back, upgrade), failed(upgrade, "v1"))
	decideAll(t, []row{
		{"a silent guard keeps the lock", given("v1", holds(rollout.Changing, upgrade), after(time.Hour)), "changing",
			""},
		{"dpkg failed", given("v1", holds(rollout.Changing, upgrade), asks(upgrade, rollout.StageFail)), "store back",
			"root's reason"},
		{"the package passes", given("v1", upgraded("v2"), holds(rollout.Checking, upgrade), after(gate.HealthyFor)),
			"store passed", ""},
		{"root has the last word", given("v1", holds(rollout.Passed, upgrade), after(time.Hour)), "checking",
			"health check has passed with"},
		{"root commits", given("v1", holds(rollout.Passed, upgrade), asks(upgrade, rollout.StageCommit)),
			"store releasing passed", ""},
		{"no commit before the gate", given("v1", upgraded("v2"), holds(rollout.Checking, upgrade),
			asks(upgrade, rollout.StageCommit)), "checking",
			""},
		{"root objects", given("v1", holds(rollout.Passed, upgrade), asks(upgrade, rollout.StageFail)), "store back",
			""},
		{"the package times out", given("v1", holds(rollout.Checking, upgrade), catchingUp, after(gate.Timeout)),
			"store back",
			"not caught up"},
		{"only root puts a package back", given("v1", wentBack, noQuorum), "going-back", ""},
		{"the old version runs", given("v1", wentBack, undone), "store releasing failed", ""},
		{"the old version does not install", given("v1", wentBack, asks(upgrade, rollout.StageHalt)), "store stuck", ""},

		{"no reboot came", given("v1", holds(rollout.Changing, reboot), after(rollout.RequestTTL)), "store stuck",
			"without rebooting"},
		{"nothing undoes a reboot", given("v1", holds(rollout.Changing, reboot), asks(reboot, rollout.StageFail)),
			"store stuck", ""},
		{"the reboot passes", given("v1", holds(rollout.Checking, reboot), after(gate.HealthyFor)),
			"store releasing passed",
			""},
		{"unhealthy after the reboot", given("v1", holds(rollout.Checking, reboot), noQuorum, after(gate.Timeout)),
			"halted",
			"since its reboot"},
		{"a phase of a newer version", given("v1", holds("novel", upgrade)), "halted", ""},

		{"a signed upgrade is fetched", given("v1", func(c *scene) { c.Pending.Change = upgrade }), "preparing", ""},
		{"it cannot be followed",
			given("v1", func(c *scene) { c.Pending = Pending{Change: upgrade, Unable: errors.New("no room")} }),
			"aside", "no room"},
	})
	for version, want := range map[string]bool{"1": true, "2": false} {
		d := Decide(given("v1", holds(rollout.Changing, upgrade), asks(upgrade, rollout.StageFail), runs(version)))
		if d.Store.Trial.Undone != want {
			t.Errorf("undone under version %s: %v", version, !want)
		}
	}
}

// An automatic reboot may take over the lock of a stuck board, pass and free it.
func TestStuckPackageIsRecordedAsFailed(t *testing.T) {
	for _, phase := range []rollout.Phase{rollout.Changing, rollout.Checking, rollout.Passed} {
		r := Decide(given("v1", holds(phase, upgrade), asks(upgrade, rollout.StageHalt))).Store
		if _, known := r.Journal.Failure(upgrade); !known {
			t.Errorf("halted in phase %s, and the journal has no failure", phase)
		}
	}
}

func TestReleasing(t *testing.T) {
	doubt := func(c *scene) { c.Lock.Doubt = t0 }
	releasing := all(in(rollout.Releasing, upgrade), func(c *scene) { c.Record.Trial.Result = rollout.ResultPassed })
	withdrawn := func(c *scene) { c.Record.Trial.Result = rollout.ResultWithdrawn }
	decideAll(t, []row{
		{"it holds the lock", given("v1", releasing, holding), "release-lock", ""},
		{"the lock is unread", given("v1", releasing, lockUnread), "checking", ""},
		{"it never had the lock, and blocks nobody", given("v1", releasing, withdrawn, lockUnread), "aside", ""},
		{"a grant may still come", given("v1", releasing, doubt), "checking", ""},
		{"no grant has come", given("v1", releasing, doubt, after(doubtLasts)), "store", ""},
		{"the next board has it", given("v1", releasing, heldBy("v2")), "store", ""},
	})
	if last := Decide(given("v1", releasing)).Store.Last; last != (rollout.Outcome{Change: upgrade, Attempt: "first",
		Result: rollout.ResultPassed, Why: ""}) {
		t.Errorf("outcome %+v", last)
	}
	// The step stays in the gossip metadata for as long as a full disk cannot store the record.
	if d := Decide(given("v1", in(rollout.Asking, upgrade))); d.Step.Holds() {
		t.Errorf("a board that stops asking shows %q", d.Step)
	}
}

func TestHealthGate(t *testing.T) {
	checking := holds(rollout.Checking, edition)
	begun := func(self string, edits ...edit) edit {
		trial := Decide(given(self, holds(rollout.Asking, edition), all(edits...))).Store.Trial
		return func(c *scene) { checking(c); c.Record.Trial = trial; c.Record.Trial.Phase = rollout.Checking }
	}
	alone := off("s1", "s2", "v1", "v2", "v3")
	decideAll(t, []row{
		{"a standby", given("s1", checking), "checking", "stay healthy"},
		{"a learner", given("v1", checking, func(c *scene) { c.State.Etcd.Learner = true }), "checking", `its state is "catching up"`},
		{"no leader", given("v1", checking, func(c *scene) { c.State.Etcd.Quorum = bootstrap.QuorumLost }), "checking",
			"no leader"},
		{"gossip is cut", given("v1", checking, alone), "checking", "no other board"},
		{"the only voter has lost its standbys", given("v1", begun("v1", members(1)), members(1), alone), "checking",
			"no other board"},
		{"the only board", given("v1", begun("v1", members(1), alone), members(1), alone), "checking", "stay healthy"},
		{"the page broke", given("v1", begun("v1"), warns("page")), "checking", "page is broken"},
		{"the page was broken before", given("v1", begun("v1", warns("page")), warns("page")), "checking",
			"stay healthy"},
	})
	f := given("v1", checking, after(gate.HealthyFor-time.Second))
	f.State.Etcd.Quorum = bootstrap.QuorumLost
	f = f.Fold()
	f.State.Etcd.Quorum, f.State.Now = bootstrap.QuorumHeld, f.State.Now.Add(2*time.Second)
	if got := summary(Decide(f.Fold())); got != "checking" {
		t.Errorf("after a break in health: %s", got)
	}
	defaults := map[rollout.Kind]time.Duration{rollout.Settings: 30 * time.Second, rollout.Package: 2 * time.Minute,
		rollout.Reboot: 2 * time.Minute}
	for kind, want := range defaults {
		if got := (rollout.Gate{}).Of(kind).HealthyFor; got != want {
			t.Errorf("default for %s: %v", kind, got)
		}
	}
}

func TestRestartRequest(t *testing.T) {
	for _, tt := range []struct {
		name         string
		edit         edit
		want, reboot bool
	}{
		{"asking", in(rollout.Asking, edition), false, false},
		{"new settings", in(rollout.Changing, edition), true, false},
		{"in the gate", in(rollout.Checking, edition), false, false},
		{"old settings", in(rollout.Back, edition), true, false},
		{"back already", all(in(rollout.Back, edition), undone), false, false},
		{"a package restarts the agent itself", all(in(rollout.Changing, upgrade), asks(upgrade, rollout.StageBegin)),
			false, false},
		{"the command before a reboot", all(in(rollout.Changing, reboot), asks(reboot, rollout.StageBegin)), false,
			false},
		{"a reboot", all(in(rollout.Changing, reboot), asks(reboot, rollout.StageLeave)), true, true},
	} {
		if why, reboot := RestartRequest(given("v1", tt.edit)); (why != "") != tt.want || reboot != tt.reboot {
			t.Errorf("%s: %q, reboot %v", tt.name, why, reboot)
		}
	}
}
