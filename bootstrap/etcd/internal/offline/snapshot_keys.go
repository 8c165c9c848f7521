package offline

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"time"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/lease/leasepb"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"google.golang.org/protobuf/encoding/protowire"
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
	c := keys.Cursor()
	for k, v := c.First(); k != nil && mvcc.BytesToRev(k).Main <= at; k, v = c.Next() {
		switch name, err := nameIn(v); {
		case err != nil:
			return nil, err
		case len(name) == 0 || !bytes.HasPrefix(name, prefix): // a raised revision leaves an empty record
		case mvcc.IsTombstone(k):
			delete(records, string(name))
		default:
			records[string(name)] = v
		}
	}
	return records, nil
}

// nameIn returns the name in an encoded mvccpb.KeyValue. Unlike proto.Unmarshal, it does not copy the value.
func nameIn(record []byte) (name []byte, _ error) {
	const nameField = 1
	for len(record) > 0 {
		field, kind, n := protowire.ConsumeField(record)
		if n < 0 {
			return nil, fmt.Errorf("a key cannot be read: %w", protowire.ParseError(n))
		}
		if field == nameField && kind == protowire.BytesType {
			name, _ = protowire.ConsumeBytes(record[protowire.SizeTag(field):])
		}
		record = record[n:]
	}
	return name, nil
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
