package etcd

import (
	"context"
	"errors"
	"maps"
	"path"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/auth"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"google.golang.org/grpc"

	"muster/internal/bugreport"
)

// denialInterval is how often one application's denied requests of one kind are logged. A client retries until somebody
// widens its role, and each line wears the card.
const denialInterval = time.Minute

// denialLog names the applications whose roles are too small. If etcd logs a denial at all, it has the user inside
// the text of the request, which `agent logs` must omit.
type denialLog struct {
	lg     *zap.Logger
	server atomic.Pointer[etcdserver.EtcdServer]

	mu     sync.Mutex
	logged map[denial]time.Time
}

type denial struct{ user, method string }

// options must follow those that exchange a ticket for a token, and precede admission, which also denies requests.
func (d *denialLog) options() []grpc.ServerOption {
	return []grpc.ServerOption{
		grpc.ChainUnaryInterceptor(func(ctx context.Context, request any, info *grpc.UnaryServerInfo,
			next grpc.UnaryHandler) (any, error) {
			response, err := next(ctx, request)
			if denied(err) {
				d.note(ctx, info.FullMethod)
			}
			return response, err
		}),
		grpc.ChainStreamInterceptor(func(server any, s grpc.ServerStream, info *grpc.StreamServerInfo,
			next grpc.StreamHandler) error {
			if info.FullMethod == pb.Watch_Watch_FullMethodName {
				s = deniedWatches{s, d}
			}
			err := next(server, s)
			if denied(err) {
				d.note(s.Context(), info.FullMethod)
			}
			return err
		}),
	}
}

// denied recognizes the error in each of the forms that etcd's services give it.
func denied(err error) bool {
	return err != nil && (errors.Is(rpctypes.Error(err), rpctypes.ErrPermissionDenied) ||
		errors.Is(err, auth.ErrPermissionDenied))
}

// deniedWatches notices a denied watch, which is a response and does not end its stream.
type deniedWatches struct {
	grpc.ServerStream
	log *denialLog
}

func (s deniedWatches) SendMsg(m any) error {
	if r, ok := m.(*pb.WatchResponse); ok && r.Canceled && r.CancelReason == rpctypes.ErrGRPCPermissionDenied.Error() {
		s.log.note(s.Context(), pb.Watch_Watch_FullMethodName)
	}
	return s.ServerStream.SendMsg(m)
}

func (d *denialLog) note(ctx context.Context, method string) {
	caller, err := d.server.Load().AuthInfoFromCtx(ctx)
	if err != nil || caller == nil || !d.due(denial{caller.Username, method}, time.Now()) {
		return
	}
	// The core is called directly, because the logger samples lines by their text, which would hide other applications.
	_ = d.lg.Core().Write(zapcore.Entry{Level: zapcore.WarnLevel, Message: "denied a request that the application's " +
		"role does not allow. Check the role with `agent access list`"},
		[]zap.Field{zap.String(bugreport.ApplicationField, caller.Username),
			zap.String("denied-call", path.Base(method))})
}

func (d *denialLog) due(key denial, now time.Time) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if at, found := d.logged[key]; found && now.Sub(at) < denialInterval {
		return false
	}
	maps.DeleteFunc(d.logged, func(_ denial, at time.Time) bool { return now.Sub(at) >= denialInterval })
	d.logged[key] = now
	return true
}
