package integration

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/workload"
)

// localWriters are clients on the local endpoints of several boards.
type localWriters []*fleet.Writer

func writeOnEach(f *fleet.Fleet, on []*boards.Board) (all localWriters) {
	f.T.Helper()
	for _, b := range on {
		client, err := workload.Client(f.T.Context(), b.Dial, f.TLSOf(b), fleet.PutLimit,
			[]string{f.EnvOf(b, "ENDPOINTS")})
		if err != nil {
			f.T.Fatal(err)
		}
		w := &fleet.Writer{T: f.T, Writer: workload.Start(f.T, client,
			workload.Terms{Workers: 1, Pause: 100 * time.Millisecond, Limit: fleet.PutLimit})}
		f.Eventually("writes flow", w.Reaches(1))
		all = append(all, w)
	}
	return all
}

func (all localWriters) acknowledged() (n int) {
	for _, w := range all {
		n += w.Acknowledged()
	}
	return n
}

// stalls waits until all write steadily, and returns each one's longest stall since an event, the shortest first.
func (all localWriters) stalls(f *fleet.Fleet, event time.Time) (stalls []time.Duration) {
	f.T.Helper()
	for _, w := range all {
		f.Eventually("writes flow again", func(ctx context.Context) error { return w.UntilSteady(ctx, event) })
		stalls = append(stalls, w.GapBetween(event, time.Now()).Round(100*time.Millisecond))
	}
	slices.Sort(stalls)
	return stalls
}

func (all localWriters) stop() {
	for _, w := range all {
		w.Stop()
	}
}

// TestMoved_EachPairSwaps swaps the addresses of each kind of pair, with a client on every local endpoint. It prints
// their stalls: only a swap of two voters costs the quorum.
func TestMoved_EachPairSwaps(t *testing.T) {
	fleet.Long(t)
	f := fleet.New(t, 5)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 3})
	before, writers := f.Members(c.Leader), writeOnEach(f, f.Boards())
	for _, pair := range []struct {
		name string
		of   func() (one, other *boards.Board)
	}{
		{"two followers", func() (_, _ *boards.Board) { return c.Followers[0], c.Followers[1] }},
		{"the leader and a follower", func() (_, _ *boards.Board) { return c.Leader, c.Followers[0] }},
		{"the leader and a standby", func() (_, _ *boards.Board) { return c.Leader, c.Standbys[0] }},
		{"a follower and a standby", func() (_, _ *boards.Board) { return c.Followers[0], c.Standbys[0] }},
	} {
		one, other := pair.of()
		event, logged := time.Now(), f.Logged()
		f.SwapAddresses(one.Index, other.Index)
		f.Await("the agents have moved", f.Boards(), fleet.AtTheirAddresses(f.Boards()))
		f.AwaitMembers("the same members where the boards are now", c.Standbys[1], fleet.SameIDs(before),
			fleet.VotersAre(3), fleet.ListsOnly(c.Voters...))
		c = f.AwaitRoles("all are well", f.Boards(), outside.Settled(3, 2))
		t.Logf("%s swap: the clients stall for %v", pair.name, writers.stalls(f, event))
		for _, b := range []*boards.Board{one, other} {
			if !strings.Contains(f.LogsSince(logged)[b.Index-1], "another machine has this board's last address") {
				t.Errorf("%s swap: board %d waited for its address to come back", pair.name, b.Index)
			}
		}
	}
	writers.stop()
	f.MustKeep(0, f.Boards()...)
	f.MustNeverHaveHeld(f.Boards()...)
}
