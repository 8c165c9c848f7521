package agent

import (
	"testing"

	"muster/agent/control"
	"muster/bootstrap/etcd"
)

func TestSnapshotIsKeptOnlyBeforeARealUpgrade(t *testing.T) {
	for what, c := range map[string]struct {
		version       string
		crashed, want bool
	}{
		"an earlier version":                    {"3.5.0", false, true},
		"the same one":                          {etcd.Version(), false, false},
		"none is known":                         {"", false, false},
		"the members had not agreed on one yet": {"3.0.0", false, false},
		"the start is only retried":             {"3.5.0", true, false},
	} {
		if keeps := new(keeper).beforeUpgrade(control.Snapshot{Etcd: c.version}, c.crashed) != nil; keeps != c.want {
			t.Errorf("%s: keeps a snapshot: %v", what, keeps)
		}
	}
}
