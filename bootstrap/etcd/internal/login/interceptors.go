package login

import (
	"context"
	"strings"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

// Options intercepts the server's calls. They must precede all interceptors that ask etcd who the caller is.
func (l *Sessions) Options() []grpc.ServerOption {
	return []grpc.ServerOption{grpc.ChainUnaryInterceptor(l.unary), grpc.ChainStreamInterceptor(l.stream)}
}

func (l *Sessions) unary(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any,
	error) {
	if r, ok := request.(*pb.AuthenticateRequest); ok {
		return l.authenticate(ctx, r, next)
	}
	if t := ticketOf(ctx); t != "" {
		token, err := l.token(ctx, t)
		if err != nil {
			return nil, err
		}
		ctx = withToken(ctx, token)
	}
	response, err := next(ctx, request)
	if r, ok := request.(*pb.AuthUserGetRequest); ok && err == nil {
		err = l.answerPasswordQuestion(ctx, r.Name)
	}
	return response, err
}

// authenticate answers a login with a ticket in place of etcd's token.
func (l *Sessions) authenticate(ctx context.Context, r *pb.AuthenticateRequest,
	next grpc.UnaryHandler) (*pb.AuthenticateResponse, error) {
	if t := ticketOf(ctx); t != "" && l.repeats(ctx, t, r) {
		s := l.server
		return &pb.AuthenticateResponse{Token: string(t), Header: &pb.ResponseHeader{ClusterId: uint64(s.Cluster().ID()),
			MemberId: uint64(s.MemberID()), Revision: s.KV().Rev(), RaftTerm: s.Term()}}, nil
	}
	password := r.Password // the handler erases it
	response, err := next(ctx, r)
	if err != nil {
		return nil, err
	}
	login := response.(*pb.AuthenticateResponse)
	t, err := l.issue(r.Name, password, login.Token)
	return &pb.AuthenticateResponse{Header: login.Header, Token: string(t)}, err
}

// repeats reports whether a login would give its caller the ticket that the caller has sent along. etcd's client logs
// in again for each stream that it opens, also for a refused one, and etcd would hash the password and write to the
// raft log each time.
func (l *Sessions) repeats(ctx context.Context, t ticket, r *pb.AuthenticateRequest) bool {
	// The password may have been changed at another member.
	if <-l.started; l.server.LinearizableReadNotify(ctx) != nil {
		return false
	}
	sealed, _ := l.open(t)
	if sealed == nil || sealed.Name != r.Name || !l.guesses.match(sealed.Password, r.Password, time.Now()) {
		return false
	}
	token, err := l.token(ctx, t)
	return err == nil && token != string(t)
}

func (l *Sessions) stream(server any, s grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler) error {
	if t := ticketOf(s.Context()); t != "" {
		s = &ticketStream{ServerStream: s, logins: l, ticket: t, ctx: tokenContext{Context: s.Context()}}
	}
	return next(server, s)
}

// ticketOf returns the ticket of a call, or "". It looks where etcd looks for a token (etcd v3.7.5
// server/auth/store.go, AuthInfoFromCtx).
func ticketOf(ctx context.Context) ticket {
	tokens := metadata.ValueFromIncomingContext(ctx, rpctypes.TokenFieldNameGRPC)
	if len(tokens) == 0 {
		tokens = metadata.ValueFromIncomingContext(ctx, rpctypes.TokenFieldNameSwagger)
	}
	if len(tokens) > 0 {
		if token := strings.TrimPrefix(tokens[0], "Bearer "); strings.HasPrefix(token, ticketPrefix) {
			return ticket(token)
		}
	}
	return ""
}

func withToken(ctx context.Context, token string) context.Context {
	md, ok := metadata.FromIncomingContext(ctx)
	if !ok {
		md = metadata.MD{}
	}
	md.Set(rpctypes.TokenFieldNameGRPC, token)
	return metadata.NewIncomingContext(ctx, md)
}

// ticketStream exchanges its ticket at each request, because etcd checks the token at each new watch and renewal.
type ticketStream struct {
	grpc.ServerStream
	logins *Sessions
	ticket ticket
	ctx    tokenContext
}

func (s *ticketStream) Context() context.Context { return &s.ctx }

func (s *ticketStream) RecvMsg(m any) error {
	if err := s.ServerStream.RecvMsg(m); err != nil {
		return err
	}
	token, err := s.logins.token(s.ctx.Context, s.ticket)
	if err == nil {
		s.ctx.latest.Store(new(withToken(s.ctx.Context, token)))
	}
	return err
}

// tokenContext shows the latest token also to the contexts that were derived from it earlier.
type tokenContext struct {
	context.Context
	latest atomic.Pointer[context.Context]
}

func (c *tokenContext) Value(key any) any {
	if latest := c.latest.Load(); latest != nil {
		return (*latest).Value(key)
	}
	return c.Context.Value(key)
}
