package releases

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/integration/workload"
	"muster/internal/testbuild"
	"muster/internal/testtier"
)

// A fleet of 0.5.0 is upgraded and rolled back board by board, while applications with and without a role write.
func TestUpgrade_TurnsAccessControlOn(t *testing.T) {
	testtier.Long(t)
	f, upgrade, rollBack := fleet.NewBetween(t, testbuild.Oldest(t), 4)
	f.Join(f.NewProfile("--cluster", "lab", "--boards", "4"), f.Boards()...)
	c := f.AwaitRoles("founded by 0.5.0", f.Boards(), outside.Settled(3, 1))
	b := c.Standbys[0]
	restart := func(on ...*boards.Board) {
		for _, each := range on {
			f.Must(each, "agent", "service", "restart")
			f.Await("one more has changed", f.Boards(), outside.Settled(3, 1))
		}
	}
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
	ledger := workload.NewLedger(t)
	ledger.Repeat(workload.Caller{Name: "web", Store: "etcd", Pause: workload.WritePause,
		Call: func(ctx context.Context) error { return web(ctx, "app/k") }})
	ledger.Repeat(workload.Caller{Name: "tool", Store: "etcd", Pause: workload.WritePause,
		Call: func(ctx context.Context) error { return tool(ctx, "other") }})

	var metrics func(context.Context, string) error
	ledger.Step("upgrade", func() {
		upgrade()
		restart(b, c.Leader, c.Followers[0])
		f.MoveLeader(c.Leader, f.Boards()...)
		metrics = writer("metrics")
		f.Must(b, "agent", "cert", "issue", "tool", "--out", "/tmp/tool") // a renewal
		f.AwaitAnswer(b, "access list", 0, "turns on once all members have been upgraded")
		restart(c.Followers[1])
		f.AwaitAnswer(b, "access list", 0, "Access control is on", "tool * *")
	})
	mustBeDenied("web", web)
	mustBeDenied("metrics", metrics)

	ledger.Step("rollback", func() {
		rollBack()
		restart(f.Boards()...)
	})
	f.AwaitAnswer(b, "access list", 0, "Access control is on")
	mustBeDenied("web", web)
}

// A voter of 0.5.0 dies before the upgrade, so the migration waits for it.
func TestUpgrade_WarnsWhileAccessControlIsPending(t *testing.T) {
	testtier.Long(t)
	f, upgrade, _ := fleet.NewBetween(t, testbuild.Oldest(t), 3)
	f.Join(f.NewProfile("--cluster", "lab", "--boards", "3"), f.Boards()...)
	c := f.AwaitRoles("founded by 0.5.0", f.Boards(), outside.Settled(3, 0))
	b, living := c.Leader, fleet.Without(f.Boards(), c.Followers[0])
	f.Must(b, "agent", "cert", "issue", "tool", "--out", "/tmp/tool")
	c.Followers[0].PowerCut()
	upgrade()
	for _, each := range living {
		f.StopAgent(each)
		f.Start(each)
	}
	f.AwaitAnswer(b, "access list", 0, "turns on once all members have been upgraded")
	f.Throughout("a short delay is no fault", 20*time.Second, f.Pick(b.Index), diagnosis.Lacks("access/pending"))
	f.Await("both warn", living, outside.Reports("access/pending"), outside.Advises("agent access on"))
	f.Must(b, "agent", "access", "on")
	f.AwaitAnswer(b, "access list", 0, "Access control is on", "tool * *")
	f.Await("the warning ends", living, diagnosis.Lacks("access/pending"))
}

// 0.6.0 did not record its migration, and ignored `etcdctl auth enable`. Its boards still run beside the upgraded one.
func TestUpgrade_GrantsNothingInAClusterOfTheLastRelease(t *testing.T) {
	testtier.Long(t)
	f, upgrade, _ := fleet.NewBetween(t, testbuild.Release(t, "4e58479", "0.6.0"), 3)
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
