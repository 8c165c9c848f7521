package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"muster/bootstrap/etcd/internal/login"
)

// Grant lets a user read or write a range of keys.
type Grant struct {
	Prefix string // of the keys; "" for all
	// End is "" for a prefix. Otherwise Prefix is the first key of the range, and End the first one behind it.
	End         string
	Read, Write bool
}

// User is somebody whom etcd's access control knows.
type User struct {
	Name   string
	Admin  bool // has the role root, and may do everything
	Grants []Grant
}

// Lacks returns those of the permissions that no single grant of the user covers.
func (u User) Lacks(grants []Grant) (lacks []Grant) {
	if u.Admin {
		return nil
	}
	for _, g := range grants {
		for _, has := range u.Grants {
			if has.spans(g) {
				g.Read = g.Read && !has.Read
				g.Write = g.Write && !has.Write
			}
		}
		if g.Read || g.Write {
			lacks = append(lacks, g)
		}
	}
	return lacks
}

// spans reports whether g's range has all keys of the other's.
func (g Grant) spans(other Grant) bool {
	from, end := g.keys()
	otherFrom, otherEnd := other.keys()
	return from <= otherFrom && (end == open || otherEnd != open && otherEnd <= end)
}

const (
	// accessCalls is how many requests a change of users may take the time of.
	accessCalls = 5
	// passwordCalls replaces it where a password is set. etcd hashes slowly on purpose, and all boards may ask at once.
	passwordCalls = 20
)

// SetUser makes sure that there is a user of that name who may do what grants say and no more, by a role of the same
// name. Without grants its roles stay as they are. Unless password is "" the user can also log in with that.
// It changes only what differs, so the user's logins last.
// Several boards may set the same user at once: one that finds a step done by another starts over.
func (c *Client) SetUser(ctx context.Context, name, password string, grants []Grant) error {
	limit := accessCalls * c.timeout
	if password != "" {
		limit = passwordCalls * c.timeout
	}
	var roles []string // of all attempts: a user that is replaced has none for a moment
	return c.converge(ctx, limit, func(ctx context.Context) error {
		return c.setUser(ctx, name, password, grants, &roles)
	})
}

// converge makes a change that is safe to repeat. Within the time limit, it starts over after another board's change or
// an election. After a member's restart, [Client.Retry] gives it that time again.
func (c *Client) converge(ctx context.Context, limit time.Duration, change func(context.Context) error) error {
	return c.Retry(ctx, func() error {
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		for {
			if err := change(ctx); !changedConcurrently(err) && !interrupted(err) {
				return err
			}
		}
	})
}

// interrupted reports whether a change of the leader has ended a call.
func interrupted(err error) bool {
	return errors.Is(err, rpctypes.ErrTimeoutDueToLeaderFail) || errors.Is(err, rpctypes.ErrTimeout)
}

// changedConcurrently reports whether somebody else changed a user or a role between reading and changing it.
func changedConcurrently(err error) bool {
	return errors.Is(err, rpctypes.ErrUserAlreadyExist) || errors.Is(err, rpctypes.ErrUserNotFound) ||
		errors.Is(err, rpctypes.ErrPermissionNotGranted)
}

func (c *Client) setUser(ctx context.Context, name, password string, grants []Grant, roles *[]string) error {
	has, match, err := c.readUser(ctx, name, password)
	*roles = append(*roles, has...)
	switch {
	case errors.Is(err, rpctypes.ErrUserNotFound):
		err = c.addUser(ctx, name, password)
	case err != nil || password == "" || match == login.PasswordSame:
	case match == login.PasswordOther:
		_, err = c.c.UserChangePassword(ctx, name, password)
	default:
		// One that was made without a password never gets any (v3.7.5 server/auth/store.go, UserChangePassword).
		has = nil
		if _, err = c.c.UserDelete(ctx, name); err == nil {
			_, err = c.c.UserAdd(ctx, name, password)
		}
	}
	if err != nil {
		return fmt.Errorf("cannot set up etcd user %s: %w", name, err)
	}
	if len(grants) > 0 {
		if err := c.access().setRole(ctx, name, grants); err != nil {
			return fmt.Errorf("cannot set up etcd role %s: %w", name, err)
		}
		*roles = append(*roles, name)
	}
	for _, role := range *roles {
		if slices.Contains(has, role) {
			continue
		}
		if _, err := c.c.UserGrantRole(ctx, name, role); err != nil {
			return fmt.Errorf("cannot grant etcd user %s the role %s: %w", name, role, err)
		}
		has = append(has, role)
	}
	return nil
}

func (c *Client) addUser(ctx context.Context, name, password string) error {
	_, err := c.c.UserAddWithOptions(ctx, name, password, &clientv3.UserAddOptions{NoPassword: password == ""})
	return err
}

func (a accessControl) setRole(ctx context.Context, name string, grants []Grant) error {
	if err := a.addRole(ctx, name); err != nil {
		return err
	}
	has, err := a.RoleGet(ctx, name)
	if err != nil {
		return err
	}
	for i, g := range grants {
		from, end := g.keys()
		// etcd keeps one permission for each range, so the last grant counts.
		replaced := slices.ContainsFunc(grants[i+1:], func(o Grant) bool { return o.Prefix == g.Prefix && o.End == g.End })
		if replaced || slices.ContainsFunc(has.Perm, func(p *authpb.Permission) bool { return grantOf(p) == g }) {
			continue
		}
		if _, err := a.RoleGrantPermission(ctx, name, from, end, g.permission()); err != nil {
			return err
		}
	}
	for _, p := range has.Perm {
		wanted := slices.ContainsFunc(grants, func(g Grant) bool {
			from, end := g.keys()
			return from == string(p.Key) && end == string(p.RangeEnd)
		})
		if wanted {
			continue
		}
		if _, err := a.RoleRevokePermission(ctx, name, string(p.Key), string(p.RangeEnd)); err != nil {
			return err
		}
	}
	return nil
}

// open stands for the first key, and for a range without an end.
const open = "\x00"

// keys are the first key of the range and the first one behind it, as etcd wants them.
func (g Grant) keys() (from, end string) {
	switch {
	case g.End != "":
		return g.Prefix, g.End
	case g.Prefix == "":
		return open, open
	}
	return g.Prefix, clientv3.GetPrefixRangeEnd(g.Prefix)
}

func (g Grant) permission() clientv3.PermissionType {
	switch {
	case g.Read && g.Write:
		return clientv3.PermissionType(clientv3.PermReadWrite)
	case g.Write:
		return clientv3.PermissionType(clientv3.PermWrite)
	}
	return clientv3.PermissionType(clientv3.PermRead)
}

// grantOf reads a permission as etcd has it. A single key is a range that ends right behind it.
func grantOf(p *authpb.Permission) Grant {
	g := Grant{Prefix: string(p.Key), End: string(p.RangeEnd), Read: p.PermType != authpb.WRITE,
		Write: p.PermType != authpb.READ}
	switch {
	case g.Prefix == open && g.End == open:
		g.Prefix, g.End = "", ""
	case g.End == "":
		g.End = g.Prefix + open
	case g.End == clientv3.GetPrefixRangeEnd(g.Prefix):
		g.End = ""
	}
	return g
}

// RemoveUser removes a user, and the role of the same name. Nobody is missed.
func (c *Client) RemoveUser(ctx context.Context, name string) error {
	return c.converge(ctx, accessCalls*c.timeout, func(ctx context.Context) error { return c.access().removeUser(ctx, name) })
}

func (a accessControl) removeUser(ctx context.Context, name string) error {
	if _, err := a.UserDelete(ctx, name); err != nil && !errors.Is(err, rpctypes.ErrUserNotFound) {
		return fmt.Errorf("cannot remove user %s from etcd: %w", name, err)
	}
	if err := a.removeRole(ctx, name); err != nil {
		return fmt.Errorf("cannot remove role %s from etcd: %w", name, err)
	}
	return nil
}

// Users returns whom etcd's access control knows, by name.
func (c *Client) Users(ctx context.Context) (users []User, err error) {
	list, err := retried(ctx, c, c.timeout, c.c.UserList)
	if err != nil {
		return nil, fmt.Errorf("cannot list the users of etcd: %w", err)
	}
	for _, name := range list.Users {
		user, err := c.User(ctx, name)
		if err != nil {
			return nil, err
		}
		users = append(users, user)
	}
	return users, nil
}

// User returns what a user may do, through all of its roles. A user that does not exist may do nothing.
func (c *Client) User(ctx context.Context, name string) (User, error) {
	return retried(ctx, c, accessCalls*c.timeout, func(ctx context.Context) (User, error) {
		u := User{Name: name}
		user, err := c.c.UserGet(ctx, name)
		if errors.Is(err, rpctypes.ErrUserNotFound) {
			return u, nil
		}
		if err != nil {
			return User{}, fmt.Errorf("cannot read the roles of etcd user %s: %w", name, err)
		}
		for _, role := range user.Roles {
			if role == adminRole {
				u.Admin = true
				continue
			}
			has, err := c.c.RoleGet(ctx, role)
			if err != nil {
				return User{}, fmt.Errorf("cannot read the permissions of etcd role %s: %w", role, err)
			}
			for _, p := range has.Perm {
				u.Grants = append(u.Grants, grantOf(p))
			}
		}
		return u, nil
	})
}

// readUser returns a user's roles and, unless password is "", how the user's password compares.
func (c *Client) readUser(ctx context.Context, name, password string) ([]string, login.PasswordMatch, error) {
	asking := ctx
	if password != "" {
		asking = metadata.AppendToOutgoingContext(ctx, login.PasswordQuestion, password)
	}
	var trailer metadata.MD
	user, err := clientv3.RetryAuthClient(c.c).UserGet(asking, &pb.AuthUserGetRequest{Name: name},
		grpc.WaitForReady(true), grpc.Trailer(&trailer))
	if err != nil || password == "" {
		return user.GetRoles(), login.PasswordUnknown, rpctypes.Error(err)
	}
	if answer := trailer.Get(login.PasswordAnswer); len(answer) > 0 {
		return user.Roles, login.PasswordMatch(answer[0]), nil
	}
	return user.Roles, login.PasswordUnknown, nil
}
