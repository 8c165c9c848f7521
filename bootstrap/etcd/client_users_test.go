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
	password, err := admin.EnableAccess(t.Context())
	if err != nil || password == "" {
		t.Fatalf("password %q, %v", password, err)
	}
	if on, err := admin.AccessOn(t.Context()); !on || err != nil {
		t.Errorf("on: %t, %v", on, err)
	}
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
	if _, err := app.EnableAccess(t.Context()); err == nil {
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
	if again, err := admin.EnableAccess(t.Context()); again != "" || err != nil {
		t.Errorf("switched on again: %q, %v; want no new password", again, err)
	}
	if err := admin.DisableAccess(t.Context()); err != nil {
		t.Error(err)
	}
	put(t, app, "b", "1")
}

// A client that is not the administrator would be shut out: nothing is changed.
func TestEnableAccessShutsNobodyOut(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	spawnAll(t, cs)
	c := dial(t, cs...)
	if password, err := c.EnableAccess(t.Context()); err == nil || password != "" {
		t.Errorf("%q, %v; want an error and no password", password, err)
	}
	if on, err := c.AccessOn(t.Context()); on || err != nil {
		t.Errorf("access control is on: %t, %v", on, err)
	}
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
	setUp := func() (rootPasswords []string, revision uint64) {
		var boards sync.WaitGroup
		rootPasswords = make([]string, 3)
		for i := range rootPasswords {
			boards.Go(func() {
				err := g.admin.SetUser(soon(t), "web", "secret", webGrants)
				if err == nil {
					rootPasswords[i], err = g.admin.EnableAccess(soon(t))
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
		return slices.DeleteFunc(rootPasswords, func(p string) bool { return p == "" }), status.AuthRevision
	}
	shown, before := setUp()
	if len(shown) != 1 {
		t.Fatalf("%d boards show a password of root, want one", len(shown))
	}
	g.must(failure(g.admin.c.Authenticate(soon(t), RootUser, shown[0])))
	ctx := g.with(g.logIn(0, "secret"))
	if shown, after := setUp(); len(shown) > 0 || after != before {
		t.Errorf("the second time showed %d passwords and made %d changes", len(shown), after-before)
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
	g.must(failure(g.admin.EnableAccess(soon(t))))
	g.must(g.work(g.with(g.logIn(0, "secret")), 0))
}

// interruptedAuth loses the answer to AuthEnable.
type interruptedAuth struct{ clientv3.Auth }

func (interruptedAuth) AuthEnable(context.Context) (*clientv3.AuthEnableResponse, error) {
	return nil, context.DeadlineExceeded
}

func TestFailedEnableAccessSwitchesNothingOff(t *testing.T) {
	t.Parallel()
	g := newGuardedCluster(t, 1)
	g.admin.c.Auth = interruptedAuth{g.admin.c.Auth}
	if _, err := g.admin.EnableAccess(soon(t)); err == nil {
		t.Error("no error")
	}
	if on, err := g.admin.AccessOn(soon(t)); !on || err != nil {
		t.Errorf("access control is on: %t, %v", on, err)
	}
}
