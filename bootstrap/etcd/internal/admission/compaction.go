package admission

import (
	"cmp"
	"context"
	"errors"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/auth"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
)

// A compaction copies the records beside each one that it drops, a thousand records at a time, and the member neither
// writes nor renews leases meanwhile. Among large values that takes a slow card longer than a lock lasts. So such a
// compaction is made in steps (etcd v3.7.3 server/storage/mvcc/kvstore_compaction.go).
const (
	// leastStep is the bytes that a card of 3 MB/s copies in about a second.
	leastStep = 3 << 20
	// stepsPerQuota bounds the number of steps, because each one reads the database from its beginning.
	stepsPerQuota = 128
	// largeRecord is the size from which a thousand records exceed leastStep.
	largeRecord = leastStep / 1000
)

// compactionPlan divides a history, so that the large records which a step keeps have at most so many bytes.
type compactionPlan struct {
	most  int64
	steps []int64 // the revisions to compact to

	last  int64            // the revision of the last record
	kept  map[string]int64 // by key: the size of its newest record in this step, if that is large
	bytes int64            // their sum
}

func (p *compactionPlan) add(r record) {
	size := int64(len(r.encoded))
	if size < largeRecord {
		size = 0
	}
	grows := size - p.kept[string(r.key)]
	// The records of a transaction share a revision, and cannot be divided.
	if grows > 0 && p.bytes > 0 && p.bytes+grows > p.most && r.at.Main > p.last {
		clear(p.kept)
		p.steps, p.bytes, grows = append(p.steps, p.last), 0, size
	}
	if p.last, p.bytes = r.at.Main, p.bytes+grows; size > 0 {
		p.kept[string(r.key)] = size
	} else {
		delete(p.kept, string(r.key))
	}
}

// approachCompaction makes the steps before a compaction whose caller waits for its end. etcd answers any other call
// at once, and refuses one that is not allowed.
func (g *Gate) approachCompaction(ctx context.Context, r *pb.CompactionRequest,
	compact func(*pb.CompactionRequest) error) error {
	user, err := g.store.server.AuthInfoFromCtx(ctx)
	if err != nil || g.store.server.AuthStore().IsAdminPermitted(cmp.Or(user, &auth.AuthInfo{})) != nil ||
		!r.Physical || r.Revision <= g.store.compacted() || r.Revision > g.store.revision() {
		return nil
	}
	plan := compactionPlan{most: max(leastStep, g.pipe.Quota/stepsPerQuota), kept: map[string]int64{}}
	for from, more := (mvcc.Revision{Main: max(g.store.compacted(), 0) + 1}), true; more; {
		if from, more, err = g.store.records(from, r.Revision, func(r record) bool { plan.add(r); return true }); err != nil {
			return nil // the server stops, or etcd will meet the same damaged record
		}
	}
	for _, revision := range plan.steps {
		began := time.Now()
		err := compact(&pb.CompactionRequest{Revision: revision, Physical: true})
		if err != nil && !errors.Is(err, rpctypes.ErrGRPCCompacted) {
			return err
		}
		// The calls that have queued up get the card for as long, and slower members catch up.
		select {
		case <-time.After(time.Since(began)):
		case <-ctx.Done():
			return endOf(ctx)
		}
	}
	return nil
}
