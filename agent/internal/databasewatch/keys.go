package databasewatch

import (
	"context"
	"time"

	"muster/agent/internal/monitor"
	"muster/agent/postgresql"
	"muster/agent/postgresql/decision"
	"muster/bootstrap/etcd"
)

// keysPatience is for how long keys still count after a read has failed, so that an election in etcd changes no verdict.
const keysPatience = 15 * time.Second

// keyReader reads the keys that the verdict rests on.
type keyReader struct {
	client  *etcd.Client
	dialled monitor.Target
	keys    *decision.Keys
	cluster string // that the keys are of
	at      time.Time
	failing time.Time // since when; zero if the last read has succeeded
}

// read returns keys that are at most about so old, or nil if they are unknown.
func (r *keyReader) read(ctx context.Context, target monitor.Target, age time.Duration) *decision.Keys {
	if target.Cluster != r.cluster {
		r.keys = nil
	}
	if r.keys != nil && r.failing.IsZero() && time.Since(r.at) < age {
		return r.keys
	}
	keys, err := r.fetch(ctx, target)
	if err != nil || age > time.Minute {
		r.close()
	}
	switch {
	case err == nil:
		r.keys = keys
		r.cluster = target.Cluster
		r.at = time.Now()
		r.failing = time.Time{}
	case r.failing.IsZero():
		r.failing = time.Now()
	case time.Since(r.failing) > keysPatience:
		r.keys = nil
	}
	return r.keys
}

func (r *keyReader) fetch(ctx context.Context, target monitor.Target) (_ *decision.Keys, err error) {
	if r.client == nil || !target.Equal(r.dialled) {
		r.close()
		if r.client, err = etcd.Dial(target.Client()); err != nil {
			return nil, err
		}
		r.dialled = target
	}
	return postgresql.ReadKeys(ctx, r.client, decision.LeaderKey, decision.SyncKey, decision.IdentifierKey,
		decision.SealKey, decision.ServiceKey, decision.ProgressPrefix)
}

func (r *keyReader) close() {
	if r.client != nil {
		_ = r.client.Close() // nothing is pending
		r.client = nil
	}
}
