package decision

import (
	"strings"
	"testing"
	"time"

	"muster/internal/rollout"
)

// missedGate is a board that has restarted without the edition.
func missedGate(cause rollout.Cause) edit {
	return all(holds(rollout.Back, edition), undone, func(c *scene) {
		c.Record.Trial = c.Record.Trial.Failed(rollout.Back, rollout.Reason{Cause: cause, Why: "it was sick"})
	})
}

// checkFails gives the trial a required URL that does not answer.
func checkFails(c *scene) {
	t := &c.Record.Trial
	t.Checks = rollout.Checks{Of: t.Change.ID + t.Attempt, URLs: "http://app"}
	c.Answers = map[string]Answer{"http://app": {At: t0.Add(time.Hour), Fault: "answers 503"}}
}

func raisesQuota(c *scene) { c.Fit.Raises = true }

func TestOnlyEvidenceFailsAnEdition(t *testing.T) {
	second := func(c *scene) { c.Record.Trial.Second = true }
	claimed := func(c *scene) { c.Record.Trial.Claimed, c.Lock.Holder = true, 0 }
	cable, port, check := missedGate(rollout.CauseCluster), missedGate(rollout.CauseEndpoint), missedGate(rollout.CauseCheck)
	for _, tt := range []struct {
		name string
		edit edit
		want string
	}{
		{"it is not back yet", all(port, func(c *scene) { c.Record.Trial.Undone = false }), "restart-now"},
		{"going back has freed the port", port, "fails"},
		{"going back has cured the application", check, "fails"},
		{"going back has ended the crashes", missedGate(rollout.CauseCrash), "fails"},
		{"a reboot may have been the cure", all(check, func(c *scene) { c.Boot = "second" }), "tries again"},
		{"healthy only for a moment", all(port, after(time.Second)), "going-back"},
		{"the port is still taken", all(port, warns("local-endpoint")), "going-back"},
		{"the application stays down", all(check, checkFails, after(curedWithin)), "doubts"},
		{"the cable is still out", all(cable, noQuorum, lockUnread), "going-back"},
		{"for long", all(missedGate(rollout.CauseUnknown), checkFails, after(gate.Timeout)), "halted"},
		{"the cable is back", cable, "tries again"},
		{"the power is back", missedGate(rollout.CausePower), "tries again"},
		{"a cause of a newer version", missedGate("new"), "tries again"},
		{"a voter is down", all(cable, off("v2")), "going-back"},
		{"the lock is unread", all(cable, lockUnread), "going-back"},
		{"the owner has resumed", all(cable, heldBy("v2")), "store releasing withdrawn"},
		{"it has taken the edition for a seat", all(cable, second, applied), "store releasing withdrawn"},
		{"the second try has failed", all(cable, second), "fails"},
		{"and the cable is still out", all(cable, second, noQuorum), "going-back"},
		{"the data has outgrown the edition", all(cable, storing(20<<20), func(c *scene) { c.Fit.Quota = 16 << 20 }), "fails"},
		{"only the edition ends NOSPACE", all(cable, claimed, full, checkFails, raisesQuota), "tries again"},
		{"the lock replaces a claim after NOSPACE", all(cable, claimed), "take-lock"},
		{"but not while a voter is down", all(cable, claimed, off("v2")), "going-back"},
		{"nor while another board has the lock", all(cable, claimed, heldBy("v2")), "going-back"},
		{"a claim ends with the timeout", all(cable, claimed, after(gate.Timeout)), "store releasing withdrawn"},
	} {
		f := given("s1", tt.edit)
		d := Decide(f)
		got := summary(d)
		switch r := d.Store; {
		case r == nil:
		case r.Journal.Newest().State == rollout.Failed:
			got = "fails"
		case r.Trial.Phase == rollout.Changing && r.Trial.Second:
			got = "tries again"
		case r.Trial.Phase == rollout.Back && r.Trial.Reason().Cause == rollout.CauseUnknown:
			got = "doubts"
		}
		if got != tt.want {
			t.Errorf("%s: %q (%s), want %q", tt.name, got, d.Why, tt.want)
		}
	}
}

func TestChecksOnAFullDatabase(t *testing.T) {
	inGate := func(c rollout.Change) edit { return all(holds(rollout.Checking, c), checkFails, after(gate.Timeout)) }
	if d := Decide(given("v1", inGate(edition), full, raisesQuota)); summary(d) != "store releasing passed" {
		t.Errorf("an edition that raises the quota: %q (%s)", summary(d), d.Why)
	}
	if d := Decide(given("v1", inGate(edition), raisesQuota)); summary(d) != "store back" {
		t.Errorf("the same with room in the database: %q (%s)", summary(d), d.Why)
	}
	for _, c := range []rollout.Change{edition, upgrade} {
		reason := Decide(given("v1", inGate(c), full)).Store.Trial.Reason()
		if reason.Cause.Evidence() != rollout.Doubtful || !strings.Contains(reason.Why, "database is full") {
			t.Errorf("%s fails with %+v", c, reason)
		}
	}
}

func TestBoardSaysWhatItsSecondTryWaitsFor(t *testing.T) {
	if d := Decide(given("s1", missedGate(rollout.CauseCluster), off("v2"))); !strings.Contains(d.Why, "v2 is offline") {
		t.Errorf("it says %q", d.Why)
	}
}

// A second try would stop the cluster of a single voter twice.
func TestCrashesOfEtcdCountAgainstAnEdition(t *testing.T) {
	for crashes, want := range []rollout.Cause{rollout.CauseCluster, rollout.CauseCrash} {
		f := given("v1", members(1), holds(rollout.Checking, edition), noQuorum, after(gate.Timeout))
		f.EtcdCrashes = crashes
		if got := Decide(f).Store.Trial.Reason().Cause; got != want {
			t.Errorf("after %d crashes the cause is %q, want %q", crashes, got, want)
		}
	}
}

// The step beside a record is shown for as long as the disk refuses that record.
func TestBoardWithAFailedDiskLetsOthersGoOnceItsLockIsFreed(t *testing.T) {
	for name, c := range map[string]edit{
		"it has gone back": missedGate(rollout.CauseDisk),
		"it has passed":    all(holds(rollout.Checking, edition), after(gate.HealthyFor)),
	} {
		for holder, holds := range map[string]bool{"s1": true, "v2": false} {
			if d := Decide(given("s1", c, heldBy(holder))); d.Store == nil || d.Step.Holds() != holds {
				t.Errorf("%s, and %s holds the lock: %q in step %q", name, holder, summary(d), d.Step)
			}
		}
	}
}

func TestRenamedVoterIsCalledByItsPresentName(t *testing.T) {
	f := given("s1", missedGate(rollout.CauseCluster), off("v2"))
	for i := range f.State.Cluster.Members {
		f.State.Cluster.Members[i].Name = "former"
	}
	for i := range f.State.Peers {
		f.State.Peers[i].Life = "first"
	}
	if d := Decide(f); !strings.Contains(d.Why, "v2 is offline") {
		t.Errorf("it says %q", d.Why)
	}
}

func TestPowerCutsDoNotBlameTheFile(t *testing.T) {
	for cause, want := range map[rollout.Cause]string{
		rollout.CausePower:    "if s1 had a power, network or disk problem",
		rollout.CauseCluster:  "if s1 had a power, network or disk problem",
		rollout.CauseEndpoint: "roll out corrected settings",
	} {
		f := given("s1", missedGate(cause), func(c *scene) { c.Record.Trial.Second = true })
		f.Record = *Decide(f).Store
		var hints []string
		for _, w := range f.Warnings(f.Progress(Decide(f))) {
			hints = append(hints, w.Remedy.String())
		}
		if got := strings.Join(hints, "\n"); !strings.Contains(got, want) {
			t.Errorf("%s: %q", cause, got)
		}
	}
}
