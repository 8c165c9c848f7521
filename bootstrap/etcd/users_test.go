package etcd

import (
	"crypto/x509"
	"errors"
	"fmt"
	"reflect"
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

// A client that is not the administrator would be shut out: access control does not stay on.
func TestEnableAccessIsUndone(t *testing.T) {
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
