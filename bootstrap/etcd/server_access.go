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
	"google.golang.org/grpc/codes"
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
	accessRecords
	tls    bool // this server has it
	allTLS bool // so have all members
	alone  bool // the cluster has one member
	unused bool // the cluster has never had a key, or a user besides root
}

// accessStep is a change that a server makes before it serves clients.
type accessStep int

const (
	accessSettled accessStep = iota
	accessMigrate
	accessFollow
	accessTurnOn
	accessTurnOff
	accessForgetOff
	accessSuspend
	accessRemoveRevoked
)

// nextAccessStep returns what remains to be done.
func nextAccessStep(setup AccessSetup, f accessFacts) accessStep {
	step := accessChange(setup, f)
	// No certificate works without TLS, so none needs keys in order to keep working. If access control has been on before,
	// 0.6.0 may have suspended it, which leaves no other trace.
	suspended := !f.tls && !f.enabled && f.hasRoot
	// Without this record, a new cluster without TLS would later be taken for one of 0.5.0.
	newWithoutTLS := !f.tls && !f.enabled && f.unused
	if !f.recorded && (step != accessSettled || suspended || newWithoutTLS) {
		return accessMigrate
	}
	return step
}

// accessChange returns the next step in migrated data. A cluster that applications may already use is left to the
// agents.
func accessChange(setup AccessSetup, f accessFacts) accessStep {
	// The owner has run `etcdctl auth enable` after `agent access off`, and no agent has noticed yet.
	reenabled := f.enabled && f.ownerOff
	switch {
	case reenabled && f.tls:
		return accessSettled // the agents need to see this, because they remember the earlier choice
	case reenabled:
		return accessFollow
	case setup.Recovering && setup.Off && !f.ownerOff:
		return accessTurnOff
	case setup.Recovering && !setup.Off && f.ownerOff:
		return accessForgetOff
	case !f.tls && f.hasOnRole:
		// Without TLS only a password would get anyone in, and nobody may have root's.
		return accessSuspend
	case !f.tls || !f.allTLS || !f.pending():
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
	var err error
	if !embedded.Attached(s, func() {
		f.accessRecords = storedAccess(s.AuthStore())
		users, err = s.AuthStore().UserList(&pb.AuthUserListRequest{})
	}) || err != nil {
		return accessFacts{}, false
	}
	f.unused = s.KV().Rev() == 1 && !slices.ContainsFunc(users.Users, func(name string) bool { return name != RootUser })
	return f, true
}

// storedAccess returns the records as this member has applied them. It reads them in the order of [accessControl.read].
func storedAccess(store auth.AuthStore) accessRecords {
	has := func(role string) bool {
		_, err := store.RoleGet(&pb.AuthRoleGetRequest{Role: role})
		return err == nil
	}
	enabled := store.IsAuthEnabled()
	_, err := store.UserGet(&pb.AuthUserGetRequest{Name: RootUser})
	return accessRecords{enabled: enabled, hasRoot: err == nil, hasOnRole: has(onRole), ownerOff: has(offRole),
		recorded: has(migratedRole)}
}

// accessGate makes all calls wait until access control is settled, so that no certificate gets more than its role even
// for a moment. It also protects the record of the migration.
type accessGate struct{ open chan struct{} }

func newAccessGate() accessGate { return accessGate{open: make(chan struct{})} }

func (g accessGate) options() []grpc.ServerOption {
	return []grpc.ServerOption{
		grpc.ChainUnaryInterceptor(func(ctx context.Context, request any, _ *grpc.UnaryServerInfo,
			next grpc.UnaryHandler) (any, error) {
			if err := g.wait(ctx); err != nil {
				return nil, err
			}
			if r, ok := request.(*pb.AuthRoleDeleteRequest); ok && r.Role == migratedRole {
				return nil, status.Error(codes.FailedPrecondition, "muster: the role "+migratedRole+" cannot be deleted. "+
					"It has no permissions, and keeps applications without a role from getting all keys")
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
	leaderDeadline := time.Now().Add(s.Cfg.ElectionTimeout())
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
		// The founders all get here at once, and each would spend a tenth of a second or more on root's password.
		if facts.unused && s.Leader() != s.MemberID() && time.Now().Before(leaderDeadline) {
			time.Sleep(2 * time.Millisecond)
			continue
		}
		err := takeAccessStep(ctx, s, step, *c.Access, facts)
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
func takeAccessStep(ctx context.Context, s *etcdserver.EtcdServer, step accessStep, setup AccessSetup,
	f accessFacts) error {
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
	case accessMigrate:
		if !f.tls && f.hasRoot {
			return access.recordMigration(ctx, f.accessRecords)
		}
		granted, err := access.migrate(ctx, f.accessRecords, applications)
		if len(granted) > 0 {
			s.Logger().Warn("the data is from before access control, so these applications were given all keys. Check " +
				"them with `agent access list`: " + strings.Join(granted, ", "))
		}
		return err
	case accessFollow:
		return access.follow(ctx, f.accessRecords)
	case accessTurnOff:
		return access.turnOff(ctx, applications)
	case accessForgetOff:
		return access.removeRole(ctx, offRole)
	case accessSuspend:
		return access.suspend(ctx, applications)
	}
	return access.turnOn(ctx)
}
