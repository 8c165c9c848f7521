package login

import (
	"context"
	"errors"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3rpc"
	servererrors "go.etcd.io/etcd/server/v3/etcdserver/errors"
	"go.etcd.io/etcd/server/v3/storage/backend"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"google.golang.org/grpc"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"muster/bootstrap/etcd/internal/admission"
	"muster/bootstrap/etcd/internal/embedded"
	"muster/bootstrap/etcd/internal/failover"
)

// touchEvery is well below the five minutes after which etcd forgets an unused token.
const touchEvery = time.Minute

// Sessions makes a login outlive its member. etcd keeps its tokens in each member's memory, and loses them at a
// restart. So clients get a [ticket] instead, with which any member can log in again for them. etcd still checks the
// password and the roles.
type Sessions struct {
	calls   *failover.Tracker
	started chan struct{} // closed once server is set
	server  *etcdserver.EtcdServer
	guesses guesses

	mu       sync.Mutex
	sessions map[ticket]*session
}

// session is this member's login for all holders of one ticket.
type session struct {
	done  chan struct{} // closed once token or err is set
	token string        // etcd's own; "" if the ticket has ended
	err   error         // why the member cannot tell
	// opened is the revision of users and roles at which the ticket was last opened.
	opened atomic.Uint64
}

// New returns sessions that log in through calls. Logins wait until [Sessions.Run] has the server.
func New(calls *failover.Tracker) *Sessions {
	return &Sessions{calls: calls, started: make(chan struct{}), sessions: map[ticket]*session{}}
}

// Run keeps etcd from forgetting the sessions' tokens, which a call that waits for a lock needs at its end, and prunes
// the sessions that have ended.
func (l *Sessions) Run(ctx context.Context, server *etcdserver.EtcdServer) {
	l.server = server
	close(l.started)
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(touchEvery):
		}
		l.mu.Lock()
		sessions := maps.Clone(l.sessions)
		l.mu.Unlock()
		for t, s := range sessions {
			if <-s.done; !l.valid(t, s) {
				l.drop(t, s)
			}
		}
	}
}

// issue returns the ticket for a login that etcd has just answered with token.
func (l *Sessions) issue(user, password, token string) (ticket, error) {
	record, err := l.user(user)
	if err != nil {
		return "", err
	}
	if len(record.GetPassword()) == 0 {
		return "", rpctypes.ErrGRPCAuthFailed // deleted meanwhile
	}
	t := sealTicket(user, password, record.Password)
	l.session(t, func() (string, error) { return token, nil })
	return t, nil
}

// token exchanges a ticket for a token of etcd. A ticket that has ended is returned as it is, for etcd to refuse.
func (l *Sessions) token(ctx context.Context, t ticket) (string, error) {
	for <-l.started; l.server.AuthStore().IsAuthEnabled(); {
		s := l.session(t, func() (string, error) { return l.logIn(t) })
		select {
		case <-s.done:
		case <-ctx.Done():
			if _, ok := status.FromError(ctx.Err()); ok {
				return "", ctx.Err() // "no leader", for a stream that requires one
			}
			return "", status.FromContextError(ctx.Err()).Err()
		}
		if s.token == "" {
			return string(t), s.err
		}
		if l.valid(t, s) {
			return s.token, nil
		}
		l.drop(t, s)
	}
	return string(t), nil
}

// session returns the ticket's session, and starts one if there is none. The login does not end with the call that
// started it, so it also succeeds for clients with short deadlines.
func (l *Sessions) session(t ticket, logIn func() (string, error)) *session {
	l.mu.Lock()
	defer l.mu.Unlock()
	if s := l.sessions[t]; s != nil {
		return s
	}
	s := &session{done: make(chan struct{})}
	l.sessions[t] = s
	go func() {
		defer close(s.done)
		if s.token, s.err = logIn(); s.token == "" {
			l.drop(t, s)
		}
	}()
	return s
}

func (l *Sessions) drop(t ticket, s *session) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.sessions[t] == s {
		delete(l.sessions, t)
	}
}

// valid reports whether a session may still be used. The ticket is opened again after each change of users, because a
// member that learns of a new password from a raft snapshot keeps the old tokens (etcd v3.7.5 server/auth/store.go,
// Recover).
func (l *Sessions) valid(t ticket, s *session) bool {
	if s.token == "" {
		return false
	}
	if revision := l.server.AuthStore().Revision(); s.opened.Load() != revision {
		if request, _ := l.open(t); request == nil {
			return false
		}
		s.opened.Store(revision)
	}
	user, err := l.server.AuthStore().AuthInfoFromCtx(withToken(context.Background(), s.token))
	return user != nil && err == nil
}

// logIn returns a new token of etcd, or "" if the ticket has ended.
func (l *Sessions) logIn(t ticket) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*l.server.Cfg.ReqTimeout())
	defer cancel()
	// This member may lag behind the one that sealed the ticket.
	err := l.server.LinearizableReadNotify(ctx)
	for errors.Is(err, servererrors.ErrLeaderChanged) {
		err = l.server.LinearizableReadNotify(ctx)
	}
	if err != nil {
		return "", rpctypes.ErrGRPCTimeout
	}
	request, err := l.open(t)
	if request == nil {
		return "", err
	}
	response, err := l.calls.Unary(ctx, request, &grpc.UnaryServerInfo{},
		func(ctx context.Context, r any) (any, error) {
			return v3rpc.NewAuthServer(l.server).Authenticate(ctx, r.(*pb.AuthenticateRequest))
		})
	switch {
	case err == nil:
		return response.(*pb.AuthenticateResponse).Token, nil
	case errors.Is(err, rpctypes.ErrGRPCAuthFailed), errors.Is(err, rpctypes.ErrGRPCAuthNotEnabled):
		return "", nil
	}
	return "", rpctypes.ErrGRPCTimeout
}

// open returns the login that a ticket stands for, or nil if the ticket has ended.
func (l *Sessions) open(t ticket) (request *pb.AuthenticateRequest, err error) {
	user, password, ok := t.open(func(user string) []byte {
		var record *authpb.User
		record, err = l.user(user)
		return record.GetPassword()
	})
	if !ok {
		return nil, err
	}
	return &pb.AuthenticateRequest{Name: user, Password: password}, nil
}

// user returns etcd's record of a user, whose field Password is the hash, or nil if there is none.
func (l *Sessions) user(name string) (*authpb.User, error) {
	<-l.started
	var user *authpb.User
	var err error
	read := func(tx backend.UnsafeReader) error {
		_, records := tx.UnsafeRange(schema.AuthUsers, []byte(name), nil, 0)
		if len(records) == 0 {
			return nil
		}
		user = &authpb.User{}
		return proto.Unmarshal(records[0], user)
	}
	if !embedded.Attached(l.server, func() { err = admission.View(l.server, read) }) {
		return nil, rpctypes.ErrGRPCStopped
	}
	return user, err
}
