package capacity

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/atonce"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/fill"
)

var checkSizing = flag.Bool("sizing", false, "check the table of docs/start/sizing.md, which takes minutes")

// sizingRow is a row of the table: memory in MiB, database in MB, thousands of keys.
var sizingRow = regexp.MustCompile(`(?m)^\| (\d+) MiB \| (\d+) MB \| (\d+) 000 \|`)

// TestSizing gives a fleet the memory and the data of each row of the table, once as small and once as large values,
// and does all that the page promises.
func TestSizing(t *testing.T) {
	page, err := os.ReadFile("../../../docs/start/sizing.md")
	rows := sizingRow.FindAllStringSubmatch(string(page), -1)
	if len(rows) == 0 {
		t.Fatalf("docs/start/sizing.md has no table: %v", err)
	}
	if !*checkSizing {
		t.Skip("`make sizing` runs it")
	}
	for _, row := range rows {
		number := func(i int) int { n, _ := strconv.Atoi(row[i]); return n }
		memory, database, keys := int64(number(1))<<20, number(2)*1_000_000, number(3)*1000
		// The database takes about 140 bytes for a key beyond its value.
		t.Run(row[1]+"MiB/small", func(t *testing.T) { trySizing(t, memory, keys, database/keys-140) })
		t.Run(row[1]+"MiB/large", func(t *testing.T) { trySizing(t, memory, database/fill.LargeValue, fill.LargeValue) })
	}
}

const sizingPrefix = "/data/"

// sizingRun is a fleet with limited memory and the data of one row.
type sizingRun struct {
	*fleet.Fleet
	profile fleet.Profile
	roles   fleet.Roles
	client  *clientv3.Client // of the leader
	memory  int64            // of each board; 0: only a kill counts as a failure
	keys    int
	value   string
}

func trySizing(t *testing.T, memory int64, keys, valueBytes int) {
	f := fleet.New(t, 3).Within(5 * time.Minute)
	r := &sizingRun{Fleet: f, memory: memory, keys: keys, value: strings.Repeat("x", valueBytes)}
	r.profile, r.roles = foundLimited(r.Fleet, memory)
	r.client = r.ClientOf(r.roles.Leader)
	r.step("fill", r.fill)
	r.step("range reads", r.read)
	r.step("defragmentation", func() {
		r.Eventually("a member is defragmented", func(ctx context.Context) error {
			_, err := r.client.Defragment(ctx, r.client.Endpoints()[0])
			return err
		})
	})
	const file = "/var/lib/lab.db"
	r.step("snapshot and rehearsal", func() {
		r.agent("snapshot", "save", file)
		name, _, _ := strings.Cut(r.agent("snapshot", "save"), ":")
		r.agent("snapshot", "rehearse", name)
	})
	r.step("restore", func() {
		r.Eventually("all keys are deleted", func(ctx context.Context) error {
			_, err := r.client.Delete(ctx, sizingPrefix, clientv3.WithPrefix())
			return err
		})
		r.compact()
		r.agent("restore", "--yes", "--missing", file)
		r.mustHaveAllKeys()
	})
	r.step("recovery", r.recover)
	r.step("many large writes", r.burst)
	r.step("new fleet from the snapshot", func() { r.refound(file) })
}

// step runs one step, which must not cost a process or come close to that, and logs the peak of the fullest board.
// Garbage counts, because the kernel does not wait for a collection. The page cache does not.
func (r *sizingRun) step(name string, do func()) {
	r.T.Helper()
	ctx, stop := context.WithCancel(r.T.Context())
	var peak int64
	var sampler sync.WaitGroup
	sampler.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
			for _, b := range r.Boards() {
				peak = max(peak, b.AnonymousMemory())
			}
		}
	})
	defer func(begun time.Time) {
		stop()
		sampler.Wait()
		r.T.Logf("%s: at most %d MiB, %v", name, peak>>20, time.Since(begun).Round(time.Second))
		r.MustNotRunOutOfMemory(name)
		if r.memory > 0 && peak > r.memory*15/16 {
			r.T.Errorf("%s: a board has nearly run out of memory, with %d of %d MiB", name, peak>>20, r.memory>>20)
		}
	}(time.Now())
	do()
}

// agent runs a verb on the first leader's board, with more patience than Must has.
func (r *sizingRun) agent(args ...string) string {
	r.T.Helper()
	out, why, code := r.roles.Leader.Run(r.T.Context(), args...)
	if code != 0 {
		r.T.Fatalf("agent %v: exit code %d: %s%s", args, code, out, why)
	}
	return out
}

func sizingKey(n int) string { return fmt.Sprintf("%s%014d", sizingPrefix, n) }

func (r *sizingRun) fill() {
	batch := min(128, max(1, 1<<20/len(r.value)))
	from := 0
	r.Eventually("all keys are written", func(ctx context.Context) error {
		for ; from < r.keys; from += batch {
			var puts []clientv3.Op
			for n := from; n < min(from+batch, r.keys); n++ {
				puts = append(puts, clientv3.OpPut(sizingKey(n), r.value))
			}
			if _, err := r.client.Txn(ctx).Then(puts...).Commit(); err != nil {
				return err
			}
		}
		return nil
	})
	status, err := r.client.Status(r.T.Context(), r.client.Endpoints()[0])
	if err != nil {
		r.T.Fatal(err)
	}
	r.T.Logf("%d values of %d bytes make a database of %d MB", r.keys, len(r.value), status.DbSizeInUse/1_000_000)
}

// read has four clients at once ask one member for everything, which it may refuse, and then for a third.
func (r *sizingRun) read() {
	get := func(keys int) (served bool, err error) {
		got, err := r.client.Get(r.T.Context(), sizingPrefix, clientv3.WithPrefix(), clientv3.WithLimit(int64(keys)))
		if err != nil && strings.Contains(err.Error(), "Read fewer keys at a time") {
			return false, nil
		}
		if err == nil && len(got.Kvs) != keys {
			err = fmt.Errorf("%d keys, want %d", len(got.Kvs), keys)
		}
		return true, err
	}
	for _, keys := range []int{r.keys, r.keys / 3} {
		served, err := atonce.Ask(slices.Repeat([]int{keys}, 4), get)
		r.T.Logf("reads of %d keys were served: %v", keys, served)
		if err != nil || keys < r.keys && slices.Contains(served, false) {
			r.T.Fatalf("read %d keys: %v", keys, err)
		}
	}
}

func (r *sizingRun) compact() {
	r.Eventually("the history is compacted", func(ctx context.Context) error {
		now, err := r.client.Get(ctx, "any")
		if err == nil {
			_, err = r.client.Compact(ctx, now.Header.Revision, clientv3.WithCompactPhysical())
		}
		if errors.Is(err, rpctypes.ErrCompacted) {
			return nil
		}
		return err
	})
}

func (r *sizingRun) mustHaveAllKeys() {
	r.Eventually("all keys are there", func(ctx context.Context) error {
		got, err := r.client.Get(ctx, sizingPrefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
		if err == nil && got.Count != int64(r.keys) {
			err = fmt.Errorf("%d keys, want %d", got.Count, r.keys)
		}
		return err
	})
}

// recover makes a new cluster from one member, so the two others each receive the whole database.
func (r *sizingRun) recover() {
	for _, b := range r.roles.Followers {
		b.PowerCut()
	}
	for _, b := range r.roles.Followers {
		b.Wipe()
		r.Start(b)
	}
	r.Await("the quorum is lost", r.Pick(r.roles.Leader.Index), outside.InState("lost-quorum"))
	r.MayRecover(r.roles.Leader)
	r.agent("recover", "--yes")
	r.Await("three voters", r.Boards(), outside.Settled(3, 0))
	r.mustHaveAllKeys()
}

// burst sends 150 large values at once, spread over the members. Some may be refused as too many.
func (r *sizingRun) burst() {
	client, value := r.ClientOf(r.Boards()...), strings.Repeat("x", fill.LargeValue)
	taken, err := atonce.Ask(slices.Repeat([]string{"burst"}, 150), func(key string) (bool, error) {
		_, err := client.Put(r.T.Context(), key, value)
		if errors.Is(err, rpctypes.ErrTooManyRequests) {
			return false, nil
		}
		return true, err
	})
	if err != nil || !slices.Contains(taken, true) {
		r.T.Fatalf("writes at once: %v, taken: %v", err, taken)
	}
}

func (r *sizingRun) refound(file string) {
	snapshot, err := r.roles.Leader.ReadFile(file)
	if err != nil {
		r.T.Fatal(err)
	}
	r.StartOver()
	for _, b := range r.Boards() {
		b.WriteFile("/etc/muster/restore.db", snapshot, 0o640)
	}
	r.Join(r.profile.YAML(), r.Boards()...)
	r.roles = r.AwaitRoles("a new cluster", r.Boards(), outside.Settled(3, 0))
	r.client = r.ClientOf(r.roles.Leader)
	r.mustHaveAllKeys()
}
