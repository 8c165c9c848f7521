package capacity

import (
	"context"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/integration/scenarios/internal/fill"
	"muster/internal/testtier"
)

// TestMemory_WarnsFirst fills a fleet with one small voter, and ends each warning from the standby.
func TestMemory_WarnsFirst(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 4).Within(2 * time.Minute)
	small, standby := f.Board(1), f.Board(4)
	small.LimitMemory(256 << 20)
	standby.LimitMemory(128 << 20)
	f.Board(2).LimitMemory(2 << 30)
	f.Board(3).LimitMemory(2 << 30)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, AutoTiming: true, HealthyFor: 2 * time.Second},
		f.Pick(1, 2, 3)...)
	f.Join(p.YAML(), standby)
	quiet := func() {
		t.Helper()
		f.Await("nobody warns", f.Boards(), outside.Settled(3, 1),
			diagnosis.Lacks("memory/keys", "memory/data", "memory/revisions", "memory/leases", "memory/quota", "memory/clients"))
	}
	quiet()
	fits := diagnosis.Passes("capacity", "100000 keys", "50 MiB", "256 MiB", "board1", "etcd.quota")
	diagnosis.Await(f.Within(fleet.UntilTold), "what fits", f.Boards(), fits, diagnosis.Count("broken", 0))

	client := f.ClientOf(c.Voters...)
	for i := range 63 {
		f.Eventually("a large value is written", func(ctx context.Context) error {
			_, err := client.Put(ctx, fmt.Sprint("large/", i), strings.Repeat("x", fill.LargeValue))
			return err
		})
	}
	f.Await("all warn of data and quota", f.Boards(), diagnosis.Warns("memory/data", "80%", "50 MiB", "board1"),
		diagnosis.Warns("memory/quota", "etcd.quota", "50MiB"))
	p.Quota = "50MiB"
	standby.WriteFile("/tmp/new.yaml", p.YAML(), 0o600)
	f.Within(fleet.UntilRolledOut).Must(standby, "agent", "profile", "apply", "/tmp/new.yaml", "--yes")
	f.Await("the quota fits", f.Boards(), outside.Settled(3, 1), diagnosis.Lacks("memory/quota"))
	f.Must(standby, "agent", "delete", "--yes", "--compact", "large/")
	quiet()

	fill.PileUp(f, client, "pile/", 140_000)
	f.Await("all warn of the keys", f.Boards(), diagnosis.Warns("memory/keys", "100000 keys", "board1"),
		diagnosis.Warns("memory/few-larger-boards", "board1"),
		outside.SaysNothingOf("agent delete"))
	diagnosis.Await(f.Within(fleet.UntilTold), "the same", f.Boards(), diagnosis.Finds("memory/keys", "100000 keys", "board1"), diagnosis.Count("broken", 0))
	// A large board refuses on behalf of the small one, also with a new etcd.
	large := f.ClientOf(f.Board(2))
	refuses := func(ctx context.Context) error {
		_, err := large.Delete(ctx, "pile/", clientv3.WithPrefix())
		if err == nil {
			t.Fatal("all keys were deleted at once")
		} else if strings.Contains(err.Error(), "agent delete") {
			return nil
		}
		return err
	}
	f.Eventually("one large deletion is refused", refuses)
	fleet.Signal(t, fleet.Etcds(f.Board(2))[0], syscall.SIGKILL)
	f.Eventually("and after a restart", refuses)
	f.Must(standby, "agent", "delete", "--yes", "--compact", "pile/")
	quiet()
	f.MustNotRunOutOfMemory("at the end")
}

// TestMemory_DeleteInPieces deletes three times the documented keys, and loses the leader meanwhile.
func TestMemory_DeleteInPieces(t *testing.T) {
	testtier.Extended(t)
	const keys = 600_000
	f := fleet.New(t, 4).Within(5 * time.Minute)
	_, c := foundLimited(f, fleet.SmallBoard)
	f.Etcdctl(c.Leader, "put", "pile0", "stays")
	fill.PileUp(f, f.ClientOf(c.Leader), "pile/", keys)
	c = f.AwaitRoles("all are at rest", f.Boards(), outside.Settled(3, 1))
	client, begun := f.ClientOf(c.Followers...), time.Now()
	deletion := c.Standbys[0].Start("delete", "--yes", "--compact", "pile/")
	f.Eventually("the first key is gone", func(ctx context.Context) error {
		if r, err := client.Get(ctx, "pile/0000000"); err != nil || r.Count > 0 {
			return fmt.Errorf("it is not: %v", err)
		}
		return nil
	})
	c.Leader.PowerCut()
	if code, err := deletion.Wait(t.Context()); code != 0 || err != nil {
		t.Fatalf("exit code %d, %v", code, err)
	}
	t.Logf("%d keys took %v", keys, time.Since(begun))
	r, err := client.Get(t.Context(), "pile", clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err != nil || r.Count != 1 {
		t.Errorf("left: %v, %v", r, err)
	}
	f.MustNotRunOutOfMemory("after the deletion")
}
