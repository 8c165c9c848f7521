package admission

import (
	"context"
	"errors"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

const (
	// refusalPause is the least time from a request to its refusal. Many clients try again without a pause of their
	// own.
	refusalPause = 500 * time.Millisecond
	// heldCall is about the memory of a call without its request: the goroutine and gRPC's stream.
	heldCall = 32 << 10
)

// refusals holds refused calls and streams for a moment. Those that it has no memory for are answered at once. A
// refused watch waits in its stream's [watchQueue].
type refusals struct {
	bytes          clientLimit
	clientOf       func(context.Context) client
	tooManyStreams error
}

func newRefusals(g *Gate) *refusals {
	return &refusals{bytes: clientLimit{limit: g.memory / 32, modest: 8 * heldCall}, clientOf: g.clientOf,
		tooManyStreams: g.tooManyStreams()}
}

func (r *refusals) unary(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
	began := time.Now()
	response, err := next(ctx, request)
	if r.includes(err) {
		c, bytes := r.clientOf(ctx), int64(heldCall)
		if m, ok := request.(proto.Message); ok {
			if c.json { // the gateway keeps its own copies
				bytes += c.costs(int64(proto.Size(m)))
			}
			proto.Reset(m) // gRPC refers to the request until the call ends
		}
		r.hold(ctx, c, bytes, began)
	}
	return response, err
}

func (r *refusals) stream(server any, s grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler) error {
	began := time.Now()
	err := next(server, s)
	if r.includes(err) {
		r.hold(s.Context(), r.clientOf(s.Context()), heldCall, began)
	}
	return err
}

// includes reports whether err refuses a call because of the member's load. NOSPACE is left out: the agent's own calls
// meet it while they end the alarm.
func (r *refusals) includes(err error) bool {
	if status.Code(err) == codes.ResourceExhausted {
		return !errors.Is(err, rpctypes.ErrGRPCNoSpace)
	}
	return errors.Is(err, r.tooManyStreams)
}

func (r *refusals) hold(ctx context.Context, c client, bytes int64, began time.Time) {
	pause := refusalPause - time.Since(began)
	if deadline, ok := ctx.Deadline(); ok {
		// After a timeout the client would know neither the reason, nor that its write was not stored.
		pause = min(pause, time.Until(deadline)/2)
	}
	if pause <= 0 || !r.bytes.take(c, bytes) {
		return
	}
	defer r.bytes.give(c, bytes)
	select {
	case <-time.After(pause):
	case <-ctx.Done():
	}
}
