package integration

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
)

// rollouts is a fleet whose health gate takes seconds.
type rollouts struct {
	*fleet.Fleet
	profile fleet.Profile
	fleet.Roles
}

func newRollouts(t *testing.T, n int, change func(*fleet.Profile)) *rollouts {
	r := &rollouts{Fleet: fleet.New(t, n)}
	p := fleet.Profile{Cluster: "lab", Boards: n, Voters: 3, HealthyFor: time.Second, RolloutTimeout: time.Minute}
	if change != nil {
		change(&p)
	}
	r.profile, r.Roles = r.Found(p)
	return r
}

// with returns the fleet's profile with further lines in the section etcd.
func (r *rollouts) with(etcd ...string) fleet.Profile {
	p := r.profile
	p.Etcd = etcd
	return p
}

// run runs a verb to its end, and wants an exit code and words in its output.
func (r *rollouts) run(b *boards.Board, code int, words []string, args ...string) string {
	r.T.Helper()
	ctx, cancel := context.WithTimeout(r.T.Context(), fleet.UntilRolledOut)
	defer cancel()
	stdout, stderr, got := b.Run(ctx, args...)
	out := stdout + stderr
	r.T.Logf("%s# agent %s\n%s", b.Hostname, strings.Join(args, " "), out)
	if got != code || slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(out, w) }) {
		r.T.Fatalf("exit code %d, want %d and %q", got, code, words)
	}
	return out
}

func (r *rollouts) apply(b *boards.Board, p fleet.Profile, code int, words []string, flags ...string) string {
	r.T.Helper()
	b.WriteFile("/tmp/new.yaml", p.YAML(), 0o600)
	return r.run(b, code, words, append([]string{"profile", "apply", "/tmp/new.yaml", "--yes"}, flags...)...)
}

// awaitValue waits until the boards run with a value, as `agent profile show` prints it.
func (r *rollouts) awaitValue(key, value string, on ...*boards.Board) {
	r.T.Helper()
	r.Within(3*fleet.Patience).Eventually(key+" is "+value, func(ctx context.Context) error {
		for _, b := range on {
			out, _, _ := b.Run(ctx, "profile", "show")
			if !regexp.MustCompile(`(?m)^\s*` + key + `: ` + regexp.QuoteMeta(value) + `( #.*)?$`).MatchString(out) {
				return fmt.Errorf("%s has\n%s", b.Hostname, out)
			}
		}
		return nil
	})
}

// awaitState waits until `agent rollout` shows a state on the boards, with these words.
func (r *rollouts) awaitState(state, words string, on ...*boards.Board) {
	r.T.Helper()
	r.Within(3*fleet.Patience).Eventually("the rollout is "+state, func(ctx context.Context) error {
		for _, b := range on {
			var p struct {
				State, Text string
				Informed    bool
			}
			out, _, _ := b.Run(ctx, "rollout", "-o", "json")
			if json.Unmarshal([]byte(out), &p) != nil || !p.Informed || p.State != state || !strings.Contains(p.Text, words) {
				return fmt.Errorf("%s: %s", b.Hostname, out)
			}
		}
		return nil
	})
}

// began returns the boards that have begun a change, in the order in which they did.
func (r *rollouts) began(change string) []*boards.Board {
	at := map[*boards.Board]string{}
	for _, b := range r.Boards() {
		if m := regexp.MustCompile(`(\S+) INF ` + change + `: .* rollout=changing`).FindStringSubmatch(b.Log()); m != nil {
			at[b] = m[1]
		}
	}
	order := slices.DeleteFunc(r.Boards(), func(b *boards.Board) bool { return at[b] == "" })
	slices.SortFunc(order, func(a, b *boards.Board) int { return strings.Compare(at[a], at[b]) })
	return order
}

// TestRollout_Settings: one command changes all boards in order, one that was off catches up, and the way back works.
func TestRollout_Settings(t *testing.T) {
	r := newRollouts(t, 6, nil)
	off, on := r.Standbys[2], fleet.Without(r.Boards(), r.Standbys[2])
	file, _ := r.Leader.ReadFile("/etc/muster/profile.yaml")
	r.StopAgent(off)
	r.Await("one board is off", on, outside.SeesAlive(5))
	w := r.Write(r.Voters...)

	r.apply(r.Followers[0], r.with("max_txn_ops: 500"), 0,
		[]string{"etcd.max_txn_ops", "128", "500", "the boards run settings edition 1; still to catch up: " + off.Hostname})
	order := r.began("settings edition 1")
	if len(order) != 5 || !slices.Contains(r.Standbys, order[0]) || !slices.Contains(r.Followers, order[1]) ||
		!slices.Contains(r.Followers, order[2]) || order[3] != r.Leader {
		t.Errorf("the order was %v; the leader was %s", order, r.Leader.Hostname)
	}
	r.awaitValue("max_txn_ops", "500", on...)
	// etcd itself has the value.
	if _, stderr, code := r.Leader.ExecInput(t.Context(), "\n"+strings.Repeat("get k\n", 300)+"\n\n", "agent", "etcdctl",
		"txn", "--interactive=false"); code != 0 {
		t.Errorf("a transaction of 300 operations: %s", stderr)
	}
	r.Start(off)
	r.awaitValue("max_txn_ops", "500", off)
	r.awaitState("idle", "no rollout is in progress", r.Boards()...)
	w.Stop()
	r.Await("nothing differs", r.Boards(), outside.Settled(3, 3), outside.SaysNothingOf("differ", "edited"))
	if now, _ := r.Leader.ReadFile("/etc/muster/profile.yaml"); len(file) == 0 || string(now) != string(file) {
		t.Error("the owner's file was changed")
	}
	r.apply(off, r.with("max_txn_ops: 500"), 0, []string{"already"})
	if !fleet.LongRun() {
		return
	}

	r.run(off, 0, []string{"Back to each board's profile file", "edition 2"}, "profile", "back", "--yes")
	r.awaitValue("max_txn_ops", "128", r.Boards()...)
	r.run(off, 0, []string{"Back to edition 1"}, "profile", "back", "--yes")
	r.awaitValue("max_txn_ops", "500", r.Boards()...)

	// A freshly flashed card has the old file.
	fresh := r.AwaitRoles("whole", r.Boards(), outside.Settled(3, 3)).Standbys[0]
	fresh.PowerCut()
	fresh.Wipe()
	fresh.PowerOn()
	r.Join(r.profile.YAML(), fresh)
	r.awaitValue("max_txn_ops", "500", fresh)
	r.awaitState("idle", "no rollout is in progress", r.Boards()...)
}

// occupy takes a loopback port on a board, as another program would.
func (r *rollouts) occupy(b *boards.Board, address string) net.Listener {
	r.T.Helper()
	var l net.Listener
	if err := b.InNetwork(func() (err error) { l, err = net.Listen("tcp", address); return err }); err != nil {
		r.T.Fatal(err)
	}
	r.T.Cleanup(func() { l.Close() })
	return l
}

func shortTimeout(p *fleet.Profile) { p.RolloutTimeout = 20 * time.Second }

// TestRollout_SettingFails moves the local endpoint to a port that is taken on some boards.
func TestRollout_SettingFails(t *testing.T) {
	fleet.Long(t)
	const moved = "local_endpoint: 127.0.0.1:4001"
	t.Run("on the first board", func(t *testing.T) {
		r := newRollouts(t, 5, shortTimeout)
		for _, b := range r.Boards() {
			r.occupy(b, "127.0.0.1:4001")
		}
		w := r.Write(r.Voters...)
		r.apply(r.Leader, r.with(moved), 1, []string{"settings edition 1 failed on", "the local endpoint cannot listen"})
		if tried := r.began("settings edition 1"); len(tried) != 1 || !slices.Contains(r.Standbys, tried[0]) {
			t.Errorf("these boards tried it: %v", tried)
		}
		w.StopWithoutFailures()
		r.awaitValue("local_endpoint", `"127.0.0.1:2379"`, r.Boards()...)
		r.Await("all report it", r.Boards(), outside.Settled(3, 2), outside.Says("no other board takes it"))
		r.run(r.Leader, 0, []string{"taken back already"}, "profile", "back", "--yes")
		r.apply(r.Followers[0], r.profile, 0, []string{"No value changes"}) // the hint, where the edit is undone
		r.Await("the report ends", r.Boards(), outside.SaysNothingOf("failed", "differ"))
	})
	t.Run("on the leader", func(t *testing.T) {
		r := newRollouts(t, 4, shortTimeout)
		r.occupy(r.Leader, "127.0.0.1:4001")
		w := r.Write(r.Voters...)
		r.apply(r.Leader, r.with(moved), 1, []string{"failed on " + r.Leader.Hostname})
		// The command has waited for the boards that had passed.
		for _, b := range r.Boards() {
			if shown := r.Must(b, "agent", "profile", "show"); strings.Contains(shown, "4001") {
				t.Errorf("%s still has\n%s", b.Hostname, shown)
			}
		}
		w.Stop()
		r.apply(r.Leader, r.with("max_txn_ops: 500"), 0, []string{"edition 2"})
		r.Await("a good edition ends the report", r.Boards(), outside.SaysNothingOf("failed", "differ"))
	})
	t.Run("on a board that returns late", func(t *testing.T) {
		r := newRollouts(t, 4, shortTimeout)
		late := r.Standbys[0]
		r.StopAgent(late)
		r.Await("one board is off", r.Voters, outside.SeesAlive(3))
		r.apply(r.Leader, r.with(moved), 0, nil)
		taken := r.occupy(late, "127.0.0.1:4001")
		r.Start(late)
		r.Within(2*fleet.Patience).Await("it alone goes back", r.Pick(late.Index), outside.Says("failed on this board alone"))
		r.awaitState("idle", "", r.Boards()...)
		r.awaitValue("local_endpoint", `"127.0.0.1:4001"`, r.Voters...)
		taken.Close()
		r.run(r.Leader, 0, nil, "rollout", "resume")
		r.awaitValue("local_endpoint", `"127.0.0.1:4001"`, late)
		r.awaitState("idle", "", r.Boards()...)
		r.Await("it has caught up", r.Boards(), outside.SaysNothingOf("failed", "differ"))
	})
}

// awaitCheck waits until a board runs with an edition, and has not passed yet.
func (r *rollouts) awaitCheck(b *boards.Board) {
	r.T.Helper()
	r.Eventually(b.Hostname+" is being checked", func(context.Context) error {
		if !strings.Contains(b.Log(), "rollout=checking") {
			return errors.New("not yet")
		}
		return nil
	})
}

// canary is the standby that goes first.
func (r *rollouts) canary() *boards.Board {
	views := r.Await("the standbys answer", r.Standbys)
	first := slices.MinFunc(views, func(a, b outside.Status) int { return strings.Compare(a.Board.ID, b.Board.ID) })
	return r.Standbys[slices.IndexFunc(r.Standbys, func(b *boards.Board) bool { return b.Hostname == first.Board.Name })]
}

// TestRollout_CutOff: a board that loses its network with the new settings goes back without a quorum,
// and tries again when the network is back. A second miss fails the edition.
func TestRollout_CutOff(t *testing.T) {
	fleet.Long(t)
	r := newRollouts(t, 5, func(p *fleet.Profile) { p.HealthyFor, p.RolloutTimeout = 25*time.Second, 20*time.Second })
	canary, w := r.canary(), r.Write(r.Voters...)
	r.apply(r.Leader, r.with("max_txn_ops: 500"), 0, nil, "--no-wait")
	r.awaitCheck(canary)
	r.apply(r.Leader, r.with("max_txn_ops: 600"), 5, []string{"another rollout is in progress"}, "--check")
	r.Split(canary.Index)
	r.awaitValue("max_txn_ops", "128", canary)
	r.Heal()
	r.awaitValue("max_txn_ops", "500", canary)
	r.Split(canary.Index)
	r.awaitValue("max_txn_ops", "128", canary)
	r.Heal()
	r.awaitState("failed", "failed on "+canary.Hostname, r.Boards()...)
	if tried := r.began("settings edition 1"); len(tried) != 1 {
		t.Errorf("these boards tried it: %v", tried)
	}
	w.StopWithoutFailures()
}

// TestRollout_BoardNeverReturns: the rollout halts, healing goes on, and both hints work.
func TestRollout_BoardNeverReturns(t *testing.T) {
	fleet.Long(t)
	for verb, want := range map[string]string{"resume": "500", "cancel": "128"} {
		t.Run(verb+" and PowerCut", func(t *testing.T) {
			r := newRollouts(t, 5, func(p *fleet.Profile) {
				p.HealthyFor, p.RolloutTimeout, p.ReplaceAfter = 3*time.Second, 20*time.Second, fleet.ReplaceAfter
			})
			canary, w := r.canary(), r.Write(r.Boards()...)
			r.apply(r.Leader, r.with("max_txn_ops: 500"), 0, nil, "--no-wait")
			r.awaitCheck(canary)
			canary.PowerCut()
			r.run(r.Leader, 5, []string{canary.Hostname}, "rollout", "resume")
			r.Leader.PowerCut()
			rest := fleet.Without(r.Boards(), canary, r.Leader)
			r.Within(fleet.UntilReplaced).Await("the leader is replaced, and all name the holder", rest,
				outside.Whole(3, 0), outside.Says(canary.Hostname+" took the lock and has not come back"))
			r.apply(rest[0], r.with("max_txn_ops: 600"), 5, []string{"halted"})
			r.run(rest[0], 1, []string{"agent rollout " + verb}, "rollout")
			if tried := r.began("settings edition 1"); len(tried) != 1 {
				t.Fatalf("these boards tried it: %v", tried)
			}
			r.run(rest[1], 0, []string{"the lock of " + canary.Hostname + " was freed"}, "rollout", verb)
			cutAll(r.Fleet, rest...)
			r.awaitState("idle", "", rest...)
			r.awaitValue("max_txn_ops", want, rest...)

			r.Start(canary)
			r.Start(r.Leader)
			r.awaitValue("max_txn_ops", want, r.Boards()...)
			r.awaitState("idle", "", r.Boards()...)
			r.awaitValue("max_txn_ops", want, r.Boards()...)
			w.Stop()
		})
	}
}

// TestRollout_QuotaOfAFullDatabase: etcd grants no lease then, and a larger quota is the remedy.
func TestRollout_QuotaOfAFullDatabase(t *testing.T) {
	fleet.Long(t)
	r := newRollouts(t, 4, func(p *fleet.Profile) { p.Quota = "16MiB" })
	client := localClient(r.Fleet, r.Leader)
	hoard(r.Fleet, client)
	r.Await("the database is full", r.Boards(), outside.Says("live data fills the quota"))
	larger := r.profile
	larger.Quota = "64MiB"
	r.apply(r.Standbys[0], larger, 0, []string{"16MiB", "64MiB"})
	awaitWrites(r.Fleet, client)
	mustHaveRestartedInTurn(r.Fleet, r.Voters)
	for n := range 5 {
		if _, err := client.Put(t.Context(), fmt.Sprint("more/", n), strings.Repeat("x", largeValue)); err != nil {
			t.Fatal(err)
		}
	}
	r.run(r.Leader, 5, []string{"etcd.quota", "refuse writes"}, "profile", "back", "--yes")
}

// TestRollout_Differences: status and doctor name every key in which a board differs, and a file that is not in force.
func TestRollout_Differences(t *testing.T) {
	fleet.Long(t)
	r := newRollouts(t, 4, nil)
	odd, other := r.Standbys[0], r.profile
	other.Quota, other.BackupEvery = "64MiB", time.Hour
	odd.WriteFile("/etc/muster/profile.yaml", other.YAML(), 0o600)
	r.Await("the edit is named", r.Pick(odd.Index), outside.Says("was edited", "`backup.every`, `etcd.quota`"))
	r.Rejoin(other, odd)
	r.Await("all name the keys", r.Boards(), outside.Says("`etcd.quota`", "`backup.every`", "64MiB"),
		outside.SaysNothingOf("was edited"))
	awaitDoctor(r.Fleet, "so does doctor", r.Followers, "etcd.quota", "backup.every", odd.Hostname)

	r.apply(r.Leader, r.profile, 0, []string{"64MiB on " + odd.Hostname})
	if tried := r.began("settings edition 1"); len(tried) != 1 || tried[0] != odd {
		t.Errorf("these boards restarted: %v", tried)
	}
	r.Await("nothing differs", r.Boards(), outside.SaysNothingOf("differ", "was edited"))
	r.run(odd, 0, []string{"quota: 2GiB # from edition 1; the file has 64MiB"}, "profile", "show")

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
	r := newRollouts(t, 3, nil)
	r.apply(r.Leader, r.with("peer_port: 2390"), 5, []string{"/tmp/new.yaml:", "etcd.peer_port", "agent join"})
	other := r.profile
	other.Cluster = "barn"
	r.apply(r.Leader, other, 5, []string{"/tmp/new.yaml:1: cluster"})
	r.apply(r.Leader, r.with("quota: 1"), 2, []string{"etcd.quota"})
	r.run(r.Leader, 5, []string{"nothing to go back from"}, "profile", "back", "--yes")
	r.run(r.Leader, 2, []string{"no such file"}, "profile", "apply", "/tmp/none.yaml")
	shown := r.Must(r.Leader, "agent", "profile", "show")
	r.Leader.WriteFile("/tmp/shown.yaml", []byte(strings.Replace(shown, "history: 1h", "history: 3h", 1)), 0o600)
	r.run(r.Leader, 2, []string{"--yes"}, "profile", "apply", "/tmp/shown.yaml")
	r.run(r.Leader, 0, []string{"etcd.history", "3h"}, "profile", "apply", "/tmp/shown.yaml", "--check")
	r.Leader.WriteFile("/tmp/shown.yaml", []byte(strings.Replace(shown, "never_vote: []", "never_vote: [bord1]", 1)), 0o600)
	r.run(r.Leader, 0, []string{`"bord1" matches no board`, "only a check"}, "profile", "apply", "/tmp/shown.yaml", "--check")
	r.run(r.Leader, 5, []string{"no member waits"}, "rollout", "confirm")
	out, stderr, code := r.Leader.ExecInput(t.Context(), string(r.with("history: 2h").YAML()), "agent", "profile",
		"apply", "-", "--check")
	if code != 0 || !regexp.MustCompile(`etcd.history +1h +2h`).MatchString(out) {
		t.Errorf("--check: exit code %d: %s%s", code, out, stderr)
	}
	r.run(r.Leader, 0, []string{`"newest": null`}, "rollout", "-o", "json")
}
