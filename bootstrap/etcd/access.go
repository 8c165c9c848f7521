package etcd

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// RootUser is etcd's administrator. Access control cannot be enabled without a user of
// this name (v3.7.5 server/auth/store.go, AuthEnable).
const RootUser = "root"

// adminRole may do everything; etcd makes it by itself.
const adminRole = "root"

var allKeys = []Grant{{Read: true, Write: true}}

// accessControl switches etcd's access control, through a client or inside the server. Several boards may do that at
// once, so each step is safe to repeat, and a failure undoes nothing.
type accessControl struct{ clientv3.Auth }

// read returns the records. It reads the switch first, because the owner's choice is recorded before that goes off.
func (a accessControl) read(ctx context.Context) (accessRecords, error) {
	status, err := a.AuthStatus(ctx)
	if err != nil {
		return accessRecords{}, err
	}
	users, err := a.UserList(ctx)
	if err != nil {
		return accessRecords{}, err
	}
	roles, err := a.RoleList(ctx)
	if err != nil {
		return accessRecords{}, err
	}
	has := func(role string) bool { return slices.Contains(roles.Roles, role) }
	return accessRecords{enabled: status.Enabled, hasRoot: slices.Contains(users.Users, RootUser),
		hasOnRole: has(onRole), ownerOff: has(offRole), recorded: has(migratedRole)}, nil
}

// migrate gives a role for all keys to each of the applications whose user has no role, so that it keeps working, and
// returns their names. It does that once in the life of a cluster's data. It precedes every other change, because those
// add or remove the traces by which data of 0.6.0 is recognized.
func (a accessControl) migrate(ctx context.Context, r accessRecords, applications []string) (granted []string, err error) {
	if r.migrated() {
		return nil, a.recordMigration(ctx, r)
	}
	if granted, err = a.withoutRole(ctx, applications); err != nil {
		return nil, err
	}
	for i, name := range granted {
		if err := a.setRole(ctx, name, allKeys); err != nil {
			return granted[:i], err
		}
		if _, err := a.UserGrantRole(ctx, name, name); err != nil {
			return granted[:i], err
		}
	}
	return granted, a.recordMigration(ctx, r)
}

func (a accessControl) recordMigration(ctx context.Context, r accessRecords) error {
	if r.recorded {
		return nil
	}
	return a.addRole(ctx, migratedRole)
}

// follow brings the roles in line with records that are lagging.
func (a accessControl) follow(ctx context.Context, r accessRecords) error {
	if err := a.recordMigration(ctx, r); err != nil || !r.enabled {
		return err
	}
	if err := a.addRole(ctx, onRole); err != nil || !r.ownerOff {
		return err
	}
	if err := a.removeRole(ctx, offRole); err != nil {
		return err
	}
	// The role may have been the first step of an `agent access off`, which has ended meanwhile.
	if status, err := a.AuthStatus(ctx); err != nil || status.Enabled {
		return err
	}
	return a.addRole(ctx, offRole)
}

// turnOn enables access control in a migrated cluster, unless the owner has turned it off.
func (a accessControl) turnOn(ctx context.Context) error {
	if err := a.addRole(ctx, onRole); err != nil {
		return err
	}
	if err := a.addRoot(ctx); err != nil {
		return err
	}
	// The owner may have been quicker than root's password, which takes a slow board about a second.
	if off, err := a.hasRole(ctx, offRole); off || err != nil {
		return err
	}
	_, err := a.AuthEnable(ctx)
	return err
}

// addRoot gives root a password that is never shown. The agents use a certificate, but a user that was created without
// a password can never get one (v3.7.5 server/auth/store.go, UserChangePassword).
func (a accessControl) addRoot(ctx context.Context) error {
	root, err := a.UserGet(ctx, RootUser)
	if err == nil && slices.Contains(root.Roles, adminRole) {
		return nil
	}
	if errors.Is(err, rpctypes.ErrUserNotFound) {
		_, err = a.UserAdd(ctx, RootUser, rand.Text())
	}
	if err != nil && !errors.Is(err, rpctypes.ErrUserAlreadyExist) {
		return err
	}
	_, err = a.UserGrantRole(ctx, RootUser, adminRole)
	return err
}

// turnOff disables access control in a migrated cluster, and records that the owner wants it so. The record comes first,
// because the leader would otherwise enable it again.
func (a accessControl) turnOff(ctx context.Context, applications []string) error {
	if err := a.addRole(ctx, offRole); err != nil {
		return err
	}
	if err := a.suspend(ctx, applications); err != nil {
		return err
	}
	// Another board may have seen the record while access control was still on, and removed it.
	return a.addRole(ctx, offRole)
}

// suspend disables access control in a migrated cluster, without recording a choice.
func (a accessControl) suspend(ctx context.Context, applications []string) error {
	status, err := a.AuthStatus(ctx)
	if err != nil {
		return err
	}
	if status.Enabled {
		// These have no keys now, and must not get all of them if a board with 0.6.0 turns access control on.
		names, err := a.withoutRole(ctx, applications)
		if err != nil {
			return err
		}
		for _, name := range names {
			if err := a.grantNoKeys(ctx, name); err != nil {
				return err
			}
		}
	}
	if _, err := a.AuthDisable(ctx); err != nil {
		return err
	}
	return a.removeRole(ctx, onRole)
}

// withoutRole returns those of the users that exist and have no role at all.
func (a accessControl) withoutRole(ctx context.Context, users []string) (names []string, err error) {
	for _, name := range users {
		user, err := a.UserGet(ctx, name)
		if errors.Is(err, rpctypes.ErrUserNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if len(user.Roles) == 0 {
			names = append(names, name)
		}
	}
	return names, nil
}

func (a accessControl) grantNoKeys(ctx context.Context, user string) error {
	if err := a.addRole(ctx, noKeysRole); err != nil {
		return err
	}
	_, err := a.UserGrantRole(ctx, user, noKeysRole)
	return err
}

func (a accessControl) hasRole(ctx context.Context, name string) (bool, error) {
	_, err := a.RoleGet(ctx, name)
	if errors.Is(err, rpctypes.ErrRoleNotFound) {
		return false, nil
	}
	return err == nil, err
}

func (a accessControl) addRole(ctx context.Context, name string) error {
	if _, err := a.RoleAdd(ctx, name); !errors.Is(err, rpctypes.ErrRoleAlreadyExist) {
		return err
	}
	return nil
}

func (a accessControl) removeRole(ctx context.Context, name string) error {
	if _, err := a.RoleDelete(ctx, name); !errors.Is(err, rpctypes.ErrRoleNotFound) {
		return err
	}
	return nil
}
