package offline

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"strings"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/server/v3/storage/schema"
)

// Leftovers are what a recovered cluster must not inherit.
type Leftovers struct {
	Leases []int64 `json:"leases,omitempty"` // without keys
	// All keys below Prefixes are dropped, except those of Keep.
	Prefixes []string `json:"prefixes,omitempty"`
	Keep     []string `json:"keep,omitempty"`
}

func (l Leftovers) hasKey(key string) bool {
	return slices.ContainsFunc(l.Prefixes, func(p string) bool { return strings.HasPrefix(key, p) }) &&
		!slices.Contains(l.Keep, key)
}

// drop removes the keys with their whole history, so the caller has to mark that history as compacted. A server could
// only delete them with new revisions, which would hide the old cluster's lost writes of the same numbers.
func (l Leftovers) drop(tx *bolt.Tx) error {
	keys, leases := tx.Bucket(schema.Key.Name()), tx.Bucket(schema.Lease.Name())
	if keys == nil || leases == nil {
		return errors.New("the file is not an etcd database")
	}
	var changes [][]byte
	err := keys.ForEach(func(revision, value []byte) error {
		name, err := nameIn(value)
		if l.hasKey(string(name)) {
			changes = append(changes, bytes.Clone(revision))
		}
		return err
	})
	for _, revision := range changes {
		err = errors.Join(err, keys.Delete(revision))
	}
	for _, id := range l.Leases {
		err = errors.Join(err, leases.Delete(binary.BigEndian.AppendUint64(nil, uint64(id))))
	}
	return err
}
