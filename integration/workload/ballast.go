package workload

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// Ballast fills a database until the boards compact or defragment it.
type Ballast struct {
	Client *clientv3.Client // of the administrator
	Quota  int64
	// Large makes each piece one value. A compaction then copies it whenever it drops a neighbour.
	Large bool
}

// pieces is how many writes of ballast make the quota.
const pieces = 400

// put writes one piece, and returns the status of the member after it.
func (b Ballast) put(ctx context.Context, key string) (*clientv3.StatusResponse, error) {
	size := int64(3900) // fills a page
	if b.Large {
		size = b.Quota / pieces
	}
	var puts []clientv3.Op
	for n := range b.Quota / pieces / size {
		puts = append(puts, clientv3.OpPut(fmt.Sprint(key, "/", n), strings.Repeat("x", int(size))))
	}
	if _, err := b.Client.Txn(ctx).Then(puts...).Commit(); err != nil {
		return nil, fmt.Errorf("put %s: %w", key, err)
	}
	time.Sleep(20 * time.Millisecond) // the size lags by one commit
	return b.Client.Status(ctx, b.Client.Endpoints()[0])
}

// UntilCompacted rewrites one piece until the boards have compacted its first revision. It slows down before they begin,
// so that the file stays too small for a defragmentation.
func (b Ballast) UntilCompacted(ctx context.Context) error {
	const key = "history"
	first, err := b.put(ctx, key)
	for s := first; err == nil; {
		if s.DbSizeInUse > b.Quota*62/100 {
			time.Sleep(400 * time.Millisecond)
		}
		if s, err = b.put(ctx, key); err == nil {
			_, err = b.Client.Get(ctx, key, clientv3.WithRev(first.Header.Revision), clientv3.WithCountOnly())
		}
	}
	if errors.Is(err, rpctypes.ErrCompacted) {
		return nil
	}
	return err
}

// Loosen grows the file beyond 80 % of the quota, and frees all but 40 %.
func (b Ballast) Loosen(ctx context.Context) error {
	key := func(n int) string { return fmt.Sprintf("ballast/%04d", n) }
	for n, size := 0, int64(0); size < b.Quota*83/100; n++ {
		s, err := b.put(ctx, key(n))
		if err != nil {
			return err
		}
		size = s.DbSize
	}
	gone, err := b.Client.Delete(ctx, key(pieces*40/100), clientv3.WithRange(key(pieces)))
	if err != nil {
		return err
	}
	// This compaction stands in for the hourly one, which never takes the newest history.
	time.Sleep(15 * time.Second)
	_, err = b.Client.Compact(ctx, gone.Header.Revision, clientv3.WithCompactPhysical())
	if errors.Is(err, rpctypes.ErrCompacted) {
		return nil
	}
	return err
}

// Shrunk takes the output of `etcdctl endpoint status --cluster -w json`, and fails while a file is as Loosen left it.
func (b Ballast) Shrunk(statuses string) error {
	var members []struct {
		Endpoint string
		Status   struct{ DBSize int64 }
	}
	if err := json.Unmarshal([]byte(statuses), &members); err != nil || len(members) == 0 {
		return fmt.Errorf("no member's status in %q", statuses)
	}
	for _, m := range members {
		if m.Status.DBSize > b.Quota*70/100 {
			return fmt.Errorf("the file of %s has %d bytes", m.Endpoint, m.Status.DBSize)
		}
	}
	return nil
}
