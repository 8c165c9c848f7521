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

// Muster records facts about access control as roles without permissions. Raft keeps them in step with the switch
// itself, snapshots contain them, and clients see neither a key nor a new revision. An application's name has no colon.
const (
	// onRole exists if Muster has turned access control on. Nobody knows root's password then.
	onRole = "muster:access-on"
	// offRole exists if the owner has turned access control off.
	offRole = "muster:access-off"
	// noKeysRole is granted to an application that is meant to have no keys. A user without any role was created by a
	// version in which that gave it all keys.
	noKeysRole = "muster:no-keys"
)

var allKeys = []Grant{{Read: true, Write: true}}

// accessControl switches etcd's access control, through a client or inside the server. Several boards may do that at
// once, so each step is safe to repeat, and a failure undoes nothing.
type accessControl struct{ clientv3.Auth }

// turnOn enables access control, unless the owner has turned it off. Each of the applications whose user has no role
// first gets one for all keys, so that it keeps working. turnOn returns their names.
func (a accessControl) turnOn(ctx context.Context, applications []string) (granted []string, err error) {
	if off, err := a.hasRole(ctx, offRole); off || err != nil {
		return nil, err
	}
	if granted, err = a.withoutRole(ctx, applications); err != nil {
		return nil, err
	}
	for _, name := range granted {
		if err := a.setRole(ctx, name, allKeys); err != nil {
			return nil, err
		}
		if _, err := a.UserGrantRole(ctx, name, name); err != nil {
			return nil, err
		}
	}
	if err := a.addRole(ctx, onRole); err != nil {
		return granted, err
	}
	if err := a.addRoot(ctx); err != nil {
		return granted, err
	}
	// The owner may have been quicker than root's password, which takes a slow board about a second.
	if off, err := a.hasRole(ctx, offRole); off || err != nil {
		return granted, err
	}
	_, err = a.AuthEnable(ctx)
	return granted, err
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

// turnOff disables access control, and records that the owner wants it so. The record comes first, because the leader
// would otherwise enable it again.
func (a accessControl) turnOff(ctx context.Context, applications []string) error {
	if err := a.addRole(ctx, offRole); err != nil {
		return err
	}
	return a.suspend(ctx, applications)
}

// suspend disables access control without recording a choice.
func (a accessControl) suspend(ctx context.Context, applications []string) error {
	status, err := a.AuthStatus(ctx)
	if err != nil {
		return err
	}
	if status.Enabled {
		// These have no keys now, and must not get all of them when access control is next turned on.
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
