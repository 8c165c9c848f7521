package agent

import (
	"slices"
	"testing"

	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/rollout"
)

func TestWhatARecoveryKeepsOfAnotherBoard(t *testing.T) {
	changing := func(kind rollout.Kind) string {
		return rollout.Metadata{Step: rollout.StepChanging, Kind: kind}.String()
	}
	for name, c := range map[string]struct {
		peer         bootstrap.Peer
		report, lock bool
	}{
		"online":               {bootstrap.Peer{Alive: true}, true, false},
		"offline":              {bootstrap.Peer{}, true, false},
		"it has left":          {bootstrap.Peer{Left: true, Rollout: changing(rollout.Package)}, false, false},
		"lost in a reboot":     {bootstrap.Peer{Rollout: changing(rollout.Reboot)}, true, false},
		"lost in an upgrade":   {bootstrap.Peer{Rollout: changing(rollout.Package)}, true, true},
		"lost with a setting":  {bootstrap.Peer{Rollout: changing(rollout.Settings)}, true, true},
		"online in an upgrade": {bootstrap.Peer{Alive: true, Rollout: changing(rollout.Package)}, true, false},
	} {
		c.peer.ID, c.peer.Name = "b2", "pi-2"
		var r etcd.Remaking
		dropLeftovers(&r, bootstrap.Self{ID: "a1"}, []bootstrap.Peer{c.peer})
		if r.KeepRolloutLock != c.lock || !slices.Contains(r.KeepKeys, "/cards/progress/a1") ||
			slices.Contains(r.KeepKeys, "/cards/progress/b2") != c.report ||
			slices.Contains(r.KeepKeys, "/cards/postgresql/dumps/pi-2") != c.report {
			t.Errorf("%s: keeps %q, and the lock: %t", name, r.KeepKeys, r.KeepRolloutLock)
		}
	}
}
