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
	var (
		ofOld     = accessRecords{}
		migrated  = accessRecords{recorded: true}
		on        = accessRecords{recorded: true, hasRoot: true, enabled: true, hasOnRole: true}
		off       = accessRecords{recorded: true, hasRoot: true, ownerOff: true}
		reenabled = accessRecords{recorded: true, hasRoot: true, ownerOff: true, enabled: true}
		byHand    = accessRecords{hasRoot: true, enabled: true}
	)
	secure := func(r accessRecords) accessFacts { return accessFacts{accessRecords: r, tls: true, allTLS: true} }
	plain := func(r accessRecords) accessFacts { return accessFacts{accessRecords: r} }
	unused := func(f accessFacts) accessFacts { f.unused = true; return f }
	alone := func(f accessFacts) accessFacts { f.alone = true; return f }
	unrecorded := func(r accessRecords) accessRecords { r.recorded = false; return r }
	for name, c := range map[string]struct {
		setup AccessSetup
		facts accessFacts
		want  accessStep
	}{
		"a new cluster":               {web, unused(secure(ofOld)), accessMigrate},
		"a new cluster, second step":  {web, unused(secure(migrated)), accessTurnOn},
		"a new cluster without TLS":   {web, unused(plain(ofOld)), accessMigrate},
		"the same, second step":       {web, unused(plain(migrated)), accessSettled},
		"an old cluster without TLS":  {web, plain(ofOld), accessSettled},
		"it is on":                    {web, unused(secure(on)), accessSettled},
		"the owner has turned it off": {web, unused(secure(off)), accessSettled},
		"the first member with TLS":   {web, accessFacts{tls: true, unused: true}, accessSettled},
		"an upgrade from 0.5.0":       {AccessSetup{}, secure(ofOld), accessSettled},
		"an upgrade from 0.6.0":       {web, secure(unrecorded(on)), accessSettled},
		"an upgrade of one board":     {web, alone(secure(ofOld)), accessSettled},
		"an adopted member":           {AccessSetup{}, alone(secure(migrated)), accessTurnOn},
		"TLS was turned off":          {web, plain(on), accessSuspend},
		"TLS was turned off in 0.6.0": {web, plain(accessRecords{hasRoot: true}), accessMigrate},
		"TLS is off after an upgrade": {web, plain(unrecorded(on)), accessMigrate},
		"TLS is off after etcdctl":    {web, plain(reenabled), accessFollow},
		"the owner's own passwords":   {web, plain(byHand), accessSettled},

		"recovered from 0.5.0":           {recovery, secure(ofOld), accessMigrate},
		"recovered from while pending":   {recovery, secure(migrated), accessTurnOn},
		"recovered from while it is off": {recovery, secure(off), accessForgetOff},
		"recovered from 0.6.0 while off": {recovery, secure(unrecorded(off)), accessMigrate},
		"recovered without TLS":          {recovery, plain(on), accessSuspend},
		"recovered from before off":      {recoveryOff, secure(on), accessTurnOff},
		"recovered, and off already":     {recoveryOff, secure(off), accessSettled},
		"recovered after etcdctl":        {recoveryOff, secure(reenabled), accessSettled},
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

	granted, err := g.admin.DisableAccess(soon(t), apps)
	if err != nil || !slices.Equal(granted, []string{"roleless", "web"}) {
		t.Errorf("all keys were given to %q: %v", granted, err)
	}
	g.must(failure(g.admin.EnsureAccess(soon(t), apps)))
	wantAccess(t, g.admin, AccessOff)
	g.must(failure(g.admin.EnableAccess(soon(t), apps)))
	g.must(g.work(g.with(g.logIn(0, "secret")), 0))

	// These two have no keys while access control is on, and turning it off for a while does not change that.
	apps = append(apps, Application{Name: "without-certificate"}, Application{Name: "without-user"})
	g.must(failure(g.admin.DisableAccess(soon(t), apps)))
	g.must(failure(g.admin.EnableAccess(soon(t), apps)))
	want := []User{{Name: "limited", Grants: webGrants}, {Name: "metrics"}, {Name: "roleless", Grants: allKeys},
		{Name: RootUser, Admin: true}, {Name: "web", Grants: allKeys}, {Name: "without-certificate"}}
	if users, err := g.admin.Users(soon(t)); err != nil || !reflect.DeepEqual(users, want) {
		t.Errorf("%+v, %v, want %+v", users, err, want)
	}
}

// Each case leaves the data as a release would, and then access control is turned on. web has no role, and gone no user.
func TestOnlyOldDataIsMigrated(t *testing.T) {
	t.Parallel()
	apps := []Application{{Name: "gone"}, {Name: "web"}}
	type step func(context.Context, *Client) error
	role := func(name string) step {
		return func(ctx context.Context, c *Client) error { return c.access().addRole(ctx, name) }
	}
	var (
		root     step = func(ctx context.Context, c *Client) error { return c.access().addRoot(ctx) }
		enable   step = func(ctx context.Context, c *Client) error { return failure(c.c.AuthEnable(ctx)) }
		disable  step = func(ctx context.Context, c *Client) error { return failure(c.c.AuthDisable(ctx)) }
		ensure   step = func(ctx context.Context, c *Client) error { return failure(c.EnsureAccess(ctx, nil)) }
		turnOff  step = func(ctx context.Context, c *Client) error { return failure(c.DisableAccess(ctx, nil)) }
		suspend  step = func(ctx context.Context, c *Client) error { return c.access().suspend(ctx, nil) }
		follow   step = func(ctx context.Context, c *Client) error { return c.FollowAccess(ctx, nil) }
		tearDown step = func(ctx context.Context, c *Client) error {
			roles, err := c.c.RoleList(ctx)
			if err != nil {
				return err
			}
			for _, name := range roles.Roles {
				_, _ = c.c.RoleDelete(ctx, name) // a script would go on
			}
			return failure(c.c.UserDelete(ctx, RootUser))
		}
	)
	for name, c := range map[string]struct {
		history []step
		granted []string
	}{
		"0.5.0":                           {nil, []string{"gone", "web"}},
		"0.5.0, once on":                  {[]step{root, enable, disable}, []string{"web"}},
		"0.5.0, kept off by 0.6.0":        {[]step{role(offRole)}, []string{"gone", "web"}},
		"0.5.0, on during the upgrade":    {[]step{root, enable, follow, disable}, nil},
		"0.6.0, disabled with etcdctl":    {[]step{role(onRole), root, enable, disable}, nil},
		"0.6.0, turned off":               {[]step{root, role(offRole)}, nil},
		"0.6.0, turned off and torn down": {[]step{root, role(offRole), follow, tearDown}, nil},
		"disabled with etcdctl":           {[]step{ensure, disable}, nil},
		"turned off":                      {[]step{ensure, turnOff}, nil},
		"never on":                        {[]step{turnOff}, nil},
		"suspended":                       {[]step{ensure, suspend}, nil},
		"torn down":                       {[]step{ensure, disable, tearDown}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			g := newOpenCluster(t, 1)
			g.must(g.admin.SetUser(soon(t), "web", "", nil))
			for _, do := range c.history {
				g.must(do(soon(t), g.admin))
			}
			if granted, err := g.admin.EnableAccess(soon(t), apps); err != nil || !slices.Equal(granted, c.granted) {
				t.Errorf("all keys were given to %q, want %q: %v", granted, c.granted, err)
			}
			wantAccess(t, g.admin, AccessOn)
			for _, app := range apps {
				user, err := g.admin.User(soon(t), app.Name)
				if err != nil || (len(user.Grants) > 0) != slices.Contains(c.granted, app.Name) {
					t.Errorf("%+v, %v", user, err)
				}
			}
		})
	}
}

func TestRecoveryMigratesOnlyOldData(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		roles []string
		want  []Grant
	}{
		"0.5.0":             {nil, allKeys},
		"0.6.0, disabled":   {[]string{onRole}, nil},
		"0.6.0, turned off": {[]string{offRole}, nil},
		"suspended":         {[]string{migratedRole}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			g := newOpenCluster(t, 1)
			g.must(g.admin.SetUser(soon(t), "web", "", nil))
			g.must(g.admin.access().addRoot(soon(t)))
			for _, role := range c.roles {
				g.must(g.admin.access().addRole(soon(t), role))
			}
			path, _ := saved(t, g.admin)
			server := members(t, 1, g.configs[0].files())[0]
			g.must(failure(subprocess().Remake(soon(t),
				Remaking{Snapshot: path, Generation: 2, Server: server, Applications: []string{"web"}})))
			spawnAll(t, []Config{restarted(server)})
			server.Cert, server.Key = g.admin.files.Cert, g.admin.files.Key
			admin := dial(t, server)
			admin.timeout = bound
			wantAccess(t, admin, AccessOn)
			user, err := admin.User(soon(t), "web")
			if r, _ := admin.access().read(soon(t)); err != nil || !slices.Equal(user.Grants, c.want) || r.lagging() {
				t.Errorf("%+v, %+v, %v", user, r, err)
			}
		})
	}
}

func TestRecordsFollowTheSwitch(t *testing.T) {
	t.Parallel()
	g := newGuardedCluster(t, 1)
	choices := 0
	follow := func(err error) error {
		return g.admin.FollowAccess(soon(t), func() error { choices++; return err })
	}
	g.must(failure(g.admin.DisableAccess(soon(t), nil)))
	g.must(follow(nil))
	wantAccess(t, g.admin, AccessOff)

	// The evidence stays until a board has stored the choice.
	g.must(failure(g.admin.c.AuthEnable(soon(t))))
	full := errors.New("the disk is full")
	if err := follow(full); !errors.Is(err, full) {
		t.Error(err)
	}
	g.must(follow(nil))
	g.must(follow(nil))
	if r, err := g.admin.access().read(soon(t)); err != nil || r.ownerOff || !r.hasOnRole || choices != 2 {
		t.Errorf("%+v after %d attempts to store the choice: %v", r, choices, err)
	}

	// A board reads the records between the steps of `agent access off`, and acts after its last.
	g.must(g.admin.access().addRole(soon(t), offRole))
	stale, err := g.admin.access().read(soon(t))
	g.must(err)
	g.must(failure(g.admin.DisableAccess(soon(t), nil)))
	g.must(g.admin.access().follow(soon(t), stale))
	wantAccess(t, g.admin, AccessOff)
}
