package seats

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/rollout"
	"muster/internal/testtier"
)

func TestLeave_Follower(t *testing.T) {
	testtier.Long(t)
	leave(t, func(c fleet.Roles) *boards.Board { return c.Followers[0] })
}

func TestLeave_Leader(t *testing.T) {
	leave(t, func(c fleet.Roles) *boards.Board { return c.Leader })
}

// leave lets a voter leave: a standby takes its seat, it stays out until it is told to join again.
func leave(t *testing.T, choose func(fleet.Roles) *boards.Board) {
	f := fleet.New(t, 4)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	before := f.Members(c.Leader)
	w := f.Write(c.Voters...)
	b := choose(c)
	on := fleet.Without(f.Boards(), b)
	f.Must(b, "agent", "leave", "--yes")
	w.Follow(on...)
	f.Await("the standby has its seat", on, outside.Settled(3, 0), outside.OneCluster(before.Cluster()))
	f.AwaitMembers("listed", on[0], fleet.VotersAre(3), fleet.ListsOnly(on...), fleet.ClusterIs(before.Cluster()))
	f.MustHaveArchived(b, 0, "leave")
	if pids := fleet.Etcds(b); len(pids) != 0 {
		t.Errorf("etcd still runs on the board that left: %v", b.Processes())
	}
	if len(b.Processes()) > 0 {
		f.Await("it says that it has left", []*boards.Board{b}, outside.InState("leave"))
	}
	w.Stop()

	b.PowerCut()
	f.Join(p.YAML(), b)
	f.Await("it stands by after it was told to join", f.Boards(), outside.Settled(3, 1),
		outside.OneCluster(before.Cluster()))
	f.AwaitMembers("still", on[0], fleet.VotersAre(3), fleet.ListsOnly(on...))
	f.MustNeverHaveHeld(f.Boards()...)
	f.SameData(on[0])
}

// TestLeave_TheMemberBehindAnEndpoint: clients on another board reach the next member while theirs is still listed.
func TestLeave_TheMemberBehindAnEndpoint(t *testing.T) {
	testtier.Long(t)
	limits := testtier.Timed(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	client := f.LocalClient(c.Standbys[0])
	used := f.MemberBehind(client)
	first, err := client.MemberList(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	leaves := first.Header.MemberId
	used.Start("leave", "--yes")
	f.Eventually("another member answers", func(ctx context.Context) error {
		list, err := client.MemberList(ctx, clientv3.WithSerializable())
		if err != nil {
			return err
		}
		if list.Header.MemberId == leaves {
			return errors.New("still the one that leaves")
		}
		// The clients have only a second to move, which a busy machine can miss.
		listed := slices.ContainsFunc(list.Members, func(m *etcdserverpb.Member) bool { return m.ID == leaves })
		if limits.Apply() && !listed {
			t.Error("the client was moved only after its member was removed")
		}
		return nil
	})
	f.Await("the standby has its seat", fleet.Without(f.Boards(), used), outside.Settled(3, 0))
}

func TestLeave_RefusedForTheQuorum(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	before := f.Members(c.Leader)
	boards.Vanish(c.Followers[0])
	on := fleet.Without(f.Boards(), c.Followers[0])
	f.Await("the others see that it is gone", on, outside.SeesAlive(2))
	for _, b := range on {
		f.MustRefuse(b, 5, "agent", "leave", "--yes")
	}
	f.AwaitMembers("nothing changed", c.Leader, fleet.SameIDs(before))
	f.Return(c.Followers[0])
	f.Await("all are back", f.Boards(), outside.Settled(3, 0), outside.OneCluster(before.Cluster()))
	f.MustKeep(0, f.Boards()...)
}

// TestLeave_RefusedOnceItHasTheLock: the board would take the rollout lock with it.
func TestLeave_RefusedOnceItHasTheLock(t *testing.T) {
	testtier.Extended(t)
	r := rollout.New(t, 4, func(p *fleet.Profile) { p.HealthyFor = 15 * time.Second })
	canary := r.Canary()
	r.Apply(r.Leader, r.With("max_txn_ops: 500"), 0, nil, "--no-wait")
	r.AwaitCheck(canary)
	r.Expect(canary, 5, []string{"in the middle of a rollout", "again when the board has finished"}, "leave", "--yes")
	r.Eventually("it leaves once it has released the rollout lock", func(ctx context.Context) error {
		if _, said, code := canary.Run(ctx, "leave", "--yes"); code != 0 {
			return errors.New(said)
		}
		return nil
	})
	r.AwaitValue("max_txn_ops", "500", r.Voters...)
}

// TestLeave_WithdrawnAfterAPowerCut cuts the power while the board waits for its clients, before the member is removed.
func TestLeave_WithdrawnAfterAPowerCut(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	before, b := f.Members(c.Leader), c.Followers[0]
	b.Start("leave", "--yes")
	f.Await("it has begun to leave", []*boards.Board{b}, outside.InState("leave"))
	b.PowerCut()
	if fleet.SameIDs(before)(f.Members(c.Leader)) != nil {
		t.Skip("this machine was too slow to cut the power before the removal")
	}
	b.Start("run")
	f.Await("it is a voter again", f.Boards(), outside.Settled(3, 0), outside.OneCluster(before.Cluster()))
	f.Await("it no longer leaves", []*boards.Board{b}, outside.InState("restart"))
	f.AwaitMembers("nothing changed", c.Leader, fleet.SameIDs(before))
	f.MustKeep(0, f.Boards()...)
	if events := f.Must(b, "agent", "events"); !strings.Contains(events, "Withdrawing") {
		t.Errorf("no event records the withdrawal:\n%s", events)
	}
}
