package etcd

import (
	"context"
	"crypto/x509"
	"errors"
	"reflect"
	"slices"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

func wantAccess(t *testing.T, c *Client, want AccessState) {
	t.Helper()
	if got, err := c.Access(soon(t)); got != want || err != nil {
		t.Errorf("the state of access control is %d, want %d: %v", got, want, err)
	}
}

func TestNextAccessStep(t *testing.T) {
	web := AccessSetup{Applications: []string{"web"}}
	recovery := AccessSetup{Applications: []string{"web"}, Recovering: true}
	recoveryOff := AccessSetup{Recovering: true, Off: true}
	for name, c := range map[string]struct {
		setup AccessSetup
		facts accessFacts
		want  accessStep
	}{
		"a new cluster":               {web, accessFacts{tls: true, allTLS: true, unused: true}, accessTurnOn},
		"a new cluster without TLS":   {web, accessFacts{unused: true}, accessSettled},
		"it is on":                    {web, accessFacts{tls: true, allTLS: true, unused: true, enabled: true}, accessSettled},
		"the owner has turned it off": {web, accessFacts{tls: true, allTLS: true, unused: true, ownerOff: true}, accessSettled},
		"the first member with TLS":   {web, accessFacts{tls: true, unused: true}, accessSettled},
		"an upgrade":                  {AccessSetup{}, accessFacts{tls: true, allTLS: true}, accessSettled},
		"an upgrade of one board":     {web, accessFacts{tls: true, allTLS: true, alone: true}, accessSettled},
		"an adopted member":           {AccessSetup{}, accessFacts{tls: true, allTLS: true, alone: true}, accessTurnOn},
		"TLS was turned off":          {web, accessFacts{enabled: true, byMuster: true}, accessSuspend},
		"the owner's own passwords":   {web, accessFacts{enabled: true}, accessSettled},

		"recovered from before it":       {recovery, accessFacts{tls: true, allTLS: true}, accessTurnOn},
		"recovered from while it is off": {recovery, accessFacts{tls: true, allTLS: true, ownerOff: true}, accessForgetOff},
		"recovered without TLS":          {recovery, accessFacts{enabled: true, byMuster: true}, accessSuspend},
		"recovered from before off":      {recoveryOff, accessFacts{tls: true, allTLS: true, enabled: true}, accessTurnOff},
		"recovered, and off already":     {recoveryOff, accessFacts{tls: true, allTLS: true, ownerOff: true}, accessSettled},
	} {
		if got := nextAccessStep(c.setup, c.facts); got != c.want {
			t.Errorf("%s: step %d, want %d", name, got, c.want)
		}
	}
}

// The application's write is already waiting when the members find their first leader.
func TestNewClusterServesNobodyBeforeAccessControl(t *testing.T) {
	t.Parallel()
	a := newAuthority(t)
	board, _ := a.board(t)
	web, _ := a.issue(t, "web", &x509.Certificate{})
	cs := members(t, 3, board)
	first := make(chan error, len(cs))
	for i := range cs {
		cs[i].Access = &AccessSetup{}
		asWeb := cs[i]
		asWeb.Cert, asWeb.Key = web.Cert, web.Key
		app := dial(t, asWeb)
		go func() {
			for {
				_, err := app.c.Put(t.Context(), "k", "v")
				if !transient(err) || errors.Is(err, context.Canceled) {
					first <- err
					return
				}
			}
		}()
	}
	spawnAll(t, cs)
	for range cs {
		if err := <-first; !errors.Is(err, rpctypes.ErrPermissionDenied) {
			t.Errorf("the first answer is %v, want that the write is denied", err)
		}
	}
}

func TestApplicationsKeepWhatTheyHad(t *testing.T) {
	t.Parallel()
	g := newOpenCluster(t, 1)
	g.must(g.admin.SetUser(soon(t), "limited", "", webGrants))
	for _, name := range []string{"metrics", "roleless", "without-certificate"} {
		g.must(g.admin.SetUser(soon(t), name, "", nil))
	}
	g.must(g.admin.DenyAllKeys(soon(t), "metrics"))
	apps := []Application{{Name: "limited"}, {Name: "metrics"}, {Name: "roleless"}, {Name: "web", Password: "secret"}}

	g.must(g.admin.DisableAccess(soon(t), apps))
	g.must(failure(g.admin.EnsureAccess(soon(t), apps)))
	wantAccess(t, g.admin, AccessOff)

	granted, err := g.admin.EnableAccess(soon(t), apps)
	if err != nil || !slices.Equal(granted, []string{"roleless", "web"}) {
		t.Errorf("all keys were given to %q: %v", granted, err)
	}
	g.must(g.work(g.with(g.logIn(0, "secret")), 0))

	// These two have no keys while access control is on, and turning it off for a while does not change that.
	apps = append(apps, Application{Name: "without-certificate"}, Application{Name: "without-user"})
	g.must(g.admin.DisableAccess(soon(t), apps))
	g.must(failure(g.admin.EnableAccess(soon(t), apps)))
	want := []User{{Name: "limited", Grants: webGrants}, {Name: "metrics"}, {Name: "roleless", Grants: allKeys},
		{Name: RootUser, Admin: true}, {Name: "web", Grants: allKeys}, {Name: "without-certificate"}}
	if users, err := g.admin.Users(soon(t)); err != nil || !reflect.DeepEqual(users, want) {
		t.Errorf("%+v, %v, want %+v", users, err, want)
	}
}

// The owner may have taken an application's role away, and a time without TLS must not turn that into all keys.
func TestSuspensionGivesNobodyKeys(t *testing.T) {
	t.Parallel()
	g := newOpenCluster(t, 1)
	g.must(failure(g.admin.EnsureAccess(soon(t), nil)))
	g.must(g.admin.SetUser(soon(t), "web", "", nil))
	g.must(g.admin.access().suspend(soon(t), []string{"web"}))
	if granted, err := g.admin.EnsureAccess(soon(t), []Application{{Name: "web"}}); err != nil || len(granted) > 0 {
		t.Errorf("all keys were given to %q: %v", granted, err)
	}
}
