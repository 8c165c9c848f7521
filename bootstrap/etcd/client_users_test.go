package etcd

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"testing"

	"go.etcd.io/etcd/api/v3/authpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// TestUsers gives a user a role, changes that, switches access control on, and holds the user to it.
func TestUsers(t *testing.T) {
	a := newAuthority(t)
	board, _ := a.board(t)
	root, _ := a.issue(t, RootUser, &x509.Certificate{})
	web, _ := a.issue(t, "web", &x509.Certificate{})
	cs := members(t, 1, board)
	spawnAll(t, cs)
	as := func(files TLSFiles) *Client {
		c := cs[0]
		c.Cert, c.Key = files.Cert, files.Key
		return dial(t, c)
	}
	admin, app := as(root), as(web)
	for _, grants := range [][]Grant{{{Prefix: "old/", Read: true, Write: true}, {Prefix: "app/", Read: true}},
		{{Prefix: "app/", Read: true, Write: true}, {Prefix: "config/", Read: true}}, nil} {
		if err := admin.SetUser(t.Context(), "web", "", grants); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := admin.EnableAccess(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	wantAccess(t, admin, AccessOn)
	users, err := admin.Users(t.Context())
	want := []User{{Name: "root", Admin: true}, {Name: "web", Grants: []Grant{{Prefix: "app/", Read: true, Write: true},
		{Prefix: "config/", Read: true}}}}
	if err != nil || !reflect.DeepEqual(users, want) {
		t.Errorf("%+v, %v, want %+v", users, err, want)
	}
	put(t, app, "app/a", "1")
	for _, key := range []string{"config/a", "old/a", "b"} {
		if _, err := app.c.Put(t.Context(), key, "1"); !errors.Is(err, rpctypes.ErrPermissionDenied) {
			t.Errorf("put %s: %v, want that it is denied", key, err)
		}
	}
	if _, err := app.c.Get(t.Context(), "config/", clientv3.WithPrefix()); err != nil {
		t.Errorf("read config/: %v", err)
	}
	if _, err := app.EnableAccess(t.Context(), nil); err == nil {
		t.Error("an application may switch access control on")
	}
	if err := admin.RemoveUser(t.Context(), "web"); err != nil {
		t.Error(err)
	}
	if err := admin.RemoveUser(t.Context(), "web"); err != nil {
		t.Errorf("a user that is gone: %v", err)
	}
	if _, err := app.c.Put(t.Context(), "app/a", "2"); err == nil {
		t.Error("a user that was removed still writes")
	}
	if _, err := admin.EnableAccess(t.Context(), nil); err != nil {
		t.Errorf("switched on again: %v", err)
	}
	if _, err := admin.DisableAccess(t.Context(), nil); err != nil {
		t.Error(err)
	}
	put(t, app, "b", "1")
}

// A client that is not the administrator would be shut out: nothing is changed.
func TestEnableAccessShutsNobodyOut(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	spawnAll(t, cs)
	c := dial(t, cs...)
	if _, err := c.EnableAccess(t.Context(), nil); err == nil {
		t.Error("no error")
	}
	wantAccess(t, c, AccessPending)
	if users, err := c.Users(t.Context()); err != nil || len(users) > 0 {
		t.Errorf("users that are left: %+v, %v", users, err)
	}
}

func TestGrantsComeBackAsTheyWereGiven(t *testing.T) {
	for _, g := range []Grant{{Prefix: "app/", Read: true}, {Prefix: "", Read: true, Write: true},
		{Prefix: "a", End: "c", Write: true}, {Prefix: "one", End: "one\x00", Read: true},
		{Prefix: "\xff", Read: true}} {
		from, end := g.keys()
		if got := grantOf(&authpb.Permission{Key: []byte(from), RangeEnd: []byte(end),
			PermType: authpb.Permission_Type(g.permission())}); got != g {
			t.Errorf("%+v came back as %+v", g, got)
		}
	}
}

// TestSeveralBoardsSetOneUserAtOnce: owners issue an application's certificate on all boards with one command.
func TestSeveralBoardsSetOneUserAtOnce(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	spawnAll(t, cs)
	c := dial(t, cs[0])
	var want []User
	for i := range 10 {
		name := fmt.Sprint("web", i)
		// The second time a grant has to go, which only one of them can take back.
		for _, prefix := range []string{"old/", "app/"} {
			var boards sync.WaitGroup
			for range 3 {
				boards.Go(func() {
					if err := c.SetUser(t.Context(), name, "", []Grant{{Prefix: prefix, Read: true}}); err != nil {
						t.Error(err)
					}
				})
			}
			boards.Wait()
		}
		want = append(want, User{Name: name, Grants: []Grant{{Prefix: "app/", Read: true}}})
	}
	if users, err := c.Users(t.Context()); err != nil || !reflect.DeepEqual(users, want) {
		t.Errorf("%+v, %v, want %+v", users, err, want)
	}
}

// Identical cards run the same commands at once, and again at each boot.
func TestRepeatedSetupChangesNothing(t *testing.T) {
	t.Parallel()
	g := newOpenCluster(t, 3)
	setUp := func() (revision uint64) {
		var boards sync.WaitGroup
		for range 3 {
			boards.Go(func() {
				err := g.admin.SetUser(soon(t), "web", "secret", webGrants)
				if err == nil {
					_, err = g.admin.EnableAccess(soon(t), []Application{{Name: "web"}})
				}
				if err != nil {
					t.Error(err)
				}
			})
		}
		boards.Wait()
		status, err := g.admin.c.AuthStatus(soon(t))
		if err != nil || !status.Enabled {
			t.Fatalf("access control: %v, %v", status, err)
		}
		return status.AuthRevision
	}
	before := setUp()
	ctx := g.with(g.logIn(0, "secret"))
	if after := setUp(); after != before {
		t.Errorf("the second time made %d changes", after-before)
	}
	g.must(g.work(ctx, 0))
}

func TestUserGetsAPasswordAndKeepsItsRoles(t *testing.T) {
	t.Parallel()
	g := newOpenCluster(t, 1)
	g.must(g.admin.SetUser(soon(t), "web", "", webGrants))
	var boards sync.WaitGroup
	for range 3 {
		boards.Go(func() {
			if err := g.admin.SetUser(soon(t), "web", "secret", nil); err != nil {
				t.Error(err)
			}
		})
	}
	boards.Wait()
	g.must(failure(g.admin.EnableAccess(soon(t), nil)))
	g.must(g.work(g.with(g.logIn(0, "secret")), 0))
}

// interruptedAuth loses the answer to AuthStatus.
type interruptedAuth struct{ clientv3.Auth }

func (interruptedAuth) AuthStatus(context.Context) (*clientv3.AuthStatusResponse, error) {
	return nil, context.DeadlineExceeded
}

func TestFailedEnableAccessSwitchesNothingOff(t *testing.T) {
	t.Parallel()
	g := newGuardedCluster(t, 1)
	sound := g.admin.c.Auth
	g.admin.c.Auth = interruptedAuth{sound}
	if _, err := g.admin.EnableAccess(soon(t), nil); err == nil {
		t.Error("no error")
	}
	g.admin.c.Auth = sound
	wantAccess(t, g.admin, AccessOn)
}

func TestPermissionsThatAUserLacks(t *testing.T) {
	rw := func(prefix string) Grant { return Grant{Prefix: prefix, Read: true, Write: true} }
	for name, c := range map[string]struct{ before, after, lost []Grant }{
		"the same":           {[]Grant{rw("app/")}, []Grant{rw("app/")}, nil},
		"a wider prefix":     {[]Grant{rw("app/a/")}, []Grant{rw("app/")}, nil},
		"all keys":           {[]Grant{rw("app/"), rw("\xff")}, []Grant{rw("")}, nil},
		"a narrower prefix":  {[]Grant{rw("app/")}, []Grant{rw("app/a/")}, []Grant{rw("app/")}},
		"all keys no longer": {[]Grant{rw("")}, []Grant{rw("app/")}, []Grant{rw("")}},
		"one of two":         {[]Grant{rw("a/"), rw("b/")}, []Grant{rw("b/")}, []Grant{rw("a/")}},
		"only reading stays": {[]Grant{rw("a/")}, []Grant{{Read: true}}, []Grant{{Prefix: "a/", Write: true}}},
		"in two grants":      {[]Grant{rw("a/")}, []Grant{{Read: true}, {Prefix: "a", Write: true}}, nil},
	} {
		if got := (User{Grants: c.after}).Lacks(c.before); !slices.Equal(got, c.lost) {
			t.Errorf("%s: %+v, want %+v", name, got, c.lost)
		}
	}
}
