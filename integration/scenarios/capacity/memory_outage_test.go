package capacity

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

// TestMemory_KilledAtEachStart has a deletion in the log that no voter can apply, as an older release leaves it. Here
// the members accept it because they have started with far more memory.
func TestMemory_KilledAtEachStart(t *testing.T) {
	testtier.Extended(t)
	const memory, keys = 256 << 20, 350_000
	down := func(t *testing.T) (*fleet.Fleet, fleet.Roles) {
		f := fleet.New(t, 4).Within(3 * time.Minute)
		_, c := foundLimited(f, 64*memory)
		client := f.ClientOf(c.Leader)
		f.Etcdctl(c.Leader, "put", "kept", "yes")
		f.Must(c.Standbys[0], "agent", "snapshot", "save", "/var/lib/lab.db")
		fill.PileUp(f, client, "pile/", keys)
		for _, b := range f.Boards() {
			b.LimitMemory(memory)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		_, err := client.Delete(ctx, "pile/", clientv3.WithPrefix())
		t.Logf("the deletion: %v", err)
		f.Eventually("every voter is killed again", func(context.Context) error {
			for _, b := range c.Voters {
				if b.OOMKills() < 2 {
					return fmt.Errorf("%d kills on %s", b.OOMKills(), b.Hostname)
				}
			}
			return nil
		})
		named := diagnosis.OutageIs(t.Context(), f.Boards(), func(o diagnosis.Outage) bool { return o.Cause == "memory" })
		f.Await("all name the cause", f.Boards(), named)
		diagnosis.Await(f.Within(fleet.UntilTold), "the same", f.Pick(c.Leader.Index, c.Standbys[0].Index),
			diagnosis.Finds("quorum/memory", "MemoryMax"), diagnosis.Count("broken", 1))
		f.Throughout("also while etcd starts", 10*time.Second, f.Boards(), named, diagnosis.Lacks("quorum/port", "quorum/apart"))
		return f, c
	}
	t.Run("more memory for one start", func(t *testing.T) {
		f, c := down(t)
		for _, b := range c.Voters {
			b.LimitMemory(4 * memory)
		}
		f.Await("the cluster is back", f.Boards(), outside.Settled(3, 1))
		if out, said, code := c.Standbys[0].Run(t.Context(), "delete", "--yes", "--compact", "pile/"); code != 0 {
			t.Fatalf("exit code %d: %s%s", code, out, said)
		}
		for _, b := range c.Voters {
			b.PowerCut()
			b.LimitMemory(memory)
		}
		f.Return(c.Voters...)
		f.Await("the former memory is enough", f.Boards(), outside.Settled(3, 1), diagnosis.Lacks("memory"))
		f.MustHold(c.Leader, "kept", "yes")
	})
	t.Run("a snapshot", func(t *testing.T) {
		f, c := down(t)
		for _, b := range c.Voters {
			f.StopAgent(b)
			f.Must(b, "mv", fleet.StateDir+"etcd", "/var/lib/muster-etcd.old")
		}
		run := func(b *boards.Board, args ...string) {
			f.Eventually(args[0], func(ctx context.Context) error {
				if out, said, code := b.Run(ctx, args...); code != 0 {
					return fmt.Errorf("exit code %d: %s%s", code, out, said)
				}
				return nil
			})
		}
		for _, b := range c.Voters {
			f.Start(b)
			run(b, "yield", "--yes")
		}
		run(c.Standbys[0], "recover", "--yes", "--from", "/var/lib/lab.db")
		f.Await("there is a new cluster", f.Boards(), outside.Whole(3, 1))
		f.MustHold(c.Leader, "kept", "yes")
	})
}
