package etcd

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/auth"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3client"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/status"

	"muster/bootstrap/etcd/internal/embedded"
)

// AccessSetup is what a server needs to settle access control before it serves its first client.
type AccessSetup struct {
	// Applications names those that have a working certificate.
	Applications []string `json:"applications,omitempty"`
	// Recovering says that the server prepares the data of a recovered cluster, which no client uses yet.
	Recovering bool `json:"recovering,omitempty"`
	// Off comes with Recovering, and says that the owner has turned access control off. It overrides the choice in the
	// data, which may be older or another fleet's.
	Off bool `json:"off,omitempty"`
	// Revoked comes with Recovering, and names the applications whose users and roles the data must lose.
	Revoked []string `json:"revoked,omitempty"`
}

// accessFacts is what a server's data and configuration say about access control.
type accessFacts struct {
	tls      bool // this server has it
	allTLS   bool // so have all members
	alone    bool // the cluster has one member
	unused   bool // the cluster has never had a key, or a user besides root
	enabled  bool
	byMuster bool // onRole exists
	ownerOff bool // offRole exists
}

// pending reports whether access control is off although it should be on.
func (f accessFacts) pending() bool { return f.tls && !f.enabled && !f.ownerOff }

// accessStep is a change that a server makes before it serves clients.
type accessStep int

const (
	accessSettled accessStep = iota
	accessTurnOn
	accessTurnOff
	accessForgetOff
	accessSuspend
	accessRemoveRevoked
)

// nextAccessStep returns what remains to be done. A cluster that applications may already use is left to the leader's
// agent, which waits until all members have been upgraded.
func nextAccessStep(setup AccessSetup, f accessFacts) accessStep {
	switch {
	case setup.Recovering && setup.Off && (f.enabled || !f.ownerOff):
		return accessTurnOff
	case setup.Recovering && !setup.Off && f.ownerOff:
		return accessForgetOff
	case !f.tls && f.byMuster:
		// Without TLS only a password would get anyone in, and nobody has root's.
		return accessSuspend
	case !f.pending() || !f.allTLS:
		return accessSettled
	case setup.Recovering, f.unused, f.alone && len(setup.Applications) == 0:
		return accessTurnOn
	}
	return accessSettled
}

// readAccess returns false if the server is stopping.
func readAccess(s *etcdserver.EtcdServer, tls bool) (accessFacts, bool) {
	f := accessFacts{tls: tls, allTLS: true}
	members := serverMembers(s)
	f.alone = len(members) == 1
	for _, m := range members {
		f.allTLS = f.allTLS && strings.HasPrefix(m.PeerURL, "https://")
	}
	var users *pb.AuthUserListResponse
	var roles *pb.AuthRoleListResponse
	var err error
	if !embedded.Attached(s, func() {
		var rolesErr error
		// The switch is read first, because the owner's choice is recorded before access control goes off.
		f.enabled = s.AuthStore().IsAuthEnabled()
		users, err = s.AuthStore().UserList(&pb.AuthUserListRequest{})
		roles, rolesErr = s.AuthStore().RoleList(&pb.AuthRoleListRequest{})
		err = errors.Join(err, rolesErr)
	}) || err != nil {
		return accessFacts{}, false
	}
	f.unused = s.KV().Rev() == 1 && !slices.ContainsFunc(users.Users, func(name string) bool { return name != RootUser })
	f.byMuster = slices.Contains(roles.Roles, onRole)
	f.ownerOff = slices.Contains(roles.Roles, offRole)
	return f, true
}

// accessGate makes all calls wait until access control is settled, so that no certificate gets more than its role even
// for a moment.
type accessGate struct{ open chan struct{} }

func newAccessGate() accessGate { return accessGate{open: make(chan struct{})} }

func (g accessGate) options() []grpc.ServerOption {
	return []grpc.ServerOption{
		grpc.ChainUnaryInterceptor(func(ctx context.Context, request any, _ *grpc.UnaryServerInfo,
			next grpc.UnaryHandler) (any, error) {
			if err := g.wait(ctx); err != nil {
				return nil, err
			}
			return next(ctx, request)
		}),
		grpc.ChainStreamInterceptor(func(server any, s grpc.ServerStream, _ *grpc.StreamServerInfo,
			next grpc.StreamHandler) error {
			if err := g.wait(s.Context()); err != nil {
				return err
			}
			return next(server, s)
		}),
	}
}

func (g accessGate) wait(ctx context.Context) error {
	if embedded.IsClosed(g.open) {
		return nil
	}
	select {
	case <-g.open:
		return nil
	case <-ctx.Done():
		return status.FromContextError(ctx.Err()).Err()
	}
}

// settle opens the gate once the server is ready and has no step left to take. It ends with ctx or the server.
func (g accessGate) settle(ctx context.Context, c Config, s *etcdserver.EtcdServer, lg *zap.Logger) {
	select {
	case <-s.ReadyNotify():
	case <-s.StoppingNotify():
		return
	}
	for removed := false; c.Access != nil; {
		facts, running := readAccess(s, c.CA != "")
		if !running || ctx.Err() != nil {
			return
		}
		step := nextAccessStep(*c.Access, facts)
		if len(c.Access.Revoked) > 0 && !removed {
			step = accessRemoveRevoked
		}
		if step == accessSettled {
			break
		}
		err := takeAccessStep(ctx, s, step, *c.Access)
		if removed = removed || err == nil; err != nil && !enabledMeanwhile(err) {
			lg.Warn("could not set up access control, so clients are not served yet. Will retry", zap.Error(err))
			time.Sleep(retryPause)
		}
	}
	close(g.open)
}

// enabledMeanwhile reports whether a step failed only because another member was quicker.
func enabledMeanwhile(err error) bool {
	return errors.Is(err, rpctypes.ErrUserEmpty) || errors.Is(err, rpctypes.ErrAuthOldRevision) ||
		errors.Is(err, auth.ErrUserEmpty)
}

// takeAccessStep uses etcd's client for embedding programs, whose requests pass through raft like any other.
func takeAccessStep(ctx context.Context, s *etcdserver.EtcdServer, step accessStep, setup AccessSetup) error {
	client := v3client.New(s)
	defer client.Close()
	access, applications := accessControl{client.Auth}, setup.Applications
	// etcd identifies itself in the same way when it revokes an expired lease.
	ctx = s.AuthStore().WithRoot(ctx)
	switch step {
	case accessRemoveRevoked:
		var err error
		for _, name := range setup.Revoked {
			err = errors.Join(err, access.removeUser(ctx, name))
		}
		return err
	case accessTurnOff:
		return access.turnOff(ctx, applications)
	case accessForgetOff:
		return access.removeRole(ctx, offRole)
	case accessSuspend:
		return access.suspend(ctx, applications)
	}
	_, err := access.turnOn(ctx, applications)
	return err
}
