package secrets

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/workload"
	"muster/internal/testtier"
)

// TestApplications gives an application a certificate, holds it to its prefix, and takes the certificate back while it
// is connected to every voter but one, which is off: all refuse it, and another client loses no put.
func TestApplications(t *testing.T) {
	limits := testtier.Timed(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	standby, off := c.Standbys[0], c.Followers[1]
	t.Log(f.Must(standby, "agent", "cert", "issue", "web", "--role", "app/:rw", "--role", "config/:r", "--for",
		"nobody"))
	const dir = "/var/lib/muster-certs/web/"
	identity, err := fleet.TLSFrom(standby, dir+"ca.pem", dir+"cert.pem", dir+"key.pem")
	if err != nil {
		t.Fatal(err)
	}
	clients := map[*boards.Board]*clientv3.Client{}
	for _, b := range c.Voters {
		client, err := workload.Client(t.Context(), f.Dial, identity, fleet.PutLimit,
			fleet.ClientURLs([]*boards.Board{b}))
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		clients[b] = client
		f.Eventually("it may write its own keys",
			func(ctx context.Context) error { return fleet.PutOnce(ctx, client, "app/a") })
		if _, err := client.Put(t.Context(), "b", "1"); !errors.Is(err, rpctypes.ErrPermissionDenied) {
			t.Errorf("a key of somebody else: %v, want that it is denied", err)
		}
		if _, err := client.Get(t.Context(), "config/", clientv3.WithPrefix()); err != nil {
			t.Errorf("keys that it may read: %v", err)
		}
		f.MustRefuseStrangers(standby, net.JoinHostPort(b.Address(), "2379"), identity)
	}
	t.Log(f.Must(standby, "agent", "access", "list"))

	f.StopAgent(off)
	on := []*boards.Board{c.Leader, c.Followers[0]}
	w := f.Write(on...)
	last := make(chan time.Time, len(on))
	for _, b := range on {
		go func() { last <- untilRefused(t.Context(), clients[b]) }()
	}
	began := time.Now()
	if _, errs, code := standby.Exec(t.Context(), "agent", "cert", "revoke", "web"); code != 1 ||
		!strings.Contains(errs, off.Hostname) {
		t.Errorf("exit %d, want 1 and the name of the voter that is off: %s", code, errs)
	}
	for _, b := range on {
		t.Logf("its last put through a voter was %v after the command", (<-last).Sub(began).Round(time.Millisecond))
		f.Eventually("the revoked certificate is refused", fleet.Refused(clients[b]))
	}
	w.StopWithoutFailures(limits)
	f.Start(off)
	f.Await("the voter is back", f.Boards(), outside.Settled(3, 1))
	f.Eventually("and refuses it too", fleet.Refused(clients[off]))
	t.Log(f.Must(off, "agent", "cert", "list"))
	mustBeSecret(f)
}

// untilRefused writes until a put fails, and returns when the last one was acknowledged.
func untilRefused(ctx context.Context, c *clientv3.Client) (last time.Time) {
	for fleet.PutOnce(ctx, c, "app/a") == nil {
		last = time.Now()
	}
	return last
}

// mustBeSecret searches everything that the fleet has told anybody for private keys.
func mustBeSecret(f *fleet.Fleet) {
	f.T.Helper()
	for _, b := range f.Boards() {
		told := b.Log() + f.Must(b, "agent", "status", "-o", "json") + f.Must(b, "agent", "events", "-o", "json") +
			f.Must(b, "agent", "cert", "list", "-o", "json")
		if strings.Contains(told, "PRIVATE KEY") {
			f.T.Errorf("board %d tells a secret", b.Index)
		}
	}
}
