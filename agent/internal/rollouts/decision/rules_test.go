package decision

import (
	"slices"
	"testing"
	"time"

	"muster/bootstrap"
	"muster/internal/rollout"
)

// TestRulesHoldInEveryCombination checks the rules of the package comment, written a second time.
func TestRulesHoldInEveryCombination(t *testing.T) {
	none := all()
	met := map[string]int{}
	for _, c := range changes {
		requests := []edit{none, asksAgain(reboot)}
		for _, stage := range []rollout.Stage{rollout.StageWait, rollout.StageBegin, rollout.StageLeave,
			rollout.StageCommit, rollout.StageFail, rollout.StageHalt,
			rollout.StageWithdraw} {
			if c.Kind != rollout.Settings {
				requests = append(requests, asks(c, stage))
			}
		}
		trials := []edit{wants(c), all(in(rollout.Back, c), undone)}
		if c.Kind == rollout.Settings {
			trials = append(trials, all(in(rollout.Back, c), undone, func(c *scene) { c.Record.Trial.Second = true }))
		}
		for _, phase := range []rollout.Phase{rollout.Asking, rollout.Granted, rollout.Changing, rollout.Checking,
			rollout.Passed, rollout.Back, rollout.Stuck, rollout.Releasing} {
			if c.Kind != rollout.Settings || phase != rollout.Granted && phase != rollout.Passed &&
				phase != rollout.Stuck {
				trials = append(trials, in(phase, c))
			}
		}
		for _, self := range []string{"v1", "s1"} {
			if self == "s1" && testing.Short() {
				continue
			}
			combine(nil, func(edits []edit) {
				f := given(self, edits...)
				d := Decide(f)
				for _, r := range rules {
					if applies, holds := r.check(f, d); applies && !holds {
						t.Fatalf("%s: %s decides %q\n%+v\n%+v", r.name, self, summary(d), f, f.State.Peers)
					} else if applies {
						met[r.name]++
					}
				}
			}, trials, requests,
				[]edit{none, holding, heldBy("v2"), lockUnread},
				[]edit{none, noQuorum, off("v2"), off("v2", "v3"), lagging("v2"), claims("s2")},
				[]edit{none, full},
				[]edit{none, failed(c, self)},
				[]edit{after(10 * time.Second), after(time.Hour)})
		}
	}
	for _, r := range rules {
		if met[r.name] == 0 {
			t.Errorf("no combination tests the rule: %s", r.name)
		}
	}
}

func combine(chosen []edit, visit func([]edit), choices ...[]edit) {
	if len(choices) == 0 {
		visit(chosen)
		return
	}
	for _, e := range choices[0] {
		combine(append(chosen, e), visit, choices[1:]...)
	}
}

// enters reports whether a decision takes the board into one of these phases.
func enters(f Facts, d Decision, phases ...rollout.Phase) bool {
	return d.Store != nil && d.Store.Trial.Phase != f.Record.Trial.Phase && slices.Contains(phases, d.Store.Trial.Phase)
}

// informed counts the members, this board included, that are seen with this board's journal, and those seen with
// another.
func informed(f Facts) (same, other int) {
	if f.State.Disk.Member != "" {
		same++
	}
	for _, p := range f.State.Peers {
		switch {
		case !p.Alive || p.Member == "":
		case rollout.ParseMetadata(p.Rollout).Journal == f.Record.Journal.Tag():
			same++
		default:
			other++
		}
	}
	return same, other
}

func ownsLock(f Facts) bool { return f.Lock.Holder == rollout.TokenOf(f.State.Self.ID) }

var rules = []struct {
	name  string
	check func(Facts, Decision) (applies, holds bool)
}{
	{"a change begins under the lock, or as a claim of settings on a full database",
		func(f Facts, d Decision) (bool, bool) {
			if !enters(f, d, rollout.Granted, rollout.Changing) {
				return false, false
			}
			t := d.Store.Trial
			return true, ownsLock(f) || t.Claimed && t.Change.Kind == rollout.Settings && f.State.Warns("alarm/space") &&
				!f.Lock.AsOf.IsZero() && f.Lock.Holder == 0 &&
				!slices.ContainsFunc(f.State.Peers, func(p bootstrap.Peer) bool { return rollout.ParseMetadata(p.Rollout).Claimed })
		}},
	{"a failed change does not begin", func(f Facts, d Decision) (bool, bool) {
		return enters(f, d, rollout.Asking, rollout.Granted, rollout.Changing), d.Store == nil ||
			!slices.ContainsFunc(f.Record.Journal.Failures,
				func(x rollout.Failure) bool { return x.ID == d.Store.Trial.Change.ID })
	}},
	{"a board asks for the lock only after it has stored that, and while it knows what all members know",
		func(f Facts, d Decision) (bool, bool) {
			same, _ := informed(f)
			t := f.Record.Trial
			return d.Do == TakeLock, (t.Phase == rollout.Asking || t.Phase == rollout.Back && t.Claimed) && same == 3 &&
				!f.State.Cluster.AsOf.IsZero()
		}},
	{"a board passes only after it was healthy for long enough", func(f Facts, d Decision) (bool, bool) {
		t := f.Record.Trial
		return enters(f, d, rollout.Passed) || enters(f, d, rollout.Releasing) &&
				d.Store.Trial.Result == rollout.ResultPassed,
			t.Phase == rollout.Passed || t.Phase == rollout.Checking && !f.State.Cluster.AsOf.IsZero() &&
				f.State.Now.Sub(t0) >= gate.HealthyFor
	}},
	{"a board that misses the gate goes back, whoever has the lock and without a quorum",
		func(f Facts, d Decision) (bool, bool) {
			t := f.Record.Trial
			return t.Phase == rollout.Checking && t.Change.Kind != rollout.Reboot && f.State.Cluster.AsOf.IsZero() &&
				f.State.Now.Sub(t0) >= gate.Timeout && f.Request.Stage != rollout.StageHalt, enters(f, d, rollout.Back)
		}},
	{"it restarts for its old settings without them too", func(f Facts, d Decision) (bool, bool) {
		t := f.Record.Trial
		return t.Phase == rollout.Back && t.Change.Kind == rollout.Settings && !t.Undone &&
			f.State.Cluster.AsOf.IsZero() &&
			len(f.Record.Journal.Failures) > 0, d.Do == RestartNow
	}},
	{"after a failure the lock stays until the change is undone and the members know",
		func(f Facts, d Decision) (bool, bool) {
			same, other := informed(f)
			t, failed := f.Record.Trial, len(f.Record.Journal.Failures) > 0
			freed := t.Change.Kind == rollout.Settings && !failed && !ownsLock(f) && !f.Lock.AsOf.IsZero()
			return t.Phase == rollout.Back && enters(f, d, rollout.Releasing, ""),
				t.Undone && (failed && same >= 2 && other == 0 || freed)
		}},
	{"a board takes others back from an edition only while it is healthy without it",
		func(f Facts, d Decision) (bool, bool) {
			return d.Store != nil && d.Store.Journal.Newest().State == rollout.Failed &&
					f.Record.Journal.Newest().State != rollout.Failed,
				f.Record.Trial.Undone && !f.State.Cluster.AsOf.IsZero()
		}},
	{"a stuck board does not give the lock up", func(f Facts, d Decision) (bool, bool) {
		return f.Record.Trial.Phase == rollout.Stuck && (ownsLock(f) || f.Lock.AsOf.IsZero()),
			!enters(f, d, rollout.Releasing, "")
	}},
	{"a board releases only its own lock, and only after it has stored the result",
		func(f Facts, d Decision) (bool, bool) {
			return d.Do == ReleaseLock, ownsLock(f) && f.Record.Trial.Phase == rollout.Releasing
		}},
	{"a trial ends only when the lock is known to be gone", func(f Facts, d Decision) (bool, bool) {
		return enters(f, d, ""), !ownsLock(f) && !f.Lock.AsOf.IsZero()
	}},
	{"a decision that stores has no effect", func(f Facts, d Decision) (bool, bool) {
		return d.Store != nil, d.Do == Nothing
	}},
}
