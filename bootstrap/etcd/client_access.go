package etcd

import (
	"context"
	"errors"
	"fmt"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"muster/internal/problem"
)

// AccessState is the state of etcd's access control.
type AccessState int

// The states of access control.
const (
	AccessUnknown AccessState = iota
	AccessOn
	AccessOff     // the owner has turned it off
	AccessPending // it is off, although the owner has not asked for that
)

// Application is the holder of a working certificate. Password is "" unless it uses the JSON gateway.
type Application struct{ Name, Password string }

// ApplicationNames returns the names of the applications.
func ApplicationNames(applications []Application) (names []string) {
	for _, app := range applications {
		names = append(names, app.Name)
	}
	return names
}

func (c *Client) access() accessControl { return accessControl{c.c.Auth} }

// Access returns the state of etcd's access control.
func (c *Client) Access(ctx context.Context) (AccessState, error) {
	state, err := retried(ctx, c, 2*c.timeout, func(ctx context.Context) (AccessState, error) {
		status, err := c.c.AuthStatus(ctx)
		if err != nil || status.Enabled {
			return AccessOn, err
		}
		if off, err := c.access().hasRole(ctx, offRole); err != nil || off {
			return AccessOff, err
		}
		return AccessPending, nil
	})
	if err != nil {
		return AccessUnknown, fmt.Errorf("cannot check whether access control is on: %w", err)
	}
	return state, nil
}

// EnableAccess is [Client.EnsureAccess] at the owner's request, so it also ends an earlier [Client.DisableAccess].
func (c *Client) EnableAccess(ctx context.Context, applications []Application) (granted []string, err error) {
	return c.enableAccess(ctx, applications, true)
}

// EnsureAccess turns access control on, unless the owner has turned it off. The client's certificate must be root's.
// In data of 0.5.0 or earlier, applications that worked without a role get one for all keys, and are returned by name.
func (c *Client) EnsureAccess(ctx context.Context, applications []Application) (granted []string, err error) {
	return c.enableAccess(ctx, applications, false)
}

func (c *Client) enableAccess(ctx context.Context, applications []Application, chosen bool) (granted []string, err error) {
	if c.files.CA == "" {
		return nil, errors.New("cannot enable access control: clients without a certificate would be locked out. " +
			"Enable TLS first (etcd.tls in the profile)")
	}
	err = c.converge(ctx, passwordCalls*c.timeout, func(ctx context.Context) error {
		r, err := c.access().read(ctx)
		if err != nil || r.ownerOff && !chosen {
			return err
		}
		names, err := c.migrate(ctx, r, applications)
		if granted = append(granted, names...); err != nil {
			return err
		}
		if r.ownerOff {
			if err := c.access().removeRole(ctx, offRole); err != nil {
				return err
			}
		}
		return c.access().turnOn(ctx)
	})
	if err != nil {
		return nil, problem.TryAgain.Remedy().For(fmt.Errorf("cannot enable access control: %w", err))
	}
	return granted, nil
}

// migrate also creates the users that data of 0.5.0 lacks if it was recovered from a snapshot that is older than their
// certificates. It does that only if access control has never been on, because only then did those certificates work.
func (c *Client) migrate(ctx context.Context, r accessRecords, applications []Application) (granted []string, err error) {
	if !r.migrated() && !r.hasRoot {
		for _, app := range applications {
			if err := c.addUser(ctx, app.Name, app.Password); err != nil && !errors.Is(err, rpctypes.ErrUserAlreadyExist) {
				return nil, err
			}
		}
	}
	return c.access().migrate(ctx, r, ApplicationNames(applications))
}

// DisableAccess turns etcd's access control off until it is enabled, by [Client.EnableAccess] or with etcdctl. Users and
// roles stay. Data of 0.5.0 is migrated now, so that a role which the owner takes away later does not come back.
func (c *Client) DisableAccess(ctx context.Context, applications []Application) (granted []string, err error) {
	if err := c.converge(ctx, passwordCalls*c.timeout, func(ctx context.Context) error {
		r, err := c.access().read(ctx)
		if err != nil {
			return err
		}
		names, err := c.migrate(ctx, r, applications)
		if granted = append(granted, names...); err != nil {
			return err
		}
		return c.access().turnOff(ctx, ApplicationNames(applications))
	}); err != nil {
		return nil, fmt.Errorf("cannot disable access control: %w", err)
	}
	return granted, nil
}

// FollowAccess brings Muster's records in line with etcd's own switch, which it does not change. If the owner has
// enabled access control with etcdctl after turning it off, FollowAccess calls chosen before it removes the evidence.
func (c *Client) FollowAccess(ctx context.Context, chosen func() error) error {
	if err := c.converge(ctx, accessCalls*c.timeout, func(ctx context.Context) error {
		r, err := c.access().read(ctx)
		if err != nil || !r.lagging() {
			return err
		}
		if r.enabled && r.ownerOff {
			if err := chosen(); err != nil {
				return err
			}
		}
		return c.access().follow(ctx, r)
	}); err != nil {
		return fmt.Errorf("cannot record the state of access control: %w", err)
	}
	return nil
}

// UsersMigrated reports whether a user without a role will never be given keys.
func (c *Client) UsersMigrated(ctx context.Context) (bool, error) {
	r, err := retried(ctx, c, 3*c.timeout, c.access().read)
	if err != nil {
		return false, fmt.Errorf("cannot read the state of access control: %w", err)
	}
	return r.migrated(), nil
}

// DenyAllKeys records that a user without any role is meant to have no keys. It leaves other users as they are.
func (c *Client) DenyAllKeys(ctx context.Context, user string) error {
	if err := c.converge(ctx, accessCalls*c.timeout, func(ctx context.Context) error {
		names, err := c.access().withoutRole(ctx, []string{user})
		if err != nil || len(names) == 0 {
			return err
		}
		return c.access().grantNoKeys(ctx, user)
	}); err != nil {
		return fmt.Errorf("cannot set up etcd user %s: %w", user, err)
	}
	return nil
}
