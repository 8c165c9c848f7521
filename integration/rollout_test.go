package integration

import (
	"context"
	"encoding/json"
	"fmt"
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
	ctx, cancel := context.WithTimeout(r.T.Context(), 5*fleet.Patience)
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

// awaitValue waits until the boards run with a value, as their reports say.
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
