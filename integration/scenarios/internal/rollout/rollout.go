// Package rollout has a fleet with a short health gate, and the commands and waits that a rollout needs.
package rollout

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

// Rig is a fleet whose health gate takes seconds.
type Rig struct {
	*fleet.Fleet
	Profile fleet.Profile
	fleet.Roles
}

// With returns the fleet's profile with further lines in the section etcd.
func (r *Rig) With(etcd ...string) fleet.Profile {
	p := r.Profile
	p.Etcd = etcd
	return p
}

// Expect runs a verb to its end, and wants an exit code and words in its output.
func (r *Rig) Expect(b *boards.Board, code int, words []string, args ...string) string {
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

// Apply runs `agent profile apply`, and wants an exit code and words in its output.
func (r *Rig) Apply(b *boards.Board, p fleet.Profile, code int, words []string, flags ...string) string {
	r.T.Helper()
	b.WriteFile("/tmp/new.yaml", p.YAML(), 0o600)
	return r.Expect(b, code, words, append([]string{"profile", "apply", "/tmp/new.yaml", "--yes"}, flags...)...)
}

// AwaitValue waits until the boards run with a value, as `agent profile show` prints it.
func (r *Rig) AwaitValue(key, value string, on ...*boards.Board) {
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

// AwaitState waits until `agent rollout` shows a state on the boards, with these words.
func (r *Rig) AwaitState(state, words string, on ...*boards.Board) {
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

// Began returns the boards that have begun a change, in the order in which they did.
func (r *Rig) Began(change string) []*boards.Board {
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

// Occupy takes a loopback port on a board, as another program would.
func (r *Rig) Occupy(b *boards.Board, address string) net.Listener {
	r.T.Helper()
	var l net.Listener
	if err := b.InNetwork(func() (err error) { l, err = net.Listen("tcp", address); return err }); err != nil {
		r.T.Fatal(err)
	}
	r.T.Cleanup(func() { l.Close() })
	return l
}

// AwaitCheck waits until a board runs with an edition, and has not passed yet.
func (r *Rig) AwaitCheck(b *boards.Board) {
	r.T.Helper()
	r.Eventually(b.Hostname+" is being checked", func(context.Context) error {
		if !strings.Contains(b.Log(), "rollout=checking") {
			return errors.New("not yet")
		}
		return nil
	})
}

// Canary is the standby that goes first.
func (r *Rig) Canary() *boards.Board {
	views := r.Await("the standbys answer", r.Standbys)
	first := slices.MinFunc(views, func(a, b outside.Status) int { return strings.Compare(a.Board.ID, b.Board.ID) })
	return r.Standbys[slices.IndexFunc(r.Standbys, func(b *boards.Board) bool { return b.Hostname == first.Board.Name })]
}

// New founds a fleet of n boards. change, unless nil, edits the profile first.
func New(t *testing.T, n int, change func(*fleet.Profile)) *Rig {
	r := &Rig{Fleet: fleet.New(t, n)}
	p := fleet.Profile{Cluster: "lab", Boards: n, Voters: 3, HealthyFor: time.Second, RolloutTimeout: time.Minute}
	if change != nil {
		change(&p)
	}
	r.Profile, r.Roles = r.Found(p)
	return r
}
