package integration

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
func (r *rollouts) lastInItsGate(last *boards.Board) {
	r.T.Helper()
	r.Within(4*fleet.Patience).Eventually("all boards have begun", func(context.Context) error {
		if n := len(r.began("settings edition 1")); n < len(r.Boards()) {
			return fmt.Errorf("%d have", n)
		}
		return nil
	})
	r.awaitCheck(last)
}

// TestRollout_LastStandbyLosesItsCable: that says nothing against the edition, so the others keep it.
func TestRollout_LastStandbyLosesItsCable(t *testing.T) {
	fleet.Long(t)
	r := newRollouts(t, 5, gateToUnplug)
	last := fleet.Without(r.Standbys, r.canary())[0]
	r.apply(r.Leader, r.roomy(), 0, nil, "--no-wait")
	r.lastInItsGate(last)
	last.Unplug()
	r.outgrow()
	r.awaitValue("quota", "16MiB", last)
	last.Plug()
	r.awaitState("idle", "no rollout is in progress", r.Boards()...)
	r.awaitValue("quota", "128MiB", r.Boards()...)
	r.mustHaveRoom(r.Boards()...)
}

// TestRollout_SeatBeforeTheSecondTry: the second try waits for all voters, and the standby is needed as one of them.
func TestRollout_SeatBeforeTheSecondTry(t *testing.T) {
	fleet.Long(t)
	r := newRollouts(t, 5, func(p *fleet.Profile) { gateToUnplug(p); p.ReplaceAfter = fleet.ReplaceAfter })
	first, dead := r.canary(), r.Followers[0]
	last := fleet.Without(r.Standbys, first)[0]
	r.apply(r.Leader, r.with("max_txn_ops: 500"), 0, nil, "--no-wait")
	r.lastInItsGate(last)
	last.Unplug()
	first.PowerCut()
	dead.PowerCut()
	r.awaitValue("max_txn_ops", "128", last)
	last.Plug()
	rest := fleet.Without(r.Boards(), first, dead)
	r.Within(fleet.UntilReplaced).Await("the standby has the seat", rest, outside.Whole(3, 0))
	r.awaitState("idle", "no rollout is in progress", rest...)
	r.awaitValue("max_txn_ops", "500", rest...)
}

// TestRollout_LastVoterKeepsAnOutgrownQuota: the data grows in the gate of the last voter, where the edition then fails.
func TestRollout_LastVoterKeepsAnOutgrownQuota(t *testing.T) {
	fleet.Long(t)
	r := newRollouts(t, 3, littleRoom)
	last := r.Leader
	r.occupy(last, "127.0.0.1:4001")
	r.apply(last, r.roomy("local_endpoint: 127.0.0.1:4001"), 0, nil, "--no-wait")
	r.lastInItsGate(last)
	r.Leader = r.Followers[0]
	r.outgrow()
	r.awaitState("failed", "failed on "+last.Hostname, r.Boards()...)
	r.awaitValue("local_endpoint", `"127.0.0.1:2379"`, last)
	r.mustHaveRoom(r.Boards()...)
	r.apply(last, r.roomy(), 0, nil)
	r.Await("the hint has worked", r.Boards(), outside.SaysNothingOf("failed", "differ", "keeps"))
}

// TestRollout_LastVoterLosesItsCable: it goes back without knowing how large the data has become.
func TestRollout_LastVoterLosesItsCable(t *testing.T) {
	fleet.Long(t)
	r := newRollouts(t, 3, gateToUnplug)
	last := r.Leader
	r.apply(last, r.roomy("max_txn_ops: 500"), 0, nil, "--no-wait")
	r.lastInItsGate(last)
	r.Eventually("its member is back", r.Accepts(last, "back", "yes"))
	last.Unplug()
	r.Leader = r.Followers[0]
	r.outgrow()
	r.awaitValue("max_txn_ops", "128", last)
	last.Plug()
	r.awaitState("idle", "no rollout is in progress", r.Boards()...)
	r.awaitValue("max_txn_ops", "500", r.Boards()...)
	r.mustHaveRoom(r.Boards()...)
}

// TestRollout_WayBackKeepsAnOutgrownQuota: the edition really fails on the last standby, after the data has grown.
func TestRollout_WayBackKeepsAnOutgrownQuota(t *testing.T) {
	fleet.Long(t)
	r := newRollouts(t, 5, func(p *fleet.Profile) { littleRoom(p); p.ReplaceAfter = fleet.ReplaceAfter })
	first := r.canary()
	last := fleet.Without(r.Standbys, first)[0]
	r.occupy(last, "127.0.0.1:4001")
	r.Leader.WriteFile("/tmp/new.yaml", r.roomy("local_endpoint: 127.0.0.1:4001").YAML(), 0o600)
	said := make(chan string, 1)
	go func() {
		_, stderr, _ := r.Leader.Run(t.Context(), "profile", "apply", "/tmp/new.yaml", "--yes")
		said <- stderr
	}()
	r.lastInItsGate(last)
	r.outgrow()
	r.awaitState("failed", "failed on "+last.Hostname, r.Boards()...)
	if text := <-said; strings.Contains(text, "are back") || !strings.Contains(text, "did not go back") {
		t.Errorf("the command said:\n%s", text)
	}
	kept := fleet.Without(r.Boards(), last)
	r.Await("they say why they keep it", kept, outside.Says("keeps settings edition 1", "agent profile apply FILE"))
	r.awaitValue("quota", "128MiB", kept...)
	r.Await("the board with the old quota", r.Pick(last.Index), outside.Says("takes no seat", "etcd.quota"))

	dead := r.Followers[0]
	dead.PowerCut()
	rest := fleet.Without(r.Boards(), dead)
	r.Within(fleet.UntilReplaced).Await("the other standby has the seat", fleet.Without(rest, last), outside.Whole(3, 0))

	r.Start(dead)
	r.AwaitRoles("whole", r.Boards(), outside.Settled(3, 2))
	r.apply(first, r.roomy(), 0, nil)
	r.mustHaveRoom(r.Boards()...)
	r.Await("the hint has worked", r.Boards(), outside.SaysNothingOf("failed", "differ", "keeps", "no seat"))
}

const application = "127.0.0.1:8008"

func withCheck(p *fleet.Profile) { gateToCatch(p); p.RolloutCheck = "http://" + application + "/" }

// serve runs an application on each board, which is ready while works says so.
func (r *rollouts) serve(works func(context.Context, *boards.Board) bool) {
	for _, b := range r.Boards() {
		go http.Serve(r.occupy(b, application), http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
			if !works(q.Context(), b) {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
		}))
	}
}

// TestRollout_ApplicationStopsInTheGate: it stays down with the old settings too, so nobody goes back.
func TestRollout_ApplicationStopsInTheGate(t *testing.T) {
	fleet.Long(t)
	r := newRollouts(t, 5, withCheck)
	last := fleet.Without(r.Standbys, r.canary())[0]
	var stopped atomic.Bool
	r.serve(func(_ context.Context, b *boards.Board) bool { return b != last || !stopped.Load() })
	r.apply(r.Leader, r.with("max_txn_ops: 500"), 0, nil, "--no-wait")
	r.lastInItsGate(last)
	stopped.Store(true)
	r.awaitState("halted", last.Hostname, r.Boards()...)
	r.awaitState("halted", "is not healthy without it either: the check", last)
	r.awaitValue("max_txn_ops", "500", fleet.Without(r.Boards(), last)...)
	stopped.Store(false)
	r.awaitState("idle", "no rollout is in progress", r.Boards()...)
	r.awaitValue("max_txn_ops", "500", r.Boards()...)
}

// TestRollout_CheckWaitsForTheQuota: the database fills during a rollout that raises the quota, and the application
// works again only when all voters have it.
func TestRollout_CheckWaitsForTheQuota(t *testing.T) {
	fleet.Long(t)
	r := newRollouts(t, 4, withCheck)
	client := localClient(r.Fleet, r.Leader)
	var full atomic.Bool
	r.serve(func(ctx context.Context, _ *boards.Board) bool {
		if !full.Load() {
			return true
		}
		_, err := client.Put(ctx, "ready", "yes")
		return err == nil
	})
	r.apply(r.Leader, r.roomy(), 0, nil, "--no-wait")
	r.awaitCheck(r.Standbys[0])
	full.Store(true)
	hoard(r.Fleet, client)
	r.awaitValue("quota", "128MiB", r.Voters...)
	r.awaitState("idle", "no rollout is in progress", r.Boards()...)
	awaitWrites(r.Fleet, client)
}
