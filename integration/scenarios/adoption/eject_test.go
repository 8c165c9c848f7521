package adoption

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/rollout"
	"muster/integration/workload"
	"muster/internal/testtier"
)

// TestEject_KeepsSafeguards hands a member of a TLS fleet to a stock etcd, in a directory whose name a shell would run.
// A revoked certificate stays refused there. Then the owner follows the printed way back.
func TestEject_KeepsSafeguards(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	if err := fleet.Build("etcd", "go.etcd.io/etcd/server/v3"); err != nil {
		t.Fatal(err)
	}
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	b, before := c.Followers[0], f.Members(c.Leader)
	if _, stderr, code := c.Standbys[0].Run(t.Context(), "eject", "--yes"); code != 5 ||
		!strings.Contains(stderr, "standby") {
		t.Errorf("on a standby: exit %d, want 5: %s", code, stderr)
	}
	valid, revoked := applicationAt(f, b, "valid"), applicationAt(f, b, "revoked")
	f.Must(b, "agent", "cert", "revoke", "revoked")
	w := f.Write(c.Leader)

	const dir = "/var/lib/my etcd $(exit 1)"
	f.StopAgent(b)
	said := f.Must(b, "agent", "eject", "--yes", "--out", dir)
	t.Log(said, f.Must(b, "cat", dir+"/etcd.env"))
	for _, note := range []string{"https://127.0.0.1:2379 will lead only to this board's member", "metrics at 127.0.0.1:7980"} {
		if !strings.Contains(said, note) {
			t.Errorf("eject does not say %q", note)
		}
	}
	b.StartCommand("sh", "-c", `set -a && . "$0/etcd.env" && exec etcd`, dir)
	f.Eventually("the stock etcd serves", func(ctx context.Context) error { return fleet.PutOnce(ctx, valid, "app/a") })
	if err := fleet.Refused(revoked)(t.Context()); err != nil {
		t.Errorf("the revoked certificate: %v", err)
	}
	if err := fleet.PutOnce(t.Context(), valid, "other"); err == nil {
		t.Error("the stock etcd does not hold an application to its role")
	}
	asRoot := regexp.MustCompile(`--cacert .*`).FindString(said)
	f.Must(b, "sh", "-c", "etcdctl --endpoints https://127.0.0.1:2379 "+asRoot+" user list")

	back := regexp.MustCompile(`agent adopt .*`).FindString(said)
	t.Log(f.Must(b, "sh", "-c", back+" --yes --no-start"))
	f.Start(b)
	f.Await("the board is back", f.Boards(), outside.Whole(3, 1), outside.OneCluster(before.Cluster()))
	f.AwaitMembers("as before", c.Leader, fleet.SameIDs(before))
	f.Eventually("its member serves", func(ctx context.Context) error { return fleet.PutOnce(ctx, valid, "app/a") })
	if err := fleet.Refused(revoked)(t.Context()); err != nil {
		t.Errorf("the revoked certificate, after the way back: %v", err)
	}
	w.Stop()
	f.SameData(b)
	// The fleet still repairs itself.
	f.Eventually("etcd allows a removal, once all members were connected for 5 s", func(ctx context.Context) error {
		id := fmt.Sprintf("%x", before.IDOf(c.Followers[1]))
		if _, stderr, code := c.Leader.Run(ctx, "etcdctl", "member", "remove", id); code != 0 {
			return fmt.Errorf("exit %d: %s", code, stderr)
		}
		return nil
	})
	f.AwaitMembers("the free seat is filled", c.Leader, fleet.VotersAre(3))
}

// TestEject_BackUnderAnEdition follows the printed way back where the fleet's limits exceed the profile file's.
func TestEject_BackUnderAnEdition(t *testing.T) {
	testtier.Extended(t)
	r := rollout.New(t, 1, func(p *fleet.Profile) { p.Voters = 1 })
	if err := fleet.Build("etcd", "go.etcd.io/etcd/server/v3"); err != nil {
		t.Fatal(err)
	}
	b, before := r.Leader, r.Members(r.Leader)
	r.Apply(b, r.With("max_txn_ops: 4096", "max_request_size: 4MiB", "quota: 3GiB"), 0, nil)
	app := applicationAt(r.Fleet, b, "app")
	r.StopAgent(b)
	said := r.Must(b, "agent", "eject", "--yes", "--out", "/var/lib/plain")
	b.StartCommand("sh", "-c", `set -a && . /var/lib/plain/etcd.env && exec etcd`)
	r.Eventually("the stock etcd serves", func(ctx context.Context) error { return fleet.PutOnce(ctx, app, "app/a") })

	back := regexp.MustCompile(`agent adopt .*`).FindString(said)
	if said = r.Must(b, "sh", "-c", back+" --yes --no-start"); strings.Contains(said, "quota will drop") {
		t.Errorf("the fleet's quota stays, but adopt says: %s", said)
	}
	r.Start(b)
	r.Await("the board is back", r.Boards(), outside.Whole(1, 0), outside.OneCluster(before.Cluster()))
	r.AwaitValue("max_txn_ops", "4096", b)
}

// applicationAt issues a certificate on a board, and returns a client that uses it with that board's member alone.
func applicationAt(f *fleet.Fleet, b *boards.Board, name string) *clientv3.Client {
	f.T.Helper()
	dir := fmt.Sprintf("/run/%s/", name)
	f.Must(b, "agent", "cert", "issue", name, "--out", dir, "--role", "app/:rw")
	identity, err := fleet.TLSFrom(b, dir+"ca.pem", dir+"cert.pem", dir+"key.pem")
	if err != nil {
		f.T.Fatal(err)
	}
	client, err := workload.Client(f.T.Context(), f.Dial, identity, fleet.PutLimit,
		fleet.ClientURLs([]*boards.Board{b}))
	if err != nil {
		f.T.Fatal(err)
	}
	f.T.Cleanup(func() { _ = client.Close() })
	return client
}
