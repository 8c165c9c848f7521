package etcd

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// TestExtractKeys: a snapshot yields what its server answers, at several revisions of a random history.
func TestExtractKeys(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	spawnAll(t, cs)
	c, ctx, dir, random := dial(t, cs...), t.Context(), t.TempDir(), rand.New(rand.NewPCG(1, 2))
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	lease, err := c.c.Grant(ctx, 900)
	must(err)
	for i := range 120 {
		key := []string{"a", "b/", "\xfe"}[random.IntN(3)] + fmt.Sprint(random.IntN(12))
		_, err := c.c.Do(ctx, []clientv3.Op{clientv3.OpPut(key, fmt.Sprint(i)), clientv3.OpPut(key, ""),
			clientv3.OpPut(key, "leased", clientv3.WithLease(lease.ID)),
			clientv3.OpDelete(key, clientv3.WithPrefix())}[random.IntN(4)])
		must(err)
	}
	const compacted = 50
	_, err = c.c.Compact(ctx, compacted)
	must(err)
	var snapshot bytes.Buffer
	path := filepath.Join(t.TempDir(), "a.db")
	newest, err := c.SaveSnapshot(ctx, &snapshot)
	must(errors.Join(err, os.WriteFile(path, snapshot.Bytes(), 0o600)))
	list := func(keys iter.Seq2[Key, error]) (all []string) {
		for k, err := range keys {
			must(err)
			all = append(all, fmt.Sprint(k))
		}
		return all
	}
	for revision, prefix := range map[int64]string{0: "", compacted: "", 70: "b/", 80: "\xfe", newest: "a1"} {
		f, err := subprocess().ExtractKeys(ctx, path, prefix, revision, dir)
		must(err)
		for range 2 {
			if got, want := list(f.Keys(ctx)), list(c.Keys(ctx, prefix, revision)); !slices.Equal(got, want) {
				t.Errorf("%q at %d: %q, want %q", prefix, revision, got, want)
			}
		}
		if got := f.LeaseTime(int64(lease.ID)); got != 900*time.Second {
			t.Errorf("the lease has %v", got)
		}
		must(f.Close())
	}
	refused := func(revision int64, want string) {
		t.Helper()
		_, err := subprocess().ExtractKeys(ctx, path, "", revision, dir)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("at %d: %v, want %q", revision, err, want)
		}
	}
	refused(compacted-1, "compacted")
	refused(newest+1, "future")
	must(os.WriteFile(path, bytes.ReplaceAll(snapshot.Bytes(), []byte("leased"), []byte("teased")), 0o600))
	refused(0, "checksum")
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}
