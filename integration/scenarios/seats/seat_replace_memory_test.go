package seats

import (
	"context"
	"fmt"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/integration/scenarios/internal/fill"
	"muster/internal/testtier"
)

// A member on a tiny board has new keys refused from 175,000 on.
const tinyBoard, largeBoard, tooManyKeys = 128 << 20, 2 << 30, 176_000

func limitAllBut(f *fleet.Fleet, tiny *boards.Board) {
	for _, b := range fleet.Without(f.Boards(), tiny) {
		b.LimitMemory(largeBoard)
	}
	tiny.LimitMemory(tinyBoard)
}

// takesNewKeys writes far more keys at once than a cluster at its limit accepts.
func takesNewKeys(ctx context.Context, client *clientv3.Client) error {
	for range 10 {
		var puts []clientv3.Op
		for i := range 64 {
			puts = append(puts, clientv3.OpPut(fmt.Sprint("new/", time.Now().UnixNano(), "/", i), "v"))
		}
		if _, err := client.Txn(ctx).Then(puts...).Commit(); err != nil {
			return err
		}
	}
	return nil
}

// TestSeatReplace_SmallStandby loses two voters in turn. The zones want the small standby for the first seat, and it is
// the only standby for the second. Then the owner follows the hint.
func TestSeatReplace_SmallStandby(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 5).Within(3 * time.Minute)
	stays, small, large := f.Board(1), f.Board(4), f.Board(5)
	limitAllBut(f, small)
	p, _ := f.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 3, AutoTiming: true, ReplaceAfter: fleet.ReplaceAfter,
		Zones: "{a: [board1, board5], b: [board2], c: [board3, board4]}"}, f.Pick(1, 2, 3)...)
	f.Join(p.YAML(), small, large)
	client := f.ClientOf(stays)
	fill.PileUp(f, client, "pile/", tooManyKeys)
	f.Await("two stand by", f.Boards(), outside.Settled(3, 2))

	boards.Vanish(f.Board(3))
	on := f.Pick(1, 2, 4, 5)
	f.AwaitMembers("the large standby has the seat", stays, votersWith(large))
	f.Eventually("new keys are taken", func(ctx context.Context) error { return takesNewKeys(ctx, client) })
	const tooSmall = "memory/standby"
	f.Await("all name the small board", on, outside.Settled(3, 1), diagnosis.Warns(tooSmall, "board4", "128 MiB"),
		outside.SaysNothingOf("agent delete"))
	diagnosis.Await(f.Within(fleet.UntilTold), "the same", on, diagnosis.Finds(tooSmall, "board4", "128 MiB"))

	before := f.Members(stays)
	boards.Vanish(f.Board(2))
	on = f.Pick(1, 4, 5)
	f.Await("a voter is missed", on, outside.MayFail(0, "board2"))
	f.ThroughoutMembers("it keeps its seat", 2*fleet.ReplaceAfter, stays, fleet.SameIDs(before))
	f.Eventually("new keys are still taken", func(ctx context.Context) error { return takesNewKeys(ctx, client) })

	small.PowerCut()
	small.LimitMemory(largeBoard)
	f.Return(small)
	f.Await("with more memory it votes", on, outside.Settled(3, 0), diagnosis.Lacks(tooSmall))
	f.SameData(stays)
	f.MustNotRunOutOfMemory("at the end")
}
