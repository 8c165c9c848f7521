package disks

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/endpoint"
	"muster/integration/workload"
	"muster/internal/testtier"
)

// TestDamaged_LeaderIsCutOffMeanwhile cuts the leader off at two moments of a damaged voter's replacement, with a
// client on every local endpoint. Before the promotion the leader is one of two voters, and writes must wait for it.
// From the promotion on they must not.
func TestDamaged_LeaderIsCutOffMeanwhile(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 5)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 3})
	writers := endpoint.WriteOnEach(f, f.Boards())
	damage := func() (member uint64) {
		b := c.Followers[0]
		member = f.Members(c.Leader).IDOf(b)
		b.PowerCut()
		f.EditLog(b, fleet.FlipBit)
		f.Start(b)
		return member
	}

	// A learner that cannot reach the voters stays one, as it would with a large database or a slow card.
	for _, b := range fleet.Without(f.Boards(), c.Leader, c.Followers[1]) {
		for _, voter := range []*boards.Board{c.Leader, c.Followers[1]} {
			f.Drop(b.Index, voter.Index, 2380)
		}
	}
	untilReplaced(f, c.Followers[1], damage(), true)
	c.Leader.Unplug()
	f.Heal()
	f.Await("the other voter names the cause", c.Followers[1:], outside.InState("lost-quorum"))
	before := writers.Acknowledged()
	f.Show("with a learner and without the leader", c.Followers[1])
	if more := writers.Acknowledged() - before; more > 0 {
		t.Errorf("%d puts were acknowledged by one of two voters", more)
	}
	c.Leader.Plug()
	c = f.Within(fleet.UntilReplaced).AwaitRoles("three voters again", f.Boards(), outside.Settled(3, 2))

	untilReplaced(f, c.Followers[1], damage(), false)
	event := time.Now()
	c.Leader.Unplug()
	others := slices.Delete(slices.Clone(writers), c.Leader.Index-1, c.Leader.Index)
	t.Logf("cut off at the promotion: the other boards' clients stall for %v", others.Stalls(f, event))
	c.Leader.Plug()
	f.Await("three voters again", f.Boards(), outside.Settled(3, 2))
	writers.Stop()
}

// untilReplaced returns as soon as a voter's own list has three members without the old one, and a learner or none.
func untilReplaced(f *fleet.Fleet, voter *boards.Board, old uint64, learner bool) {
	f.T.Helper()
	client, err := workload.Client(f.T.Context(), f.Dial, f.TLSOf(voter), fleet.PutLimit,
		fleet.ClientURLs([]*boards.Board{voter}))
	if err != nil {
		f.T.Fatal(err)
	}
	defer client.Close()
	replaced := func(ctx context.Context) error {
		list, err := client.MemberList(ctx)
		if err != nil {
			return err
		}
		learns := false
		for _, m := range list.Members {
			if m.ID == old {
				return errors.New("the damaged member is listed")
			}
			learns = learns || m.IsLearner
		}
		if len(list.Members) != 3 || learns != learner {
			return fmt.Errorf("the members are %v", list.Members)
		}
		return nil
	}
	ctx, cancel := context.WithTimeout(f.T.Context(), fleet.UntilReplaced)
	defer cancel()
	for err := replaced(ctx); err != nil; err = replaced(ctx) {
		if ctx.Err() != nil {
			f.T.Fatalf("member %x is not replaced: %v", old, err)
		}
		time.Sleep(10 * time.Millisecond)
	}
}
