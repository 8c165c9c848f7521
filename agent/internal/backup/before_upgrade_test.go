package backup

import (
	"testing"

	"muster/agent/control"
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
		if keeps := new(Service).BeforeUpgrade(old) != nil; keeps != c.want {
			t.Errorf("%s: keeps a snapshot: %v", what, keeps)
		}
	}
}

func TestSnapshotBeforeAnUpgradeIsNotRetriedForEver(t *testing.T) {
	s, tries := new(Service), 0
	for range 100 {
		if s.BeforeUpgrade(control.Snapshot{Cluster: "c1", Etcd: "3.5.0"}) != nil {
			tries++
		}
	}
	if tries != maxUpgradeAttempts {
		t.Errorf("%d tries in a hundred starts, want %d", tries, maxUpgradeAttempts)
	}
}
