package seats

import (
	"context"
	"testing"
	"time"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/integration/scenarios/internal/fill"
	"muster/internal/testtier"
)

// TestSeatBetter_SmallVoter lets the data outgrow a voter that is alone in its zone.
func TestSeatBetter_SmallVoter(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4).Within(3 * time.Minute)
	small, large := f.Board(3), f.Board(4)
	limitAllBut(f, small)
	p, _ := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, AutoTiming: true,
		Zones: "{a: [board1, board4], b: [board2], c: [board3]}"}, f.Pick(1, 2, 3)...)
	f.Join(p.YAML(), large)
	client := f.ClientOf(f.Board(1))
	fill.PileUp(f, client, "pile/", tooManyKeys)
	f.AwaitMembers("the large standby has the seat", f.Board(1), votersWith(large))
	f.Await("the small board stands by", f.Boards(), outside.Settled(3, 1),
		diagnosis.Warns("memory/standby", "board3", "128 MiB"))
	f.Eventually("new keys are taken", func(ctx context.Context) error { return takesNewKeys(ctx, client) })
	f.SameData(large)
}

// TestSeatBetter_SmallVoterByTheHint follows the warning before any write is refused.
func TestSeatBetter_SmallVoterByTheHint(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4).Within(3 * time.Minute)
	small, large := f.Board(3), f.Board(4)
	limitAllBut(f, small)
	p, _ := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, AutoTiming: true, HealthyFor: 2 * time.Second},
		f.Pick(1, 2, 3)...)
	f.Join(p.YAML(), large)
	fill.PileUp(f, f.ClientOf(f.Board(1)), "pile/", 43_000)
	const reseat, hint = "memory/larger-boards", "agent profile set never_vote=LIST"
	f.Await("all warn", f.Boards(), outside.Reports("memory/keys"), outside.Says("board3"))
	f.Within(fleet.Patience).Await("of a seat change", f.Boards(), diagnosis.Warns(reseat, "board3", hint),
		outside.SaysNothingOf("agent delete"))
	diagnosis.Await(f.Within(fleet.UntilTold), "the same", f.Boards(), diagnosis.Finds(reseat, "board3", hint),
		diagnosis.Count("broken", 0))
	f.Within(fleet.UntilRolledOut).Must(large, "agent", "profile", "set", "never_vote="+small.Hostname, "--yes")
	f.AwaitMembers("the large standby has the seat", f.Board(1), votersWith(large))
	f.Await("nobody warns", f.Boards(), outside.Settled(3, 1),
		diagnosis.Lacks("memory/keys", "memory/data", "memory/revisions", "memory/leases", "memory/quota", "memory/standby"))
}
