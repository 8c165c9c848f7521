package rollouts

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/integration/scenarios/internal/rollout"
	"muster/internal/testtier"
)

// lastInItsGate waits until the standby that goes last is being checked.
func lastInItsGate(r *rollout.Rig, last *boards.Board) {
	r.T.Helper()
	r.Within(4*fleet.Patience).Eventually("all boards have begun", func(context.Context) error {
		if n := len(r.Began("settings revision 1")); n < len(r.Boards()) {
			return fmt.Errorf("%d have", n)
		}
		return nil
	})
	r.AwaitCheck(last)
}

// TestRollout_WayBackKeepsAnOutgrownQuota: the edition really fails on the last standby, after the data has grown.
func TestRollout_WayBackKeepsAnOutgrownQuota(t *testing.T) {
	testtier.Extended(t)
	r := rollout.New(t, 5, func(p *fleet.Profile) { littleRoom(p); p.ReplaceAfter = fleet.ReplaceAfter })
	first := r.Canary()
	last := fleet.Without(r.Standbys, first)[0]
	r.Occupy(last, "127.0.0.1:4001")
	r.Leader.WriteFile("/tmp/new.yaml", roomy(r, "local_endpoint: 127.0.0.1:4001").YAML(), 0o600)
	said := make(chan string, 1)
	go func() {
		_, stderr, _ := r.Leader.Run(t.Context(), "profile", "apply", "/tmp/new.yaml", "--yes")
		said <- stderr
	}()
	lastInItsGate(r, last)
	outgrow(r)
	r.AwaitState("failed", last.Hostname, r.Boards()...)
	if text := <-said; strings.Contains(text, "have rolled back") || !strings.Contains(text, "did not roll back") {
		t.Errorf("the command said:\n%s", text)
	}
	kept := fleet.Without(r.Boards(), last)
	r.Await("they say why they keep it", kept, diagnosis.Warns("rollout/no-way-back", "revision 1"),
		outside.Advises("agent profile apply FILE"))
	r.AwaitValue("quota", "128MiB", kept...)
	r.Await("the board with the old quota", r.Pick(last.Index), outside.InState("join/standby"),
		outside.WhySays("etcd.quota"))

	dead := r.Followers[0]
	dead.PowerCut()
	rest := fleet.Without(r.Boards(), dead)
	r.Within(fleet.UntilReplaced).Await("the other standby has the seat", fleet.Without(rest, last), outside.Whole(3, 0))

	r.Start(dead)
	r.AwaitRoles("whole", r.Boards(), outside.Settled(3, 2))
	r.Apply(first, roomy(r), 0, nil)
	mustHaveRoom(r, r.Boards()...)
	r.Await("the hint has worked", r.Boards(), sameSettings, outside.SaysNothingOf("cannot become a voter"))
}
