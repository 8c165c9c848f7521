package datafile

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"go.etcd.io/raft/v3/raftpb"
)

// Value returns nil if the bucket or the key is missing. The value is valid until tx ends.
func Value(tx *bolt.Tx, bucket, key []byte) []byte {
	if b := tx.Bucket(bucket); b != nil {
		return b.Get(key)
	}
	return nil
}

// ClusterVersion is the lowest version among the members when they last agreed on it (etcd v3.7.5
// server/storage/schema/membership.go).
func ClusterVersion(tx *bolt.Tx) string {
	return string(Value(tx, schema.Cluster.Name(), schema.ClusterClusterVersionKeyName))
}

// StorageVersion is the version of the database's schema. It follows the cluster's, so it is the newer one only in a
// downgrade that is not finished. etcd refuses a schema that is newer than itself.
func StorageVersion(tx *bolt.Tx) string {
	return string(Value(tx, schema.Meta.Name(), schema.MetaStorageVersionName))
}

// Minor returns the 6 of "3.6.1", or 0 if the version is unknown.
func Minor(version string) int {
	parts := strings.Split(version, ".")
	if len(parts) < 2 || parts[0] != "3" {
		return 0
	}
	n, err := strconv.Atoi(parts[1])
	if err != nil {
		return 0
	}
	return n
}

// AuthEnabled reports whether access control is on in a database.
func AuthEnabled(tx *bolt.Tx) bool {
	return string(Value(tx, schema.Auth.Name(), schema.AuthEnabledKeyName)) == "\x01"
}

// Applied is how far a database has applied the log.
type Applied struct {
	Index uint64 // of the last entry; 0: none
	Term  uint64 // of that entry; 0: unknown
	Conf  *raftpb.ConfState
}

// AppliedIndex is the last entry of the log that a database has applied; 0: none.
func AppliedIndex(tx *bolt.Tx) uint64 {
	if v := Value(tx, schema.Meta.Name(), schema.MetaConsistentIndexKeyName); len(v) == 8 {
		return binary.BigEndian.Uint64(v)
	}
	return 0
}

// AppliedTerm is the term of that entry; 0: unknown.
func AppliedTerm(tx *bolt.Tx) uint64 {
	if v := Value(tx, schema.Meta.Name(), schema.MetaTermKeyName); len(v) == 8 {
		return binary.BigEndian.Uint64(v)
	}
	return 0
}

// ReadApplied returns how far the database at path has applied the log.
func ReadApplied(path string) (t Applied, err error) {
	err = View(path, LongLockWait, func(tx *bolt.Tx) error {
		t.Index = AppliedIndex(tx)
		meta := tx.Bucket(schema.Meta.Name())
		if meta == nil {
			return nil
		}
		t.Term = AppliedTerm(tx)
		if v := meta.Get(schema.MetaConfStateName); v != nil {
			t.Conf = &raftpb.ConfState{}
			return json.Unmarshal(v, t.Conf)
		}
		// etcd before 3.5 does not write it.
		return t.DeriveConf(tx)
	})
	if err != nil {
		return Applied{}, fmt.Errorf("cannot read the database's last applied entry: %w", err)
	}
	return t, nil
}

// DeriveConf concludes who votes from the member list.
func (t *Applied) DeriveConf(tx *bolt.Tx) error {
	members, err := Members(tx)
	if err != nil || members == nil {
		return err
	}
	t.Conf = &raftpb.ConfState{}
	for _, m := range members {
		if id := uint64(m.ID); m.IsLearner {
			t.Conf.Learners = append(t.Conf.Learners, id)
		} else {
			t.Conf.Voters = append(t.Conf.Voters, id)
		}
	}
	return nil
}

// Members returns the members that a database lists.
func Members(tx *bolt.Tx) (members []*membership.Member, err error) {
	bucket := tx.Bucket(schema.Members.Name())
	if bucket == nil {
		return nil, nil
	}
	err = bucket.ForEach(func(k, v []byte) error {
		var m membership.Member
		if err := json.Unmarshal(v, &m); err != nil {
			return fmt.Errorf("the database has an invalid record of member %s: %w", k, err)
		}
		members = append(members, &m)
		return nil
	})
	return members, err
}
