package integration

import (
	"testing"

	"muster/integration/fleet"
	"muster/integration/outside"
)

// TestAccessControl repeats the ways in which a fleet repairs itself, with etcd's access control on. CI plays one
// change of the members, and one that needs their leader.
func TestAccessControl(t *testing.T) {
	for _, heals := range []struct {
		name     string
		scenario func(*testing.T)
		long     bool
	}{
		{"a voter moves", TestMoved_Follower, false},
		{"all boards move", TestMovedAll_Running, true},
		{"a seat is given", TestSeatAdd_OneGrowsToThree, true},
		{"a dead voter is replaced", TestSeatReplace_DeadFollower, true},
		{"the leader leaves", TestLeave_Leader, false},
		{"a lost quorum is recovered", TestRecover_TwoOfThreeReFlashed, true},
		{"leadership is handed over at a restart", TestRestartAsked_AllAtOnce, true},
		{"a full database gets room", TestSpaceFull_Bursts, true},
	} {
		t.Run(heals.name, func(t *testing.T) {
			if heals.long {
				fleet.Long(t)
			}
			heals.scenario(t)
		})
	}
}

// TestAccessControl_WithoutTLS has nothing by which an agent could prove who it is: every board says so, until the
// owner switches access control off.
func TestAccessControl_WithoutTLS(t *testing.T) {
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, NoTLS: true})
	f.Etcdctl(c.Leader, "user", "add", "root:secret")
	f.Etcdctl(c.Leader, "user", "grant-role", "root", "root")
	f.Etcdctl(c.Leader, "auth", "enable")
	f.Await("every board warns", f.Boards(), outside.Says("access control is on and shuts the agents out",
		"`agent etcdctl --user root auth disable`"))
	f.Show("while etcd refuses", f.Boards()...)
	f.Etcdctl(c.Leader, "--user", "root:secret", "auth", "disable")
	f.Await("all are well", f.Boards(), outside.Settled(3, 1), outside.SaysNothingOf("access control"))
}
