package postgresql

import (
	"context"
	"strconv"

	"muster/agent/postgresql/decision"
	"muster/bootstrap/etcd"
)

// ReadKeys reads the keys below some prefixes.
func ReadKeys(ctx context.Context, c *etcd.Client, prefixes ...string) (*decision.Keys, error) {
	cluster, entries, err := c.ReadPrefixes(ctx, prefixes...)
	if err != nil {
		return nil, err
	}
	keys := &decision.Keys{Cluster: strconv.FormatUint(cluster, 10), Entries: map[string]decision.Entry{}}
	for key, entry := range entries {
		keys.Entries[key] = decision.Entry(entry)
	}
	return keys, nil
}

// store reaches etcd with Patroni's login, so the service has no more rights there than the database has.
type store struct{ client *etcd.Client }

// read connects again after a failure, because the certificates or the login may have changed.
func (s *store) read(ctx context.Context, c *config, prefixes ...string) (keys *decision.Keys, err error) {
	if s.client == nil {
		if s.client, err = etcd.Dial(c.etcdClient()); err != nil {
			return nil, err
		}
	}
	if keys, err = ReadKeys(ctx, s.client, prefixes...); err != nil {
		s.close()
	}
	return keys, err
}

func (s *store) close() {
	if s.client != nil {
		_ = s.client.Close() // nothing is pending
		s.client = nil
	}
}

func (s *store) commit(ctx context.Context, read *decision.Keys, t decision.Transaction) (done bool, err error) {
	return Commit(ctx, s.client, read, t)
}

// Commit reports false if a key has changed since the keys were read.
func Commit(ctx context.Context, c *etcd.Client, read *decision.Keys, t decision.Transaction) (done bool, err error) {
	seen := map[string]int64{}
	for _, key := range t.Unchanged {
		seen[key] = read.Entries[key].Revision
	}
	var writes []etcd.Write
	for _, key := range t.Delete {
		writes = append(writes, etcd.Write{Key: []byte(key), Delete: true})
	}
	for key, value := range t.Put {
		w := etcd.Write{Key: []byte(key), Value: []byte(value), Delete: value == ""}
		if key == t.Leased {
			if w.Lease, err = c.GrantLease(ctx, decision.FounderLease); err != nil {
				return false, err
			}
		}
		writes = append(writes, w)
	}
	return c.CommitIf(ctx, seen, writes...)
}
