package offline

import (
	"encoding/json"
	"fmt"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/storage/schema"

	"muster/bootstrap/etcd/internal/datafile"
)

// Readdress replaces members' peer URLs, given as JSON lists, in one transaction. It returns how many differed.
func Readdress(path string, want map[types.ID]json.RawMessage) (changed int, err error) {
	if err := datafile.Walk(path); err != nil {
		return 0, err
	}
	err = datafile.Update(path, func(tx *bolt.Tx) (err error) {
		changed, err = rewrite(tx, want)
		return err
	})
	return changed, err
}

// rewrite works on members as loose JSON, so that fields of another version of
// etcd stay.
func rewrite(tx *bolt.Tx, want map[types.ID]json.RawMessage) (changed int, err error) {
	bucket := tx.Bucket(schema.Members.Name())
	if bucket == nil {
		return 0, nil
	}
	const field = "peerURLs"
	for id, urls := range want {
		key := schema.BackendMemberKey(id)
		old := bucket.Get(key)
		if old == nil {
			continue
		}
		var member map[string]json.RawMessage
		if err := json.Unmarshal(old, &member); err != nil {
			return 0, fmt.Errorf("database: member %s: %w", id, err)
		}
		if member == nil {
			return 0, fmt.Errorf("the database has no record of member %s", id)
		}
		if string(member[field]) == string(urls) {
			continue
		}
		member[field] = urls
		record, err := json.Marshal(member)
		if err != nil {
			return 0, fmt.Errorf("database: member %s: %w", id, err)
		}
		if err := bucket.Put(key, record); err != nil {
			return 0, fmt.Errorf("database: member %s: %w", id, err)
		}
		changed++
	}
	return changed, nil
}
