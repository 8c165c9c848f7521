package agent

import (
	"testing"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

func TestSnapshotIsKeptOnlyBeforeARealUpgrade(t *testing.T) {
	for what, c := range map[string]struct {
		version string
		want    bool
	}{
		"an earlier version":                    {"3.5.0", true},
		"the same one":                          {etcd.Version(), false},
		"none is known":                         {"", false},
		"the members had not agreed on one yet": {"3.0.0", false},
	} {
		old := control.Snapshot{Cluster: "c1", Etcd: c.version}
		if keeps := new(keeper).beforeUpgrade(old) != nil; keeps != c.want {
			t.Errorf("%s: keeps a snapshot: %v", what, keeps)
		}
	}
}

func TestSnapshotBeforeAnUpgradeIsRetriedUntilOneIsKept(t *testing.T) {
	at := loopback(t, 1)[0]
	p := park(t, t.TempDir(), "one", at, loopbackProfile(t, 1, 1, at))
	p.turn()
	k, old := &p.fleet.keeper, control.Snapshot{Cluster: "c1", Etcd: "3.5.0", From: "one"}
	k.beforeUpgrade(old)(t.Context()) // fails: there is no database yet

	eventually(t, "etcd is started", func() bool { return p.turn().Do == bootstrap.Start })
	p.runner.until(t, "ready", func() bool { return p.runner.ready })
	p.runner.end(false)
	p.runner.until(t, "ended", p.runner.isIn(bootstrap.ProcStopped))
	retry := k.beforeUpgrade(old)
	if retry == nil {
		t.Fatal("a snapshot that failed is not retried")
	}
	retry(t.Context())
	if kept, err := k.store.List(); err != nil || len(kept) != 1 {
		t.Fatalf("kept %v, %v", kept, err)
	}
	if k.beforeUpgrade(old) != nil {
		t.Error("the next start keeps another one")
	}
}

func TestSnapshotBeforeAnUpgradeIsNotRetriedForEver(t *testing.T) {
	k, tries := new(keeper), 0
	for range 100 {
		if k.beforeUpgrade(control.Snapshot{Cluster: "c1", Etcd: "3.5.0"}) != nil {
			tries++
		}
	}
	if tries != upgradeTries {
		t.Errorf("%d tries in a hundred starts, want %d", tries, upgradeTries)
	}
}
