package admission

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"muster/bootstrap"
)

// Gate admits, delays or refuses the calls to one member.
type Gate struct {
	memory int64 // of the board, in bytes
	others atomic.Pointer[bootstrap.WeakestMember]

	started chan struct{} // closed once store and scanner are set
	store   *store
	scanner *keyScanner

	calls, streams *clientLimit
	backlog        *clientLimit // bytes of events that wait for their clients
	watches        *watchSet
	pool           *memoryPool
	writes         *writeQueue
	writeDelay     writeDelay
	throttle       throttle

	keys, revisions, leases, uncounted growthLimit

	refused refusalStreaks

	gateway atomic.Pointer[string] // the address of the JSON gateway's own connection
}

// New returns the gate for a board with that many bytes of memory. If that is unknown, 0, all is admitted.
func New(memory int64, space Space) *Gate {
	limit := bootstrap.LoadLimit(memory)
	g := &Gate{memory: memory, started: make(chan struct{}), pool: newMemoryPool(memory), writes: newWriteQueue(memory),
		calls:   &clientLimit{limit: limit.Streams, modest: 8, assured: 2},
		streams: &clientLimit{limit: limit.Streams, modest: 8},
		backlog: &clientLimit{limit: memory / 32, modest: 256 << 10},
		watches: &watchSet{quota: clientLimit{limit: limit.Watches, modest: 32}},
	}
	g.throttle.Space = space
	g.SetWeakest(bootstrap.WeakestMember{})
	return g
}

// Start lets calls through to s. disconnect closes the connections of clients that keep memory from others because they
// do not read. It gets their addresses, without a port for clients of the JSON gateway.
func (g *Gate) Start(s *etcdserver.EtcdServer, disconnect func(addresses map[string]bool)) {
	g.pool.disconnect = disconnect
	g.store = openStore(s)
	g.scanner = startKeyScanner(g.store, g.throttle.Quota, g.weakestMemory)
	close(g.started)
}

// SetWeakest tells the gate what the other members can apply.
func (g *Gate) SetWeakest(w bootstrap.WeakestMember) { g.others.Store(&w) }

func (g *Gate) weakestMemory() int64 { return min(g.memory, cmp.Or(g.others.Load().Memory, g.memory)) }

// Load returns the member's load, without its connections. It also has the statistics updated in the background, so it
// must be called about once a second. known is false until the first scan has ended.
func (g *Gate) Load() (load bootstrap.Load, known bool) {
	if g.memory == 0 {
		return load, false
	}
	g.scanner.refresh()
	usage := g.scanner.usage.Load()
	if usage == nil {
		return load, false
	}
	load = usage.Load
	load.Streams, load.Watches, load.FanOut = g.streams.inUse(), g.watches.quota.inUse(), g.watches.fanOut()
	load.Refusing = g.refused.persisting(time.Now())
	return load, true
}

// IsGateway reports whether the connection from an address carries the calls of the JSON gateway.
func (g *Gate) IsGateway(address string) bool {
	known := g.gateway.Load()
	return known != nil && *known == address
}

// Options returns the server's interceptors.
func (g *Gate) Options() []grpc.ServerOption {
	if g.memory == 0 {
		return nil
	}
	held := newRefusals(g)
	return []grpc.ServerOption{grpc.ChainUnaryInterceptor(held.unary, g.unary),
		grpc.ChainStreamInterceptor(held.stream, g.stream)}
}

func (g *Gate) unary(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	<-g.started
	c, d := g.clientOf(ctx), costOf(request)
	switch {
	case d.queues && g.streams.take(c, 1):
		defer g.streams.give(c, 1)
	case d.queues:
		return nil, g.refuse(bootstrap.LimitStreams, g.tooManyStreams())
	case g.calls.take(c, 1):
		defer g.calls.give(c, 1)
	default:
		return nil, g.refuse(bootstrap.LimitCalls, rpctypes.ErrGRPCRequestTooManyRequests)
	}
	if r, ok := request.(*pb.CompactionRequest); ok {
		compact := func(step *pb.CompactionRequest) error { _, err := next(ctx, step); return err }
		if err := g.compactInSteps(ctx, r, compact); err != nil {
			return nil, err
		}
	}
	// These may wait for long, so they precede the sizing.
	if err := g.admitGrowth(ctx, c, &d); err != nil {
		return nil, err
	}
	if err := g.admitBytes(ctx, c, &d); err != nil {
		return nil, err
	}
	if !d.queues {
		g.throttle.inFlight.Add(d.stored)
		defer g.throttle.inFlight.Add(-d.stored)
	}
	if d.needsCatchUp() {
		// A member that lags would size the call by old data.
		if err := g.store.catchUp(ctx); err != nil {
			return nil, err
		}
		if !d.writes {
			markSerializable(request) // etcd need not wait for the same again
		}
	}
	held, err := g.admit(ctx, c, &d)
	if err != nil {
		return nil, err
	}
	if held != nil {
		// The response is encoded and sent after the handler has returned.
		defer func() {
			held.sending()
			context.AfterFunc(ctx, held.release)
		}()
	}
	if err := g.sizingInterrupted(ctx, &d); err != nil {
		return nil, err
	}
	if d.bytes < mediumWrite {
		return g.withQuota(next(ctx, request))
	}
	done, err := g.writes.await(ctx, c, &d)
	if errors.Is(err, rpctypes.ErrGRPCRequestTooManyRequests) {
		g.CountRefusal(bootstrap.LimitCalls)
	}
	if err != nil {
		return nil, err
	}
	defer done()
	if d.bytes < largeWrite || d.queues {
		return next(ctx, request)
	}
	var response any
	err = g.writeDelay.around(ctx, func() (err error) {
		// The entry stays in memory when its client gives up, so it keeps its slot. etcd's own timeout ends the wait.
		response, err = next(context.WithoutCancel(ctx), request)
		return err
	})
	return response, err
}

// admit checks what a call costs every member, and then waits for the memory that it takes on this one.
func (g *Gate) admit(ctx context.Context, c client, d *requestCost) (*grant, error) {
	if err := g.admitApply(ctx, d); err != nil {
		return nil, err
	}
	if d.lock != nil {
		return nil, g.admitLock(ctx, d.lock)
	}
	return g.reserve(ctx, c, d)
}

// sizingInterrupted returns an error if the call may have been admitted because only a part of its keys was read. That
// happens when its client gives up or the server stops, and etcd may still propose the call in both cases.
func (g *Gate) sizingInterrupted(ctx context.Context, d *requestCost) error {
	switch {
	case len(d.reads) == 0 && len(d.deletes) == 0 && d.lock == nil:
		return nil
	case ctx.Err() != nil:
		return contextError(ctx)
	}
	return g.store.whileOpen(func() error { return nil })
}

func (g *Gate) stream(server any, s grpc.ServerStream, info *grpc.StreamServerInfo, next grpc.StreamHandler) error {
	<-g.started
	c := g.clientOf(s.Context())
	// The agent takes its snapshots by a stream, and needs the assured calls for that.
	count := g.streams
	if info.FullMethod == pb.Maintenance_Snapshot_FullMethodName || info.FullMethod == pb.KV_RangeStream_FullMethodName {
		count = g.calls
	}
	if !count.take(c, 1) {
		return g.refuse(bootstrap.LimitStreams, g.tooManyStreams())
	}
	defer count.give(c, 1)
	handle := func(s grpc.ServerStream) error { return next(server, s) }
	switch info.FullMethod {
	case pb.Watch_Watch_FullMethodName:
		return g.serveWatches(s, c, handle)
	case pb.KV_RangeStream_FullMethodName:
		return g.serveRange(s, c, handle)
	case v3electionpb.Election_Observe_FullMethodName:
		return handle(observeStream{s, g})
	}
	return handle(s)
}

// tooManyStreams has the code at which etcd's clients try again, also at another member. Any other code would end the
// watches of a client that only reconnects.
func (g *Gate) tooManyStreams() error {
	return status.Errorf(codes.Unavailable, "muster: this member has %d MiB of memory and has reached its limit of "+
		"%d streams and waiting locks. Close some, let watches share a stream, or use another member", g.memory>>20, g.streams.limit)
}

// refusal returns the error for a call that there is no memory for.
func refusal(format string, args ...any) error {
	return status.Errorf(codes.ResourceExhausted, "muster: "+format, args...)
}

// tooLarge counts and returns the refusal of a call that needs too much memory.
func (g *Gate) tooLarge(format string, args ...any) error {
	return g.refuse(bootstrap.LimitRequests, refusal(format, args...))
}

// client is a connection. Behind the JSON gateway, which has one connection for all, it is a host.
type client struct {
	address string
	json    bool
}

func (g *Gate) clientOf(ctx context.Context) (c client) {
	if from, ok := peer.FromContext(ctx); ok {
		c.address = from.Addr.String()
	}
	if hosts := metadata.ValueFromIncomingContext(ctx, "x-forwarded-for"); len(hosts) > 0 {
		g.gateway.Store(new(c.address))
		return client{hosts[0], true}
	}
	return c
}

// costs returns the memory that a response takes for this client. The gateway decodes it, and encodes it again as text.
func (c client) costs(bytes int64) int64 {
	if c.json {
		return 4 * bytes
	}
	return bytes
}
