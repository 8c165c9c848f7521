package rollouts

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/integration/scenarios/internal/rollout"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testtier"
)

// TestRollout_ApplicationDiesBeforeAPowerCut has two standbys, and one of them never runs the application. The interval
// of the checks is the default, since no key changes it.
func TestRollout_ApplicationDiesBeforeAPowerCut(t *testing.T) {
	testtier.Long(t)
	const (
		address = "127.0.0.1:8008"
		check   = "http://" + address + "/ready?..."
		well    = "All is well"
		down    = "application/down"
		failing = "application/failing"
		never   = "application/never-answered"
	)
	r := &rollout.Rig{Fleet: fleet.New(t, 6)}
	all := r.Pick(1, 2, 3, 4, 5)
	r.Profile, r.Roles = r.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 3, HealthyFor: time.Second,
		RolloutCheck: "http://" + address + "/ready?token=private"}, all...)
	laptop := terminal.NewLaptop(r.Fleet, r.Pick(6)[0], r.Profile)
	says := func(words ...string) {
		t.Helper()
		began := time.Now()
		r.Within(2*fleet.Patience).Eventually(words[0], func(ctx context.Context) error {
			for _, b := range all {
				out, _, _ := b.Run(ctx, "status")
				for _, w := range words {
					if !strings.Contains(fleet.Unwrapped(out), w) || strings.Contains(out, "private") {
						return fmt.Errorf("%s says\n%s", b.Hostname, out)
					}
				}
			}
			return nil
		})
		t.Logf("after %v all boards say %q", time.Since(began).Round(time.Second), words)
	}
	warns := func(code string, more ...outside.Condition) []outside.Status {
		t.Helper()
		views := r.Within(2*fleet.Patience).Await(code, all, outside.HasQuorum, diagnosis.Warns(code, check), outside.All(more...))
		says(check)
		return views
	}
	warns(down, outside.Reports(never), outside.HealthIs("weak"))

	dead := map[*boards.Board]*atomic.Bool{}
	for _, b := range fleet.Without(all, r.Standbys[0]) {
		fails := new(atomic.Bool)
		dead[b] = fails
		go http.Serve(r.Occupy(b, address), http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if fails.Load() {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
		}))
	}
	r.Eventually("each board has had an answer", func(context.Context) error {
		for b := range dead {
			if !fleet.Exists(b, "checks.json") {
				return fmt.Errorf("%s has not", b.Hostname)
			}
		}
		return nil
	})
	says(well)
	members := r.Members(r.Leader)

	dead[r.Leader].Store(true)
	warns(failing, diagnosis.Warns(failing, r.Leader.Hostname), outside.HealthIs("weak"))
	diagnosis.Must(r.Fleet, r.Standbys[0], diagnosis.Finds(failing, check), diagnosis.FindsAt(failing, r.Leader.Hostname),
		diagnosis.Count("broken", 0))
	for _, fails := range dead {
		fails.Store(true)
	}
	views := warns(down, diagnosis.Lacks(never), outside.HealthIs("broken"))
	diagnosis.Must(r.Fleet, r.Standbys[0], diagnosis.Finds(down, check), diagnosis.Count(never, 0), diagnosis.Count("broken", 1))
	laptop.Says("agent doctor --profile /tmp/lab.yaml -o json", 1, `"check": "`+down+`"`)
	laptop.Says("agent status --profile /tmp/lab.yaml", 0, views[0].Health.Text)
	r.Await("nothing has moved", all, outside.Settled(3, 2), outside.LeaderIs(r.Leader.Hostname))

	for _, b := range all {
		b.PowerCut()
	}
	r.Return(all...)
	warns(down, diagnosis.Lacks(never), outside.HealthIs("broken"))

	// The dead application holds no rollout up, and the remedy ends the warning.
	dead[r.Leader].Store(false)
	without := r.Profile
	without.RolloutCheck = ""
	r.Apply(r.Leader, without, 0, []string{"revision 1"})
	says(well)
	r.Apply(r.Leader, r.Profile, 0, []string{"revision 2"})
	says(well)
	r.AwaitMembers("the same voters", r.Leader, fleet.SameIDs(members))
}
