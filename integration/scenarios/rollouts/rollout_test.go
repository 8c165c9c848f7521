package rollouts

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/integration/scenarios/internal/fill"
	"muster/integration/scenarios/internal/rollout"
	"muster/internal/testtier"
)

// TestRollout_Settings: one command changes all boards in order, one that was off catches up, and the way back works.
func TestRollout_Settings(t *testing.T) {
	r := rollout.New(t, 6, nil)
	off, on := r.Standbys[2], fleet.Without(r.Boards(), r.Standbys[2])
	file, _ := r.Leader.ReadFile("/etc/muster/profile.yaml")
	r.StopAgent(off)
	r.Await("one board is off", on, outside.SeesAlive(5))
	w := r.Write(r.Voters...)

	r.Apply(r.Followers[0], r.With("max_txn_ops: 500"), 0,
		[]string{"etcd.max_txn_ops", "128", "500", "Settings applied to 5 boards (revision 1)",
			"will catch up when they are online and healthy: " + off.Hostname})
	order := r.Began("settings revision 1")
	if len(order) != 5 || !slices.Contains(r.Standbys, order[0]) || !slices.Contains(r.Followers, order[1]) ||
		!slices.Contains(r.Followers, order[2]) || order[3] != r.Leader {
		t.Errorf("the order was %v; the leader was %s", order, r.Leader.Hostname)
	}
	r.AwaitValue("max_txn_ops", "500", on...)
	// etcd itself has the value.
	if _, stderr, code := r.Leader.ExecInput(t.Context(), "\n"+strings.Repeat("get k\n", 300)+"\n\n", "agent", "etcdctl",
		"txn", "--interactive=false"); code != 0 {
		t.Errorf("a transaction of 300 operations: %s", stderr)
	}
	r.Start(off)
	r.AwaitValue("max_txn_ops", "500", off)
	r.AwaitState("idle", "no rollout is in progress", r.Boards()...)
	w.Stop()
	r.Await("nothing differs", r.Boards(), outside.Settled(3, 3), sameSettings)
	if now, _ := r.Leader.ReadFile("/etc/muster/profile.yaml"); len(file) == 0 || string(now) != string(file) {
		t.Error("the owner's file was changed")
	}
	r.Apply(off, r.With("max_txn_ops: 500"), 0, []string{"already use these settings"})
	if !testtier.IsLong() {
		return
	}

	r.Expect(off, 0, []string{"Roll back to each board's profile file", "revision 2"}, "profile", "back", "--yes")
	r.AwaitValue("max_txn_ops", "128", r.Boards()...)
	r.Expect(off, 0, []string{"Roll back to settings revision 1"}, "profile", "back", "--yes")
	r.AwaitValue("max_txn_ops", "500", r.Boards()...)

	// A freshly flashed card has the old file.
	fresh := r.AwaitRoles("whole", r.Boards(), outside.Settled(3, 3)).Standbys[0]
	fresh.PowerCut()
	fresh.Wipe()
	fresh.PowerOn()
	r.Join(r.Profile.YAML(), fresh)
	r.AwaitValue("max_txn_ops", "500", fresh)
	r.AwaitState("idle", "no rollout is in progress", r.Boards()...)
}

func shortTimeout(p *fleet.Profile) { p.RolloutTimeout = 20 * time.Second }

// TestRollout_SettingFails moves the local endpoint to a port that is taken on some boards.
func TestRollout_SettingFails(t *testing.T) {
	testtier.Extended(t)
	limits := testtier.Timed(t)
	const moved = "local_endpoint: 127.0.0.1:4001"
	t.Run("on the first board", func(t *testing.T) {
		r := rollout.New(t, 5, shortTimeout)
		for _, b := range r.Boards() {
			r.Occupy(b, "127.0.0.1:4001")
		}
		w := r.Write(r.Voters...)
		r.Apply(r.Leader, r.With(moved), 1, []string{"settings revision 1 failed on", "the local etcd endpoint cannot listen"})
		if tried := r.Began("settings revision 1"); len(tried) != 1 || !slices.Contains(r.Standbys, tried[0]) {
			t.Errorf("these boards tried it: %v", tried)
		}
		w.StopWithoutFailures(limits)
		r.AwaitValue("local_endpoint", `"127.0.0.1:2379"`, r.Boards()...)
		r.Await("all report it", r.Boards(), outside.Settled(3, 2), outside.Reports("rollout/failed"))
		r.Expect(r.Leader, 0, []string{"already been rolled back"}, "profile", "back", "--yes")
		r.Apply(r.Followers[0], r.Profile, 0, []string{"already use these values"}) // the hint, where the edit is undone
		r.Await("the report ends", r.Boards(), sameSettings)
	})
	t.Run("on the leader", func(t *testing.T) {
		r := rollout.New(t, 4, shortTimeout)
		r.Occupy(r.Leader, "127.0.0.1:4001")
		w := r.Write(r.Voters...)
		r.Apply(r.Leader, r.With(moved), 1, []string{"failed on " + r.Leader.Hostname})
		// The command has waited for the boards that had passed.
		for _, b := range r.Boards() {
			if shown := r.Must(b, "agent", "profile", "show"); strings.Contains(shown, "4001") {
				t.Errorf("%s still has\n%s", b.Hostname, shown)
			}
		}
		w.Stop()
		r.Apply(r.Leader, r.With("max_txn_ops: 500"), 0, []string{"revision 2"})
		r.Await("a good edition ends the report", r.Boards(), sameSettings)
	})
	t.Run("and is repeated once the cause is gone", func(t *testing.T) {
		r := rollout.New(t, 4, shortTimeout)
		taken := r.Occupy(r.Standbys[0], "127.0.0.1:4001")
		r.Apply(r.Leader, r.With(moved), 1, []string{"failed on " + r.Standbys[0].Hostname})
		r.Expect(r.Leader, 0, []string{"repeat the command that started the change"}, "rollout", "resume")
		taken.Close()
		r.Apply(r.Leader, r.With(moved), 0, []string{"Settings applied to 4 boards"})
	})
	t.Run("on a board that returns late", func(t *testing.T) {
		r := rollout.New(t, 4, shortTimeout)
		late := r.Standbys[0]
		r.StopAgent(late)
		r.Await("one board is off", r.Voters, outside.SeesAlive(3))
		r.Apply(r.Leader, r.With(moved), 0, nil)
		taken := r.Occupy(late, "127.0.0.1:4001")
		r.Start(late)
		r.Within(2*fleet.Patience).Await("it alone goes back", r.Pick(late.Index), outside.Reports("rollout/declined"))
		r.AwaitState("idle", "", r.Boards()...)
		r.AwaitValue("local_endpoint", `"127.0.0.1:4001"`, r.Voters...)
		taken.Close()
		r.Expect(r.Leader, 0, nil, "rollout", "resume")
		r.AwaitValue("local_endpoint", `"127.0.0.1:4001"`, late)
		r.AwaitState("idle", "", r.Boards()...)
		r.Await("it has caught up", r.Boards(), sameSettings)
	})
}

// TestRollout_CutOff: a board that loses its network with the new settings goes back without a quorum,
// and tries again when the network is back. A second miss fails the edition.
func TestRollout_CutOff(t *testing.T) {
	testtier.Extended(t)
	limits := testtier.Timed(t)
	r := rollout.New(t, 5, func(p *fleet.Profile) { p.HealthyFor, p.RolloutTimeout = 25*time.Second, 20*time.Second })
	canary, w := r.Canary(), r.Write(r.Voters...)
	r.Apply(r.Leader, r.With("max_txn_ops: 500"), 0, nil, "--no-wait")
	r.AwaitCheck(canary)
	r.Apply(r.Leader, r.With("max_txn_ops: 600"), 5, []string{"another rollout is in progress"}, "--check")
	r.Split(canary.Index)
	r.AwaitValue("max_txn_ops", "128", canary)
	r.Heal()
	r.AwaitValue("max_txn_ops", "500", canary)
	r.Split(canary.Index)
	r.AwaitValue("max_txn_ops", "128", canary)
	r.Heal()
	r.AwaitState("failed", canary.Hostname, r.Boards()...)
	if tried := r.Began("settings revision 1"); len(tried) != 1 {
		t.Errorf("these boards tried it: %v", tried)
	}
	w.StopWithoutFailures(limits)
}

// TestRollout_BoardNeverReturns: the rollout halts, healing goes on, and both hints work.
func TestRollout_BoardNeverReturns(t *testing.T) {
	testtier.Long(t)
	for verb, want := range map[string]string{"resume": "500", "cancel": "128"} {
		t.Run(verb+" and PowerCut", func(t *testing.T) {
			r := rollout.New(t, 5, func(p *fleet.Profile) {
				p.HealthyFor, p.RolloutTimeout, p.ReplaceAfter = 3*time.Second, 20*time.Second, fleet.ReplaceAfter
			})
			canary, w := r.Canary(), r.Write(r.Boards()...)
			r.Apply(r.Leader, r.With("max_txn_ops: 500"), 0, nil, "--no-wait")
			r.AwaitCheck(canary)
			canary.PowerCut()
			r.Expect(r.Leader, 5, []string{canary.Hostname}, "rollout", "resume")
			r.Leader.PowerCut()
			rest := fleet.Without(r.Boards(), canary, r.Leader)
			r.Within(fleet.UntilReplaced).Await("the leader is replaced, and all name the holder", rest,
				outside.Whole(3, 0), diagnosis.Warns("rollout/holder-gone", canary.Hostname))
			diagnosis.AwaitStatus(r.Fleet, "it has the lock",
				func(s diagnosis.Status) bool { return s.Rollout.Holder == canary.Hostname }, rest...)
			r.Apply(rest[0], r.With("max_txn_ops: 600"), 5, []string{"halted"})
			r.Expect(rest[0], 1, []string{"agent rollout " + verb}, "rollout")
			if tried := r.Began("settings revision 1"); len(tried) != 1 {
				t.Fatalf("these boards tried it: %v", tried)
			}
			r.Expect(rest[1], 0, []string{"Released the rollout lock held by " + canary.Hostname}, "rollout", verb)
			r.CutAll(rest...)
			r.AwaitState("idle", "", rest...)
			r.AwaitValue("max_txn_ops", want, rest...)

			r.Start(canary)
			r.Start(r.Leader)
			r.AwaitValue("max_txn_ops", want, r.Boards()...)
			r.AwaitState("idle", "", r.Boards()...)
			r.AwaitValue("max_txn_ops", want, r.Boards()...)
			w.Stop()
		})
	}
}

// TestRollout_QuotaOfAFullDatabase: etcd grants no lease then, and a larger quota is the remedy.
func TestRollout_QuotaOfAFullDatabase(t *testing.T) {
	testtier.Long(t)
	r := rollout.New(t, 4, func(p *fleet.Profile) { p.Quota = "16MiB" })
	client := r.LocalClient(r.Leader)
	fill.Hoard(r.Fleet, client)
	r.Await("the database is full", r.Boards(), outside.Reports("space/live-data"))
	larger := r.Profile
	larger.Quota = "64MiB"
	r.Apply(r.Standbys[0], larger, 0, []string{"16MiB", "64MiB"})
	r.AwaitWrites(client)
	r.MustHaveRestartedOneByOne(r.Voters)
	// The local endpoint is about to move its clients back to the restarted member, which can interrupt a large put.
	client = r.ClientOf(r.Voters...)
	for n := range 5 {
		if _, err := client.Put(t.Context(), fmt.Sprint("more/", n), strings.Repeat("x", fill.LargeValue)); err != nil {
			t.Fatal(err)
		}
	}
	r.Expect(r.Leader, 5, []string{"etcd.quota", "refuse writes"}, "profile", "back", "--yes")
}

// TestRollout_Differences: status and doctor name every key in which a board differs, and a file that is not in force.
func TestRollout_Differences(t *testing.T) {
	testtier.Extended(t)
	r := rollout.New(t, 4, nil)
	odd, other := r.Standbys[0], r.Profile
	other.Quota, other.BackupEvery = "64MiB", time.Hour
	odd.WriteFile("/etc/muster/profile.yaml", other.YAML(), 0o600)
	r.Await("the edit is named", r.Pick(odd.Index), diagnosis.Warns("profile/edited", "`backup.every`, `etcd.quota`"))
	r.Rejoin(other, odd)
	r.Await("all name the keys", r.Boards(), outside.Says("`etcd.quota`", "`backup.every`", "64MiB"),
		diagnosis.Lacks("profile/edited"))
	r.AwaitDoctor("so does doctor", r.Followers, "etcd.quota", "backup.every", odd.Hostname)

	r.Apply(r.Leader, r.Profile, 0, []string{"64MiB on " + odd.Hostname})
	if tried := r.Began("settings revision 1"); len(tried) != 1 || tried[0] != odd {
		t.Errorf("these boards restarted: %v", tried)
	}
	r.Await("nothing differs", r.Boards(), sameSettings)
	r.Expect(odd, 0, []string{"quota: 2GiB # from settings revision 1, overriding the file's 64MiB"}, "profile", "show")

	other.Quota = "128MiB"
	r.StopAgent(odd)
	r.Run(other.YAML(), odd)
	r.Await("a later edit wins", r.Boards(), outside.Says("128MiB"), outside.SaysNothingOf("`backup.every`"))

	other.Quota = "256MiB"
	r.Rejoin(other, odd)
	r.Await("a join puts the whole file in force", r.Boards(), outside.Says("256MiB", "`backup.every`"))
}

// TestRollout_Refusals: nothing changes, and the cause is named with its line.
func TestRollout_Refusals(t *testing.T) {
	testtier.Long(t)
	r := rollout.New(t, 3, nil)
	r.Apply(r.Leader, r.With("peer_port: 2390"), 5, []string{"/tmp/new.yaml:", "etcd.peer_port", "agent join"})
	other := r.Profile
	other.Cluster = "barn"
	r.Apply(r.Leader, other, 5, []string{"/tmp/new.yaml:1: cluster"})
	r.Apply(r.Leader, r.With("quota: 1"), 2, []string{"etcd.quota"})
	r.Expect(r.Leader, 5, []string{"there is nothing to roll back"}, "profile", "back", "--yes")
	r.Expect(r.Leader, 2, []string{"no such file"}, "profile", "apply", "/tmp/none.yaml")
	shown := r.Must(r.Leader, "agent", "profile", "show")
	r.Leader.WriteFile("/tmp/shown.yaml", []byte(strings.Replace(shown, "history: 1h", "history: 3h", 1)), 0o600)
	r.Expect(r.Leader, 2, []string{"--yes"}, "profile", "apply", "/tmp/shown.yaml")
	r.Expect(r.Leader, 0, []string{"etcd.history", "3h"}, "profile", "apply", "/tmp/shown.yaml", "--check")
	r.Leader.WriteFile("/tmp/shown.yaml", []byte(strings.Replace(shown, "never_vote: []", "never_vote: [bord1]", 1)), 0o600)
	r.Expect(r.Leader, 0, []string{`"bord1" does not match any online board`, "only a check"}, "profile", "apply", "/tmp/shown.yaml",
		"--check")
	r.Expect(r.Leader, 5, []string{"nothing to confirm"}, "rollout", "confirm")
	out, stderr, code := r.Leader.ExecInput(t.Context(), string(r.With("history: 2h").YAML()), "agent", "profile",
		"apply", "-", "--check")
	if code != 0 || !regexp.MustCompile(`etcd.history +1h +2h`).MatchString(out) {
		t.Errorf("--check: exit code %d: %s%s", code, out, stderr)
	}
	r.Expect(r.Leader, 0, []string{`"newest": null`}, "rollout", "-o", "json")
}

// sameSettings wants no board to report a failed change, or settings that differ from its file or from other boards.
var sameSettings = diagnosis.Lacks("rollout/failed", "rollout/declined", "rollout/halted", "rollout/kept", "settings",
	"profiles", "profile/edited", "profile/unusable", "profile/conflict")
