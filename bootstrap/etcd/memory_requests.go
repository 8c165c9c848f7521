package etcd

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

const (
	// largeRequest is the size of a write, or the memory of a read, from which it waits for its turn. Smaller ones,
	// such as the agent's and the renewals of leases, never queue behind large ones.
	largeRequest = 64 << 10
	// roomWait is how long a read waits for others to free memory before it is refused.
	roomWait = 20 * time.Second
)

// admission delays or refuses large requests that would otherwise have the kernel kill the server. etcd limits only the
// size of one request, not that of a response or of all requests together.
type admission struct {
	memory int64 // of the board; 0: unknown, and all is admitted
	server atomic.Pointer[etcdserver.EtcdServer]

	writers chan struct{} // one element for each large write under way
	queued  atomic.Int64  // bytes of the large writes that wait or are under way

	measuring sync.Mutex    // held while a page of a range is read
	reader    chan struct{} // held by the first of the reads that wait for room
	promised  atomic.Int64  // bytes that admitted reads may still allocate
}

func newAdmission(memory int64) *admission {
	// Each write is held several times on each member, and every member admits as many: 4 on a board of 512 MiB.
	return &admission{memory: memory, writers: make(chan struct{}, max(memory>>27, 4)), reader: make(chan struct{}, 1)}
}

func (a *admission) option() grpc.ServerOption { return grpc.ChainUnaryInterceptor(a.intercept) }

func (a *admission) intercept(ctx context.Context, request any, _ *grpc.UnaryServerInfo,
	next grpc.UnaryHandler) (any, error) {
	s := a.server.Load()
	if s == nil || a.memory == 0 {
		return next(ctx, request)
	}
	var size int
	var ranges []*pb.RangeRequest
	switch r := request.(type) {
	case *pb.PutRequest:
		size = proto.Size(r)
	case *pb.RangeRequest:
		ranges = []*pb.RangeRequest{r}
	case *pb.DeleteRangeRequest:
		ranges = rangesOfDelete(r)
	case *pb.TxnRequest:
		size, ranges = proto.Size(r), rangesOfTxn(r)
	}
	if err := a.admitRead(ctx, s, ranges); err != nil {
		return nil, err
	}
	if size < largeRequest {
		return next(ctx, request)
	}
	return a.write(ctx, int64(size), func(ctx context.Context) (any, error) { return next(ctx, request) })
}

// write runs a large write in its turn. If too many wait, it returns the error that etcd gives when it is overloaded.
func (a *admission) write(ctx context.Context, size int64, do func(context.Context) (any, error)) (any, error) {
	defer a.queued.Add(-size)
	if all := a.queued.Add(size); all > size && all > a.memory/8 {
		return nil, rpctypes.ErrGRPCRequestTooManyRequests
	}
	select {
	case a.writers <- struct{}{}:
		defer func() { <-a.writers }()
	case <-ctx.Done():
		return nil, status.FromContextError(ctx.Err()).Err()
	}
	// The entry stays in memory when its client gives up, so it keeps its turn. etcd's own timeout ends the wait.
	return do(context.WithoutCancel(ctx))
}

// admitRead waits until the heap has room for reading the ranges, and reserves it until the request ends. The heap may
// grow to half of the board's memory.
func (a *admission) admitRead(ctx context.Context, s *etcdserver.EtcdServer, ranges []*pb.RangeRequest) error {
	// Measuring reads the ranges once more, which a database that is small for the board is spared.
	if len(ranges) == 0 || s.Backend().SizeInUse() < a.memory/256 {
		return nil
	}
	most := a.memory / 2
	need := readMemory(ctx, s, ranges, most, &a.measuring)
	if need < largeRequest {
		return nil
	}
	if need > most || !a.reserve(ctx, need, most) {
		if ctx.Err() != nil {
			return status.FromContextError(ctx.Err()).Err()
		}
		return status.Errorf(codes.ResourceExhausted, "muster: the response needs at least %d MiB of memory, which this "+
			"member's board of %d MiB cannot spare; read fewer keys at a time, with a limit and in the order of keys",
			need>>20+1, a.memory>>20)
	}
	context.AfterFunc(ctx, func() { a.promised.Add(-need) })
	return nil
}

// reserve waits for room for need more bytes below most, and reports whether it came. A read that fits at once passes
// those that wait.
func (a *admission) reserve(ctx context.Context, need, most int64) bool {
	if a.tryReserve(need, most) {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, roomWait)
	defer cancel()
	select {
	case a.reader <- struct{}{}:
		defer func() { <-a.reader }()
	case <-ctx.Done():
		return false
	}
	for pause := 10 * time.Millisecond; !a.tryReserve(need, most); pause = min(2*pause, 2*time.Second) {
		select {
		case <-time.After(pause):
			runtime.GC() // much of the heap may be garbage
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// tryReserve goes by the real heap, because a response stays there after its request until a slow client has taken it.
func (a *admission) tryReserve(need, most int64) bool {
	// A few modest reads always pass, or a member whose index alone fills the heap would serve none.
	if all := a.promised.Add(need); all <= most/64 || memoryHeld()+all <= most {
		return true
	}
	a.promised.Add(-need)
	return false
}
