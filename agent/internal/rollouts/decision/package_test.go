package decision

import (
	"testing"

	"muster/bootstrap"
	"muster/internal/rollout"
)

func TestEtcdTooOldForTheCluster(t *testing.T) {
	noSpare := func(c *scene) { c.State.Row, c.State.Self.Etcd = bootstrap.EtcdVersion, 6 }
	sameEtcd := rollout.Change{ID: "package-3", Kind: rollout.Package, From: "1", To: "3", Etcd: 6}
	decideAll(t, []row{
		{"the newer etcd", given("s1", noSpare, wants(upgrade)), "store asking", ""},
		{"the same etcd", given("s1", noSpare, wants(sameEtcd)), "aside", "not healthy"},
	})
}

// The guard ends with the package's removal. Without it, only the owner can end the trial.
func TestUpgradeWithoutItsGuard(t *testing.T) {
	for phase, c := range map[rollout.Phase]struct{ waits, result string }{
		rollout.Changing: {"changing", "withdrawn"}, rollout.Passed: {"checking", "passed"},
	} {
		at := func(edits ...edit) Facts {
			return given("v1", in(phase, upgrade), after(2*rollout.RequestTTL), all(edits...))
		}
		decideAll(t, []row{
			{string(phase) + " under the lock", at(holding), c.waits, ""},
			{string(phase) + ", the lock unread", at(lockUnread), c.waits, ""},
			{string(phase) + " with its guard", at(asks(upgrade, rollout.StageBegin)), c.waits, ""},
			{string(phase) + ", the lock freed", at(), "store releasing " + c.result, ""},
		})
	}
}
