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
	"muster/integration/scenarios/internal/fill"
	"muster/integration/scenarios/internal/rollout"
	"muster/internal/testtier"
)

// gateToCatch leaves a test the time to disturb a board in its gate.
func gateToCatch(p *fleet.Profile) { littleRoom(p); p.HealthyFor = 6 * time.Second }

// gateToUnplug outlasts the 15 s for which the last answer of a quorum counts. A board without a cable can pass a
// shorter gate.
func gateToUnplug(p *fleet.Profile) {
	littleRoom(p)
	p.HealthyFor, p.RolloutTimeout = 22*time.Second, 30*time.Second
}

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

// TestRollout_SeatBeforeTheSecondTry: the second try waits for all voters, and the standby is needed as one of them.
func TestRollout_SeatBeforeTheSecondTry(t *testing.T) {
	testtier.Long(t)
	r := rollout.New(t, 5, func(p *fleet.Profile) { gateToUnplug(p); p.ReplaceAfter = fleet.ReplaceAfter })
	first, dead := r.Canary(), r.Followers[0]
	last := fleet.Without(r.Standbys, first)[0]
	r.Apply(r.Leader, r.With("max_txn_ops: 500"), 0, nil, "--no-wait")
	lastInItsGate(r, last)
	last.Unplug()
	first.PowerCut()
	dead.PowerCut()
	r.AwaitValue("max_txn_ops", "128", last)
	last.Plug()
	rest := fleet.Without(r.Boards(), first, dead)
	r.Within(fleet.UntilReplaced).Await("the standby has the seat", rest, outside.Whole(3, 0))
	r.AwaitState("idle", "no rollout is in progress", rest...)
	r.AwaitValue("max_txn_ops", "500", rest...)
}

// TestRollout_LastVoterKeepsAnOutgrownQuota: the data grows in the gate of the last voter, where the edition then fails.
func TestRollout_LastVoterKeepsAnOutgrownQuota(t *testing.T) {
	testtier.Long(t)
	r := rollout.New(t, 3, littleRoom)
	last := r.Leader
	r.Occupy(last, "127.0.0.1:4001")
	r.Apply(last, roomy(r, "local_endpoint: 127.0.0.1:4001"), 0, nil, "--no-wait")
	lastInItsGate(r, last)
	r.Leader = r.Followers[0]
	outgrow(r)
	r.AwaitState("failed", last.Hostname, r.Boards()...)
	r.AwaitValue("local_endpoint", `"127.0.0.1:2379"`, last)
	mustHaveRoom(r, r.Boards()...)
	r.Apply(last, roomy(r), 0, nil)
	r.Await("the hint has worked", r.Boards(), sameSettings)
}

// TestRollout_LastVoterLosesItsCable: it goes back without knowing how large the data has become.
func TestRollout_LastVoterLosesItsCable(t *testing.T) {
	testtier.Long(t)
	r := rollout.New(t, 3, gateToUnplug)
	last := r.Leader
	r.Apply(last, roomy(r, "max_txn_ops: 500"), 0, nil, "--no-wait")
	lastInItsGate(r, last)
	r.Eventually("its member is back", r.Accepts(last, "back", "yes"))
	last.Unplug()
	r.Leader = r.Followers[0]
	outgrow(r)
	r.AwaitValue("max_txn_ops", "128", last)
	last.Plug()
	r.AwaitState("idle", "no rollout is in progress", r.Boards()...)
	r.AwaitValue("max_txn_ops", "500", r.Boards()...)
	mustHaveRoom(r, r.Boards()...)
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

const application = "127.0.0.1:8008"

func withCheck(p *fleet.Profile) { gateToCatch(p); p.RolloutCheck = "http://" + application + "/" }

// serve runs an application on each board, which is ready while works says so.
func serve(r *rollout.Rig, works func(context.Context, *boards.Board) bool) {
	for _, b := range r.Boards() {
		go http.Serve(r.Occupy(b, application), http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
			if !works(q.Context(), b) {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
		}))
	}
}

// TestRollout_ApplicationStopsInTheGate: it stays down with the old settings too, so nobody goes back.
func TestRollout_ApplicationStopsInTheGate(t *testing.T) {
	testtier.Long(t)
	r := rollout.New(t, 5, withCheck)
	last := fleet.Without(r.Standbys, r.Canary())[0]
	var stopped atomic.Bool
	serve(r, func(_ context.Context, b *boards.Board) bool { return b != last || !stopped.Load() })
	r.Apply(r.Leader, r.With("max_txn_ops: 500"), 0, nil, "--no-wait")
	lastInItsGate(r, last)
	stopped.Store(true)
	r.AwaitState("halted", last.Hostname, r.Boards()...)
	r.AwaitState("halted", "is unhealthy with the previous settings too: the check", last)
	r.AwaitValue("max_txn_ops", "500", fleet.Without(r.Boards(), last)...)
	stopped.Store(false)
	r.AwaitState("idle", "no rollout is in progress", r.Boards()...)
	r.AwaitValue("max_txn_ops", "500", r.Boards()...)
}

// TestRollout_CheckWaitsForTheQuota: the database fills during a rollout that raises the quota, and the application
// works again only when all voters have it.
func TestRollout_CheckWaitsForTheQuota(t *testing.T) {
	testtier.Long(t)
	r := rollout.New(t, 4, withCheck)
	client := r.LocalClient(r.Leader)
	var full atomic.Bool
	serve(r, func(ctx context.Context, _ *boards.Board) bool {
		if !full.Load() {
			return true
		}
		_, err := client.Put(ctx, "ready", "yes")
		return err == nil
	})
	r.Apply(r.Leader, roomy(r), 0, nil, "--no-wait")
	r.AwaitCheck(r.Standbys[0])
	full.Store(true)
	fill.Hoard(r.Fleet, client)
	r.AwaitValue("quota", "128MiB", r.Voters...)
	r.AwaitState("idle", "no rollout is in progress", r.Boards()...)
	r.AwaitWrites(client)
}
