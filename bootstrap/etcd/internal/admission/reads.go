package admission

import (
	"context"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/status"
)

const (
	// smallResponse is the memory of a response that needs no claim. The limit on calls bounds their sum.
	smallResponse = 32 << 10
	// maxWait is how long a call waits for others to free memory before it is refused.
	maxWait = 20 * time.Second

	readLess = "Read fewer keys at a time (with a limit, sorted by key), or read them as a stream"
)

// reserve claims the memory that a call takes on this member. A small call gets no grant.
func (g *Gate) reserve(ctx context.Context, c client, d *requestCost) (*grant, error) {
	if len(d.reads) > 0 {
		return g.reserveReads(ctx, c, d)
	}
	if d.scan == noScan && d.leaseKeys == 0 {
		return nil, nil
	}
	if err := g.scanner.awaitFirstScan(ctx); err != nil {
		return nil, err
	}
	s, usage := g.scanner.latest.Load(), g.scanner.usage.Load()
	if s == nil || usage == nil {
		return nil, nil // a record is damaged, and a comparison of hashes must be able to show that
	}
	switch d.scan {
	case listLeases:
		return g.await(ctx, c, c.costs(usage.Leases*100), "Try again later")
	case hashKeys:
		// etcd lists the newest revision of each key.
		return g.await(ctx, c, s.keys*50, "Try again later")
	case defragment:
		// etcd commits its copy every 10,000 records (etcd v3.7.5 server/storage/backend/backend.go, defragLimit). The
		// scanner may not have seen the last compaction yet.
		need := min(s.records.sumLargest(10_000), g.store.server.Backend().SizeInUse())
		return g.await(ctx, c, need, "Try again later, or first delete large values and compact the history")
	}
	_, need := s.span(g.scanner.leasedKeys(d.leaseKeys), true)
	return g.await(ctx, c, c.costs(need), "Repeat the request without listing the lease's keys")
}

// reserveReads tries the cheapest estimate first: the statistics alone, then a count from the index, and only then the
// keys themselves.
func (g *Gate) reserveReads(ctx context.Context, c client, d *requestCost) (*grant, error) {
	reads := d.reads
	guess := func(most int64) (*grant, bool) {
		if most = c.costs(most); most <= smallResponse || most > g.memory/16 {
			return nil, most <= smallResponse
		}
		held := g.pool.try(claim{client: c, bytes: most, guessed: true})
		return held, held != nil
	}
	s := g.scanner.sizes()
	if s != nil {
		_, most := spanOf(s, reads, loadedKeys)
		if held, ok := guess(most); ok {
			return held, nil
		}
	}
	if err := g.store.authorizeReads(ctx, d); err != nil {
		return nil, err
	}
	// This is etcd's answer too. In a transaction it is not, if the read is in the branch that is not taken.
	if r := d.plainRead; r != nil && r.Revision > 0 && r.Revision > g.store.revision() {
		return nil, rpctypes.ErrGRPCFutureRev
	}
	if s != nil {
		least, most := spanOf(s, reads, func(r *pb.RangeRequest) int64 { return min(loadedKeys(r), g.store.count(ctx, r)) })
		if most <= least*3/2 && c.costs(most) <= g.memory/8 {
			return g.await(ctx, c, c.costs(most), readLess)
		}
		if held, ok := guess(most); ok {
			return held, nil
		}
	}
	return g.await(ctx, c, c.costs(g.measure(ctx, reads, g.memory/2)), readLess)
}

// await waits for room, or refuses with some advice.
func (g *Gate) await(ctx context.Context, c client, need int64, advice string) (*grant, error) {
	if need <= smallResponse {
		return nil, nil
	}
	waiting, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	if held := g.pool.await(waiting, claim{client: c, bytes: need}); held != nil {
		return held, nil
	}
	if ctx.Err() != nil {
		return nil, contextError(ctx)
	}
	return nil, g.tooLarge("the response needs at least %d MiB of memory, more than this member can spare of its %d MiB. %s",
		need>>20+1, g.memory>>20, advice)
}

// contextError returns the error for a call whose context has ended.
func contextError(ctx context.Context) error {
	if _, ok := status.FromError(ctx.Err()); ok {
		return ctx.Err() // "no leader", for a stream that requires one
	}
	return status.FromContextError(ctx.Err()).Err()
}

func spanOf(s *sizes, reads []*pb.RangeRequest, keys func(*pb.RangeRequest) int64) (least, most int64) {
	for _, r := range reads {
		l, m := s.span(keys(r), namesOnly(r))
		least, most = least+l, most+m
	}
	return least, most
}

// measure reads the ranges, and returns the memory for their response or a number above limit.
func (g *Gate) measure(ctx context.Context, reads []*pb.RangeRequest, limit int64) (need int64) {
	s := g.scanner.sizes()
	for _, r := range reads {
		left := loadedKeys(r)
		for kv, err := range g.store.keys(ctx, r, s.step(smallResponse, namesOnly(r))) {
			need += memoryOf(kv)
			if left--; err != nil || left == 0 || need > limit {
				break // etcd or sizingInterrupted will report the error
			}
		}
	}
	return need
}

func memoryOf(kv *mvccpb.KeyValue) int64 {
	if kv == nil {
		return 0
	}
	return responseMemory(1, int64(len(kv.Key)+len(kv.Value)))
}

// fit reports whether the keys that a call reads take no more memory than limit.
func (g *Gate) fit(ctx context.Context, d *requestCost, limit int64) (bool, error) {
	if s := g.scanner.sizes(); s != nil {
		if _, most := spanOf(s, d.reads, loadedKeys); most <= limit {
			return true, nil
		}
	}
	if err := g.store.authorizeReads(ctx, d); err != nil {
		return false, err
	}
	return g.measure(ctx, d.reads, limit) <= limit, nil
}

// admitLock refuses a lock or an election whose name is the prefix of much data. etcd loads all of that again and
// again, through a client within the server, which no interceptor sees.
func (g *Gate) admitLock(ctx context.Context, keys *pb.RangeRequest) error {
	if err := g.store.keepUp(ctx); err != nil {
		return err
	}
	fits, err := g.fit(ctx, &requestCost{reads: []*pb.RangeRequest{keys}, latest: true}, g.weakestMemory()/256)
	if err != nil || fits {
		return err
	}
	return g.tooLarge("too much data is stored under the name of this lock or election. Choose a name that is not a " +
		"prefix of other keys")
}

// observeStream admits the election that a client asks to observe.
type observeStream struct {
	grpc.ServerStream
	gate *Gate
}

func (s observeStream) RecvMsg(m any) error {
	if err := s.ServerStream.RecvMsg(m); err != nil {
		return err
	}
	return s.gate.admitLock(s.Context(), lockRange(m.(*v3electionpb.LeaderRequest).Name))
}
