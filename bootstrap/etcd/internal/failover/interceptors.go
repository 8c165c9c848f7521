package failover

import (
	"context"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
)

const (
	// maxRepeats is how often a read, a login or a renewal of a lease is repeated at a failover.
	maxRepeats = 3
	// A dropped proposal is sent again after dropPause, for as long as the slowest automatic election timeout, after
	// which raft gives a hand-over up.
	dropPause = 20 * time.Millisecond
	maxDrops  = int(5 * time.Second / dropPause)
)

// Options intercepts the server's calls. The JSON gateway is a gRPC client of the same server (etcd v3.7.5
// server/embed/serve.go, registerGateway), so its calls pass here too.
func (f *Tracker) Options() []grpc.ServerOption {
	return []grpc.ServerOption{grpc.ChainUnaryInterceptor(f.Unary), grpc.ChainStreamInterceptor(f.stream)}
}

// Unary runs one call, and repeats it after a failover where that is safe.
func (f *Tracker) Unary(ctx context.Context, request any, info *grpc.UnaryServerInfo,
	next grpc.UnaryHandler) (any, error) {
	kind, key := kindOf(info.FullMethod, request)
	if login, ok := request.(*pb.AuthenticateRequest); ok {
		// The handler erases the password, so each attempt gets a copy.
		password, handler := login.Password, next
		login.Password = ""
		next = func(ctx context.Context, _ any) (any, error) {
			return handler(ctx, &pb.AuthenticateRequest{Name: login.Name, Password: password})
		}
	}
	for repeats, drops := 0, 0; ; {
		var response any
		var err, ended error
		// The last question about a lease is left to etcd, because the leader may only be slow.
		if kind == localCall || kind == readCall || kind == leaseCall && repeats == maxRepeats {
			response, err = next(ctx, request)
		} else {
			c := &waitingCall{kind: kind, key: key}
			response, err = f.attempt(ctx, c, request, next)
			ended = c.ended
		}
		switch {
		case err == nil || ctx.Err() != nil:
			return response, err
		case info.FullMethod == pb.Maintenance_MoveLeader_FullMethodName && asksForPause(ctx, err):
			f.pause(ctx)
			return nil, err
		case kind.resendable() && usersChanged(err):
		case kind.resendable() && proposalDropped(err) && drops < maxDrops:
			drops++
			select {
			case <-time.After(dropPause):
			case <-ctx.Done():
				return nil, err
			}
		case kind.idempotent() && repeats < maxRepeats && (ended != nil || leaderChanged(err)):
			repeats++
		default:
			return response, err
		}
	}
}

// attempt runs a call once, until it returns or a sweep ends it. An answer that came in the meantime counts.
func (f *Tracker) attempt(ctx context.Context, c *waitingCall, request any, next grpc.UnaryHandler) (any, error) {
	ctx, c.cancel = context.WithCancel(ctx)
	defer c.cancel()
	f.add(ctx, c)
	response, err := next(ctx, request)
	if ended := f.remove(c); ended != nil && err != nil {
		return nil, ended
	}
	return response, err
}

func (f *Tracker) stream(server any, s grpc.ServerStream, info *grpc.StreamServerInfo, next grpc.StreamHandler) error {
	switch info.FullMethod {
	case pb.Lease_LeaseKeepAlive_FullMethodName:
		return f.repeatRenewals(server, s, next)
	case pb.KV_RangeStream_FullMethodName:
		return repeatRangeStream(server, s, next)
	}
	return next(server, s)
}

// repeatRenewals keeps a stream of lease renewals open across a failover: it abandons the handler that waits for the
// former leader, and gives the unanswered renewal to a new handler.
func (f *Tracker) repeatRenewals(server any, s grpc.ServerStream, next grpc.StreamHandler) error {
	for last := (renewal{}); ; {
		r := &renewals{ServerStream: s, failover: f, call: waitingCall{kind: leaseCall}, open: last}
		r.ctx, r.call.cancel = context.WithCancel(s.Context())
		err := next(server, r)
		r.call.cancel()
		ended := f.remove(&r.call)
		if err != nil && s.Context().Err() != nil {
			return s.Context().Err() // only this context says "no leader" to a client that requires one
		}
		if ended == nil && !usersChanged(err) {
			return err
		}
		last = renewal{lease: r.open.lease, repeats: r.open.repeats + 1}
	}
}

// renewal is a request to keep a lease alive.
type renewal struct {
	lease   int64
	repeats int
}

// renewals is the stream as one handler sees it. The handler receives and answers in turn (etcd v3.7.5
// server/etcdserver/api/v3rpc/lease.go), so after a sweep has ended its call, it never touches the real stream again.
type renewals struct {
	grpc.ServerStream
	ctx      context.Context
	failover *Tracker
	call     waitingCall
	open     renewal // received and not answered yet
}

func (r *renewals) Context() context.Context { return r.ctx }

func (r *renewals) RecvMsg(m any) error {
	request, ok := m.(*pb.LeaseKeepAliveRequest)
	if !ok {
		return r.ServerStream.RecvMsg(m)
	}
	if r.open.repeats > 0 {
		request.ID = r.open.lease
	} else if err := r.ServerStream.RecvMsg(m); err != nil {
		return err
	}
	if r.open.lease = request.ID; r.open.repeats < maxRepeats {
		r.failover.add(r.ctx, &r.call)
	}
	return nil
}

func (r *renewals) SendMsg(m any) error {
	if ended := r.failover.remove(&r.call); ended != nil {
		return ended
	}
	r.open = renewal{}
	return r.ServerStream.SendMsg(m)
}
