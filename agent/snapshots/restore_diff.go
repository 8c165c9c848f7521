package snapshots

import (
	"bytes"
	"errors"
	"iter"

	"muster/bootstrap/etcd"
)

// difference is a key that differs between two clusters.
type difference struct {
	old, now *etcd.Key // nil: there is no such key
	gap      int64     // if now is nil: see [etcd.Write.Gap]
}

// differences merges two sorted key sequences and yields the keys whose values differ, regardless of their revisions.
// It stops at the first error.
func differences(old, now iter.Seq2[etcd.Key, error]) iter.Seq2[difference, error] {
	return func(yield func(difference, error) bool) {
		nextOld, endOld := iter.Pull2(old)
		defer endOld()
		nextNow, endNow := iter.Pull2(now)
		defer endNow()
		o, oerr := following(nextOld)
		n, nerr := following(nextNow)
		for gap := int64(1); ; {
			if err := errors.Join(oerr, nerr); err != nil {
				yield(difference{}, err)
				return
			}
			d := difference{o, n, gap}
			switch {
			case o == nil && n == nil:
				return
			case o != nil && n != nil && bytes.Compare(o.Name, n.Name) < 0:
				d.now = nil
			case o != nil && n != nil && bytes.Compare(o.Name, n.Name) > 0:
				d.old = nil
			}
			same := d.old != nil && d.now != nil && bytes.Equal(o.Value, n.Value)
			if !same && !yield(d, nil) {
				return
			}
			if d.old != nil {
				o, oerr = following(nextOld)
			}
			if d.now != nil {
				n, nerr = following(nextNow)
				gap++
			}
		}
	}
}

// following returns the next key, or nil at the end.
func following(next func() (etcd.Key, error, bool)) (*etcd.Key, error) {
	k, err, ok := next()
	if !ok || err != nil {
		return nil, err
	}
	return &k, nil
}
