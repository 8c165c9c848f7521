package containers

import (
	"testing"
	"time"

	"muster/internal/testtier"
)

// All voters fetch the packages at once. A card needs 8 s for the new one, and etcd's log must not wait behind it.
func TestRolloutSignedOnSlowCards(t *testing.T) {
	testtier.Long(t)
	limits := testtier.Timed(t)
	o := newOwner(t)
	f := New(t, 3, installed(t, suite(t)))
	all := f.Boards()
	for _, b := range all {
		b.GiveDisk(1024)
	}
	foundOn(t, f, "rollout: {healthy_for: 1s}\n"+o.keys, firstVersion)
	leader := leaderOf(t, all)
	o.signUpgrade(leader, secondVersion)
	for _, b := range all {
		b.LimitDisk(5_000_000)
	}
	w := f.write(all...)
	startRequest(t, leader, len(all), 0, "has finished on all online boards.")
	limits.AtMost("the longest gap in writes", w.check().Gap, 3*time.Second)
}
