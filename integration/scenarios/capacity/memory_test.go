package capacity

import (
	"context"
	"fmt"
	"os"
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

// foundLimited founds a fleet of three voters whose boards have that much memory each.
func foundLimited(f *fleet.Fleet, memory int64) (fleet.Profile, fleet.Roles) {
	f.T.Helper()
	for _, b := range f.Boards() {
		b.LimitMemory(memory)
	}
	// The timing is the fleet's own, because boards under a full load answer late.
	return f.Found(fleet.Profile{Cluster: "lab", Boards: len(f.Boards()), Voters: 3, AutoTiming: true})
}

// rewrite puts one large key that many times, and compacts as it goes, so that the database stays below 50 MiB. A
// board near its limit crawls before anything is killed, so it must keep a third of its memory free.
func rewrite(f *fleet.Fleet, client *clientv3.Client, puts int) {
	f.T.Helper()
	value := strings.Repeat("x", fill.LargeValue)
	done, peak := 0, int64(0)
	f.Within(5*time.Minute).Eventually("a large key is rewritten", func(ctx context.Context) error {
		for done < puts {
			attempt, cancel := context.WithTimeout(ctx, 10*time.Second)
			put, err := client.Put(attempt, "large", value)
			if done++; err == nil && done%25 == 0 {
				_, err = client.Compact(attempt, put.Header.Revision)
			}
			cancel()
			f.MustNotRunOutOfMemory(fmt.Sprint("at put ", done))
			for _, b := range f.Boards() {
				if peak = max(peak, b.AnonymousMemory()); peak > fleet.SmallBoard*2/3 {
					f.T.Fatalf("at put %d, %s holds %d MiB", done, b.Hostname, peak>>20)
				}
			}
			if err != nil {
				done--
				return err
			}
		}
		return nil
	})
	f.T.Logf("the fullest board held %d MiB", peak>>20)
}

// TestMemory_LargeValueRewritten: a small database with far more bytes in its log than the boards have memory. Later
// one follower is behind a slow link, so that the leader queues messages for it, and then catches up by a snapshot.
func TestMemory_LargeValueRewritten(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3)
	_, c := foundLimited(f, fleet.SmallBoard)
	client := f.ClientOf(c.Leader)
	rewrite(f, client, 510)

	slow := c.Followers[0]
	slow.LimitLink(20_000_000)
	rewrite(f, client, 510)
	slow.LimitLink(0)
	f.SameData(c.Leader)

	for _, b := range f.Boards() {
		b.PowerCut()
	}
	f.Return(f.Boards()...)
	c = f.AwaitRoles("all have read their logs", f.Boards(), outside.Settled(3, 0))
	f.SameData(c.Leader)
	f.MustNotRunOutOfMemory("after the power cut")
}

// TestMemory_KillIsNamed: every board says that memory ran out, also when etcd is back. A plain SIGKILL is not taken
// for that.
func TestMemory_KillIsNamed(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	_, c := foundLimited(f, 256<<20)
	victim := c.Followers[0]
	replaced := func(pid int) {
		f.Eventually("another etcd runs", func(context.Context) error {
			if now := fleet.Etcds(victim); len(now) != 1 || now[0] == pid {
				return fmt.Errorf("etcd was process %d and is %v", pid, now)
			}
			return nil
		})
	}
	pid := fleet.Etcds(victim)[0]
	fleet.Signal(t, pid, syscall.SIGKILL)
	replaced(pid)
	f.Await("it is back", f.Boards(), outside.Settled(3, 1))
	f.Throughout("nobody speaks of memory", time.Second, f.Boards(), diagnosis.Lacks("memory"))

	// Another program takes the memory. The kernel picks etcd first, and then that program.
	pid = fleet.Etcds(victim)[0]
	if err := os.WriteFile(fmt.Sprintf("/proc/%d/oom_score_adj", pid), []byte("1000"), 0); err != nil {
		t.Fatal(err)
	}
	victim.Exec(t.Context(), "dd", "if=/dev/zero", "of=/dev/null", "bs=300M", "count=1")
	replaced(pid)
	f.Await("all name the board and the remedy", f.Boards(), outside.Settled(3, 1),
		diagnosis.Warns("memory", victim.Hostname, "MemoryMax"))
	diagnosis.Await(f.Within(fleet.UntilTold), "the same", f.Boards(), diagnosis.Finds("memory", victim.Hostname), diagnosis.Count("broken", 0))
}
