package founding

import (
	"context"
	"errors"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/firststart"
	"muster/internal/testtier"
)

// failover is how long a put through the local endpoint may take to succeed after its member has lost its power: the
// board is found out by gossip, and there may be an election.
const failover = 15 * time.Second

func TestJoinStandby(t *testing.T) {
	limits := testtier.Timed(t)
	f := fleet.New(t, 4)
	yaml := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 4, Voters: 3,
		Seeds: []string{f.Board(1).Address()}}.YAML()
	voters, standby := f.Pick(1, 2, 3), f.Board(4)
	f.Join(yaml, voters...)
	id := f.Await("three of four found", voters, outside.Settled(3, 0))[0].ClusterID()
	f.Join(yaml, standby)
	f.Await("the fourth stands by", f.Boards(), outside.Settled(3, 1), outside.OneCluster(id), outside.SeesAlive(4))
	if pids := fleet.Etcds(standby); len(pids) != 0 {
		t.Errorf("etcd runs on the standby: %v", standby.Processes())
	}
	f.Etcdctl(standby, "put", "written", "through the standby")
	f.MustHold(standby, "written", "through the standby")

	client := f.LocalClient(standby)
	used := f.MemberBehind(client)
	t.Logf("the client on the standby uses board %d, which loses its power now", used.Index)
	boards.Vanish(used)
	cut := time.Now()
	f.Eventually("agent etcdctl put on the standby", func(ctx context.Context) error {
		if _, stderr, code := standby.Run(ctx, "etcdctl", "put", "written", "meanwhile"); code != 0 {
			return errors.New(stderr)
		}
		return nil
	})
	f.Eventually("a put of the client that was there before", func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, fleet.PutLimit)
		defer cancel()
		_, err := client.Put(ctx, "written", "later")
		return err
	})
	limits.AtMost("until both puts succeeded", time.Since(cut), failover)
	f.MustHold(standby, "written", "later")

	used.Plug()
	f.Start(used)
	f.Await("all are back", f.Boards(), outside.Settled(3, 1), outside.OneCluster(id))
	f.MustNeverHaveHeld(f.Boards()...)
}

// TestJoinSeated_LosesPower cuts a new board's power in the middle of its first start into a seat.
func TestJoinSeated_LosesPower(t *testing.T) {
	f := fleet.New(t, 4)
	yaml := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 4, Voters: 3,
		Seeds: []string{f.Board(1).Address()}}.YAML()
	for _, moment := range firststart.Moments {
		t.Run(moment.Name, func(t *testing.T) {
			if moment.Name != firststart.Moments[1].Name {
				testtier.Long(t)
			}
			f := f.In(t)
			for n := 1; ; n++ {
				f.StartOver()
				before := f.Logged()
				f.Join(yaml, f.Boards()...)
				c := f.AwaitRoles("founded", f.Boards(), outside.Settled(3, 1))
				w := f.Write(c.Voters...)
				gone, late := c.Followers[0], c.Standbys[0]
				list := f.RemoveMember(gone, true)
				f.Poll(time.Millisecond, func() bool { return moment.Seen(late) })
				late.PowerCut()
				under := f.FirstStart(late).UnderWay()
				t.Logf("attempt %d: the power cut fell into the first start: %v", n, under)
				f.Start(late)
				on := fleet.Without(f.Boards(), gone)
				f.Await("the new board is the third voter", on, outside.Settled(3, 0),
					outside.OneCluster(list.Cluster()))
				f.AwaitMembers("listed", late, fleet.VotersAre(3), fleet.ListsOnly(on...),
					fleet.ClusterIs(list.Cluster()))
				w.Stop()
				if file := f.FirstStart(late); !file.Born || file.Intent.Do != "" {
					t.Errorf("board.json %+v after the start: want born and no intent", file)
				}
				gone.Plug()
				f.MustNotHaveHeldSince(before)
				switch {
				case under:
					return
				case n == firststart.Attempts:
					t.Fatalf("the power cut never fell into the first start, in %d attempts", n)
				}
			}
		})
	}
}
