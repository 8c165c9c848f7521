package etcd

import (
	"errors"
	"fmt"
	"iter"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// putMany writes the keys PREFIX0000, PREFIX0001 … with one value, and returns them as "key=value".
func putMany(t *testing.T, c *Client, prefix string, n int, value string) (all []string) {
	t.Helper()
	var puts []clientv3.Op
	for i := range n {
		key := fmt.Sprintf("%s%04d", prefix, i)
		puts, all = append(puts, clientv3.OpPut(key, value)), append(all, key+"="+value)
	}
	for chunk := range slices.Chunk(puts, min(128, 1+1<<20/len(value)/2)) {
		if _, err := c.c.Txn(t.Context()).Then(chunk...).Commit(); err != nil {
			t.Fatal(err)
		}
	}
	return all
}

// readWhile reads keys as "key=value", and calls meanwhile after each one.
func readWhile(keys iter.Seq2[Key, error], meanwhile func(read int)) (all []string, _ error) {
	for k, err := range keys {
		if err != nil {
			return all, err
		}
		all = append(all, fmt.Sprintf("%s=%s", k.Name, k.Value))
		meanwhile(len(all))
	}
	return all, nil
}

func TestKeys(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	spawnAll(t, cs)
	c := dial(t, cs...)
	do := func(t *testing.T, ops ...clientv3.Op) int64 {
		t.Helper()
		r, err := c.c.Txn(t.Context()).Then(ops...).Commit()
		if err != nil {
			t.Fatal(err)
		}
		return r.Header.GetRevision()
	}
	compact := func(t *testing.T, ops ...clientv3.Op) {
		t.Helper()
		if _, err := c.c.Compact(t.Context(), do(t, ops...)); err != nil {
			t.Fatal(err)
		}
	}
	for _, prefix := range []string{"", "given/", "present/"} {
		t.Run("all pages are of one revision under a writer: "+prefix, func(t *testing.T) {
			want, revision := putMany(t, c, prefix, 3000, "old"), int64(0)
			if prefix == "given/" {
				revision = do(t)
			}
			got, err := readWhile(c.Keys(t.Context(), prefix, revision), func(read int) {
				if read%500 == 1 {
					do(t, clientv3.OpPut(prefix+"2999", "new"), clientv3.OpPut(fmt.Sprint(prefix, "created", read), ""),
						clientv3.OpDelete(prefix+"2998"))
				}
			})
			if err != nil || !slices.Equal(got, want) {
				t.Errorf("%d keys, the last %q, %v; want %d as they were", len(got), got[max(0, len(got)-9):], err,
					len(want))
			}
		})
	}
	t.Run("a compaction ends the read", func(t *testing.T) {
		putMany(t, c, "ended/", 3000, "old")
		_, err := readWhile(c.Keys(t.Context(), "ended/", 0), func(read int) {
			if read == 1 {
				compact(t, clientv3.OpPut("ended/2999", "new"))
			}
		})
		if !errors.Is(err, rpctypes.ErrCompacted) {
			t.Errorf("%v, want ErrCompacted", err)
		}
	})
	t.Run("live keys go on after a compaction", func(t *testing.T) {
		want := putMany(t, c, "live/", 3000, "old")
		want[2999] = "live/2999=new"
		got, err := readWhile(c.LiveKeys(t.Context(), "live/", 0), func(read int) {
			if read%500 == 1 {
				compact(t, clientv3.OpPut("live/2999", "new"))
			}
		})
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%d keys, %v; want each of %d once", len(got), err, len(want))
		}
	})
	t.Run("large values behind small ones come in small pages", func(t *testing.T) {
		c := dial(t, cs...)
		c.timeout = time.Minute // etcd reads 48 MiB for the page that is dropped, which takes long on a busy machine
		n := len(putMany(t, c, "sized/a", 300, "small")) + len(putMany(t, c, "sized/b", 96, strings.Repeat("x", 1<<19)))
		heap := func() int64 {
			var m runtime.MemStats
			runtime.GC()
			runtime.ReadMemStats(&m)
			return int64(m.HeapAlloc)
		}
		before, most := heap(), int64(0)
		for k, err := range c.Keys(t.Context(), "sized/", 0) {
			if err != nil {
				t.Fatal(err)
			}
			if n--; len(k.Value) > 100 && n%8 == 0 {
				most = max(most, heap()-before)
			}
		}
		if n != 0 || most > 24<<20 {
			t.Errorf("%d keys are missing, and %d MiB of 48 were held at once", n, most>>20)
		}
	})
}

// In its last second, etcd reports a lease's time as 0, but still refuses to grant it.
func TestEnsureLeaseThatIsAboutToEnd(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	spawnAll(t, cs)
	c := dial(t, cs...)
	const id = 7
	if err := c.EnsureLease(t.Context(), id, 2*time.Second); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the lease is about to end", func() bool {
		lease, err := c.lease(t.Context(), id)
		return err == nil && lease.TTL <= 0
	})
	if err := c.EnsureLease(t.Context(), id, time.Hour); err != nil {
		t.Fatal(err)
	}
	if got, err := c.LeaseTime(t.Context(), id); err != nil || got != time.Hour {
		t.Errorf("the lease has %v, %v", got, err)
	}
}
