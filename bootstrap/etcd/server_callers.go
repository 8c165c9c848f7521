package etcd

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
)

// separateCallers makes each caller of the Lock and Election services wait under its own identity. Those services watch
// keys through one client inside the server. That client shares a stream among all watches with the same outgoing
// metadata, and the stream keeps the identity of whoever opened it (v3.7.5 client/v3/watch.go, streamKeyFromCtx). These
// options must follow those that exchange a ticket for a token.
func separateCallers() []grpc.ServerOption {
	return []grpc.ServerOption{
		grpc.ChainUnaryInterceptor(func(ctx context.Context, request any, info *grpc.UnaryServerInfo,
			next grpc.UnaryHandler) (any, error) {
			switch info.FullMethod {
			case v3lockpb.Lock_Lock_FullMethodName, v3electionpb.Election_Campaign_FullMethodName:
				ctx = withCaller(ctx)
			}
			return next(ctx, request)
		}),
		grpc.ChainStreamInterceptor(func(server any, s grpc.ServerStream, info *grpc.StreamServerInfo,
			next grpc.StreamHandler) error {
			if info.FullMethod == v3electionpb.Election_Observe_FullMethodName {
				s = callerStream{s}
			}
			return next(server, s)
		}),
	}
}

// callerStream derives its context on demand, because a ticket becomes a token only with the stream's request.
type callerStream struct{ grpc.ServerStream }

func (s callerStream) Context() context.Context { return withCaller(s.ServerStream.Context()) }

// withCaller adds a digest of all that etcd derives an identity from (v3.7.5 server/auth/store.go, AuthInfoFromCtx and
// AuthInfoFromTLS). The user's name would not do, because the token of an earlier login may have ended. A value for each
// call would cost every waiter a stream of its own.
func withCaller(ctx context.Context) context.Context {
	digest := sha256.New()
	for _, key := range []string{rpctypes.TokenFieldNameGRPC, rpctypes.TokenFieldNameSwagger, "grpcgateway-accept"} {
		fmt.Fprintf(digest, "%q", metadata.ValueFromIncomingContext(ctx, key))
	}
	if from, ok := peer.FromContext(ctx); ok {
		if info, ok := from.AuthInfo.(credentials.TLSInfo); ok && len(info.State.PeerCertificates) > 0 {
			digest.Write(info.State.PeerCertificates[0].RawSubject)
		}
	}
	return metadata.AppendToOutgoingContext(ctx, "muster-caller", hex.EncodeToString(digest.Sum(nil)))
}
