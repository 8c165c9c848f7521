package offline

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"time"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/lease/leasepb"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"google.golang.org/protobuf/proto"
)

// LiveRecords replays the history as a starting server does, and returns the last record of each key that exists. Such
// a server also finishes a scheduled compaction (v3.7.5 server/storage/mvcc/kvstore.go, restore).
func LiveRecords(tx *bolt.Tx, prefix []byte, revision int64) (map[string][]byte, error) {
	meta, keys := tx.Bucket(schema.Meta.Name()), tx.Bucket(schema.Key.Name())
	if meta == nil || keys == nil {
		return nil, errors.New("the file is not an etcd database")
	}
	newest := newestRevision(keys, meta)
	oldest := max(1, revisionIn(meta, schema.FinishedCompactKeyName), revisionIn(meta, schema.ScheduledCompactKeyName))
	at := cmp.Or(max(revision, 0), newest)
	if at < oldest || at > newest {
		why := rpctypes.ErrFutureRev
		if at < oldest {
			why = rpctypes.ErrCompacted
		}
		return nil, fmt.Errorf("%w (the snapshot has revisions %d to %d)", why, oldest, newest)
	}
	records := map[string][]byte{} // the values point into the mapped file
	var kv mvccpb.KeyValue
	c := keys.Cursor()
	for k, v := c.First(); k != nil && mvcc.BytesToRev(k).Main <= at; k, v = c.Next() {
		switch err := proto.Unmarshal(v, &kv); {
		case err != nil:
			return nil, fmt.Errorf("a key cannot be read: %w", err)
		case len(kv.Key) == 0 || !bytes.HasPrefix(kv.Key, prefix): // a raised revision leaves an empty record
		case mvcc.IsTombstone(k):
			delete(records, string(kv.Key))
		default:
			records[string(kv.Key)] = v
		}
	}
	return records, nil
}

// LeaseTimes returns the granted TTL of each lease, by ID.
func LeaseTimes(tx *bolt.Tx) (map[int64]time.Duration, error) {
	times, leases := map[int64]time.Duration{}, tx.Bucket(schema.Lease.Name())
	if leases == nil {
		return times, nil
	}
	return times, leases.ForEach(func(_, v []byte) error {
		var l leasepb.Lease
		if err := proto.Unmarshal(v, &l); err != nil {
			return fmt.Errorf("a lease cannot be read: %w", err)
		}
		times[l.ID] = time.Duration(l.TTL) * time.Second
		return nil
	})
}
