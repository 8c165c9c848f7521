package admission

import (
	"cmp"
	"context"
	"errors"
	"hash/maphash"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/auth"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
)

// A compaction copies the records beside each one that it drops, a thousand records at a time, and the member neither
// writes nor renews leases meanwhile. Among large values that takes a slow card longer than a lock lasts. So such a
// compaction is made in steps (etcd v3.7.5 server/storage/mvcc/kvstore_compaction.go).
const (
	// leastStep is the bytes that a card of 3 MB/s copies in about half a second. The writes that are under way take
	// most of a lock's time.
	leastStep = 3 << 19
	// A step may hold fewRecords of its largest record, up to stepOfFew. Otherwise each rewrite of a few very large
	// values would end one.
	fewRecords, stepOfFew = 5, 2 * leastStep
	// stepsPerQuota bounds the number of steps, because each one reads the database from its beginning.
	stepsPerQuota = 128
	// largeRecord is the size from which a thousand records exceed stepOfFew.
	largeRecord = stepOfFew / 1000
)

// compactionPlan divides a history, so that each step copies at most so many bytes of large records: those that it
// keeps of its own revisions, and the older ones beside a record that it drops.
type compactionPlan struct {
	compacted int64
	most, few int64   // the bytes of a step, and of a step that holds only fewRecords
	steps     []int64 // the revisions to compact to

	large    []largeCopy      // in the order of the database; the first stands for none
	places   map[uint64]place // by the hash of a key: its newest record, if that or a neighbour is large
	seed     maphash.Seed
	previous struct { // the last record
		key uint64
		own int32
	}

	revision, bytes int64 // the last revision, and what this step copies
	largest         int64 // the largest record of this step
	// The same before the last revision. The records of a transaction share one, and cannot be divided.
	wholeRevision, wholeBytes int64
}

// largeCopy is a large record, with the last step that copies it, counted from 1. A dropped one has no size.
type largeCopy struct{ size, step int32 }

// place is a record and its neighbours, as indexes of compactionPlan.large.
type place struct{ before, own, after int32 }

func newCompactionPlan(compacted, most, few int64) *compactionPlan {
	return &compactionPlan{compacted: compacted, most: most, few: few, large: make([]largeCopy, 1),
		places: map[uint64]place{}, seed: maphash.MakeSeed()}
}

// add takes all records of the database in their order, also those that earlier compactions have kept.
func (p *compactionPlan) add(r record) {
	key, here := maphash.Bytes(p.seed, r.key), place{before: p.previous.own}
	if len(r.encoded) >= largeRecord {
		here.own = int32(len(p.large))
		p.large = append(p.large, largeCopy{size: int32(len(r.encoded))})
		neighbour := p.places[p.previous.key]
		neighbour.after = here.own
		p.places[p.previous.key] = neighbour
	}
	if r.at.Main > p.compacted {
		p.replace(p.places[key], here.own, r.at.Main)
	}
	if p.previous.key, p.previous.own = key, here.own; here == (place{}) {
		delete(p.places, key)
	} else {
		p.places[key] = here
	}
}

// replace drops a key's old record for that of a revision. If the step grows too large, it ends before the revision.
func (p *compactionPlan) replace(old place, own int32, revision int64) {
	if revision > p.revision {
		p.wholeRevision, p.wholeBytes, p.revision = p.revision, p.bytes, revision
	}
	before := p.bytes
	if dropped := p.large[old.own]; dropped.step == p.step() {
		p.bytes -= int64(dropped.size)
	}
	p.large[old.own].size = 0
	if p.charge(old.before, old.after, own); p.bytes > max(before, p.limit()) && p.wholeBytes > 0 {
		p.steps, p.bytes, p.wholeBytes = append(p.steps, p.wholeRevision), max(before-p.wholeBytes, 0), 0
		p.largest = 0
		p.charge(old.before, old.after, own)
	}
}

func (p *compactionPlan) step() int32 { return int32(len(p.steps)) + 1 }

func (p *compactionPlan) limit() int64 { return max(p.most, min(fewRecords*p.largest, p.few)) }

// charge adds the large records that this step does not copy yet.
func (p *compactionPlan) charge(records ...int32) {
	for _, i := range records {
		if c := &p.large[i]; c.step != p.step() {
			c.step = p.step()
			p.bytes += int64(c.size)
			p.largest = max(p.largest, int64(c.size))
		}
	}
}

// compactInSteps makes the steps before a compaction whose caller waits for its end. etcd answers any other call
// at once, and refuses one that is not allowed.
func (g *Gate) compactInSteps(ctx context.Context, r *pb.CompactionRequest,
	compact func(*pb.CompactionRequest) error) error {
	user, err := g.store.server.AuthInfoFromCtx(ctx)
	if err != nil || g.store.server.AuthStore().IsAdminPermitted(cmp.Or(user, &auth.AuthInfo{})) != nil ||
		!r.Physical || r.Revision <= g.store.compacted() || r.Revision > g.store.revision() {
		return nil
	}
	plan := newCompactionPlan(g.store.compacted(), max(leastStep, g.throttle.Quota/stepsPerQuota), stepOfFew)
	for from, more := (mvcc.Revision{}), true; more; {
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
			return contextError(ctx)
		}
	}
	return nil
}
