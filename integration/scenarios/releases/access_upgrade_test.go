package releases

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/workload"
	"muster/internal/testbuild"
	"muster/internal/testtier"
)

// A fleet of 0.5.0 is upgraded while all its boards are stopped. In that release, a certificate without a role had all keys.
func TestUpgrade_TurnsAccessControlOn(t *testing.T) {
	testtier.Long(t)
	f, upgrade := fleet.NewFrom(t, testbuild.Release(t, "920c247", "0.5.0"), 3)
	f.Join(f.NewProfile("--cluster", "lab", "--boards", "3"), f.Boards()...)
	c := f.AwaitRoles("founded by 0.5.0", f.Boards(), outside.Settled(3, 0))
	b, late := c.Leader, c.Followers[0]
	living := fleet.Without(f.Boards(), late)
	writer := func(name string, flags ...string) func(context.Context, string) error {
		dir := "/tmp/" + name + "/"
		f.Must(b, "agent", append([]string{"cert", "issue", name, "--out", dir}, flags...)...)
		identity, err := fleet.TLSFrom(b, dir+"ca.pem", dir+"cert.pem", dir+"key.pem")
		if err != nil {
			t.Fatal(err)
		}
		client, err := workload.Client(t.Context(), f.Dial, identity, fleet.PutLimit, fleet.ClientURLs(c.Voters))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = client.Close() })
		return func(ctx context.Context, key string) error { return fleet.PutOnce(ctx, client, key) }
	}
	mustBeDenied := func(who string, put func(context.Context, string) error) {
		t.Helper()
		f.Eventually(who+" is held to its role", func(ctx context.Context) error {
			if err := put(ctx, "other"); err == nil || !strings.Contains(err.Error(), "permission denied") {
				return fmt.Errorf("its write ends with %v", err)
			}
			return nil
		})
	}
	web, tool := writer("web", "--role", "app/:rw"), writer("tool")
	mayWrite := func(who string, put func(context.Context, string) error, key string) {
		t.Helper()
		f.Eventually(who+" writes "+key, func(ctx context.Context) error { return put(ctx, key) })
	}
	mayWrite("web", web, "other") // access control is off

	for _, each := range f.Boards() {
		f.StopAgent(each)
	}
	upgrade()
	// The migration does not wait for the last voter.
	for _, each := range living {
		f.Start(each)
	}
	f.AwaitAnswer(b, "access list", 0, "Access control is on", "tool * *")
	f.Start(late)
	f.Await("all are back", f.Boards(), outside.Settled(3, 0))
	mayWrite("tool", tool, "other")
	mayWrite("web", web, "app/k")
	mustBeDenied("web", web)
	mustBeDenied("a new application without a role", writer("metrics"))
}

// 0.6.0 did not record its migration, and ignored `etcdctl auth enable`. Its boards still run beside the upgraded one.
func TestUpgrade_GrantsNothingInAClusterOfTheOldestRelease(t *testing.T) {
	testtier.Long(t)
	f, upgrade, _ := fleet.NewBetween(t, testbuild.Oldest(t), 3)
	f.Join(f.NewProfile("--cluster", "lab", "--boards", "3"), f.Boards()...)
	c := f.AwaitRoles("founded by 0.6.0", f.Boards(), outside.Settled(3, 0))
	old, b := c.Leader, c.Followers[0]
	f.Must(old, "agent", "cert", "issue", "web", "--role", "app/:rw", "--out", "/tmp/web")
	f.Must(old, "agent", "access", "off")
	f.Etcdctl(old, "user", "revoke-role", "web", "web")
	f.Must(old, "agent", "snapshot", "save", "/tmp/off.db")
	f.Etcdctl(old, "auth", "enable")
	restart := func(on ...*boards.Board) {
		for _, each := range on {
			f.Must(each, "agent", "service", "restart")
			f.Await("one more is upgraded", f.Boards(), outside.Settled(3, 0))
		}
	}
	upgrade()
	restart(b)
	f.AwaitAnswer(old, "etcdctl role list", 0, "muster:migrated", "muster:access-on")
	// Once the evidence is gone, a recovery on any board depends on the choice that this board has stored.
	f.Eventually("the role for off is gone", func(ctx context.Context) error {
		if roles, why, code := old.Run(ctx, "etcdctl", "role", "list"); code != 0 || strings.Contains(roles, "muster:access-off") {
			return fmt.Errorf("exit %d: %s%s", code, roles, why)
		}
		return nil
	})
	if said := f.Must(old, "agent", "access", "list", "-o", "json"); !strings.Contains(said, `"off": false`) {
		t.Errorf("a board of 0.6.0 has not heard of the choice: %s", said)
	}

	restart(old, c.Followers[1])
	f.Etcdctl(b, "auth", "disable")
	f.AwaitAnswer(b, "access list", 0, "Access control is on", "web - -")
	f.Must(old, "agent", "recover", "--yes", "--replace", "--from", "/tmp/off.db")
	f.AwaitAnswer(old, "access list", 0, "Access control is on", "web - -")
}
