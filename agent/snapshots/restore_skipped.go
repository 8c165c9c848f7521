package snapshots

import (
	"bytes"
	"context"
	"iter"
	"slices"

	"muster/bootstrap/etcd"
)

// tellLeft tells the keys that differ because clients have written or deleted them since the comparison. The refused
// writes are only some of them: a client may also have changed a key that needed no write.
func (x *restorer) tellLeft(ctx context.Context) error {
	if !x.Request.TellLeft || x.Tell == nil {
		return nil
	}
	// If all revisions since the comparison are this restore's, no client has written. A transaction makes one revision
	// (etcd v3.7.5 server/storage/mvcc/kvstore_txn.go, End).
	if revision, err := x.now.Revision(ctx); err == nil && revision == x.done.Revision+int64(len(x.commits)) {
		return nil
	}
	for d, err := range x.differences(ctx, x.presentKeys(ctx)) {
		if err != nil {
			return err
		}
		if d.now != nil && !x.byClient(*d.now) || x.Request.Missing && d.old == nil {
			continue
		}
		if !x.selects(d) || x.held(d) {
			continue
		}
		if expired, err := x.expired(ctx, d); err != nil {
			return err
		} else if expired {
			continue
		}
		left := told(d)
		left.Left = true
		if err := x.tell(left); err != nil {
			return err
		}
	}
	return nil
}

// byClient reports whether a client may have written a key since the comparison. With --missing, only a key that was
// missing in that time counts.
func (x *restorer) byClient(k etcd.Key) bool {
	if k.Changed <= x.done.Revision || x.Request.Missing && k.Created <= x.done.Revision {
		return false
	}
	_, own := slices.BinarySearch(x.commits, k.Changed)
	return !own
}

// mostLookups is how many keys presentKeys reads one by one. If clients have written more, whole pages are faster.
const mostLookups = 256

// presentKeys reads the cluster's keys. Only those of byClient are sure to have their values and leases.
func (x *restorer) presentKeys(ctx context.Context) iter.Seq2[etcd.Key, error] {
	return func(yield func(etcd.Key, error) bool) {
		var rest []byte // the first key that is left to the pages
		lookups := 0
		for k, err := range x.now.LiveNames(ctx, x.Request.Prefix, 0) {
			found := true
			if err == nil && x.byClient(k) {
				if lookups++; lookups > mostLookups {
					rest = k.Name
					break
				}
				k, found, err = x.now.Key(ctx, k.Name)
			}
			if (found || err != nil) && !yield(k, err) || err != nil {
				return
			}
		}
		if rest == nil {
			return
		}
		for k, err := range x.now.LiveKeys(ctx, x.Request.Prefix, 0) {
			if (err != nil || bytes.Compare(k.Name, rest) >= 0) && !yield(k, err) {
				return
			}
		}
	}
}
