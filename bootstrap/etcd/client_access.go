package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"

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
	if err := c.converge(ctx, accessCalls*c.timeout, func(ctx context.Context) error {
		return c.access().removeRole(ctx, offRole)
	}); err != nil {
		return nil, problem.TryAgain.Remedy().For(fmt.Errorf("cannot enable access control: %w", err))
	}
	return c.EnsureAccess(ctx, applications)
}

// EnsureAccess turns access control on, unless the owner has turned it off. The client's certificate must be root's.
// Applications that worked without a role get one for all keys, and are returned by name.
func (c *Client) EnsureAccess(ctx context.Context, applications []Application) (granted []string, err error) {
	if c.files.CA == "" {
		return nil, errors.New("cannot enable access control: clients without a certificate would be locked out. " +
			"Enable TLS first (etcd.tls in the profile)")
	}
	err = c.converge(ctx, passwordCalls*c.timeout, func(ctx context.Context) error {
		status, err := c.c.AuthStatus(ctx)
		if err != nil || status.Enabled {
			return err
		}
		if err := c.addMissingUsers(ctx, applications); err != nil {
			return err
		}
		names, err := c.access().turnOn(ctx, ApplicationNames(applications))
		granted = append(granted, names...)
		return err
	})
	if err != nil {
		return nil, problem.TryAgain.Remedy().For(fmt.Errorf("cannot enable access control: %w", err))
	}
	return granted, nil
}

// addMissingUsers creates the users that a cluster lacks if it was recovered from a snapshot that is older than their
// certificates. It does that only if access control has never been on, because only then did those certificates work.
func (c *Client) addMissingUsers(ctx context.Context, applications []Application) error {
	list, err := c.c.UserList(ctx)
	if err != nil || slices.Contains(list.Users, RootUser) {
		return err
	}
	for _, app := range applications {
		if slices.Contains(list.Users, app.Name) {
			continue
		}
		if err := c.addUser(ctx, app.Name, app.Password); err != nil {
			return err
		}
	}
	return nil
}

// DisableAccess turns etcd's access control off until [Client.EnableAccess]. Users and roles stay.
func (c *Client) DisableAccess(ctx context.Context, applications []Application) error {
	if err := c.converge(ctx, accessCalls*c.timeout, func(ctx context.Context) error {
		return c.access().turnOff(ctx, ApplicationNames(applications))
	}); err != nil {
		return fmt.Errorf("cannot disable access control: %w", err)
	}
	return nil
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
