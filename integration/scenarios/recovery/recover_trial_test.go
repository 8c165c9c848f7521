package recovery

import (
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestRecover_TryABackup types the manual's steps on a spare board in the fleet's own network.
func TestRecover_TryABackup(t *testing.T) {
	testtier.Long(t)
	l := &lostFleet{Fleet: fleet.New(t, 2)}
	b, spare := l.Board(1), l.Board(2)
	l.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1}, b)
	l.Etcdctl(b, "put", "app/key", "value")
	l.save(b)
	cluster := l.Members(b).Cluster()

	l.Join([]byte(l.Must(spare, "agent", "profile", "new", "--cluster", "trial", "--boards", "1")), spare)
	l.Await("a fleet of its own", l.Pick(2), outside.Settled(1, 0))
	l.mustRecoverFromFile(spare, "--other-fleet")
	if keys := l.Etcdctl(spare, "get", "--prefix", "--keys-only", ""); strings.TrimSpace(keys) != "app/key" {
		t.Errorf("the trial has the keys %q", keys)
	}
	b.PowerCut()
	l.Start(b)
	l.Await("the fleet is back", l.Pick(1), outside.Settled(1, 0), outside.OneCluster(cluster))
	l.Throughout("the two stay apart", bootGap, l.Boards(), outside.SeesAlive(1), outside.HasQuorum)
	l.MustHold(b, "after the snapshot", "value")
}

// TestRecover_AllCardsLost_AnOldBoardTurnsUp: the fleet was restored on other boards, which never knew the old ones.
func TestRecover_AllCardsLost_AnOldBoardTurnsUp(t *testing.T) {
	testtier.Extended(t)
	r := tryBackup(t, 3, 1, nobodyGone)
	boards.Vanish(r.real...)
	r.Heal()
	r.profile.Seeds = []string{r.spare.Address()}
	r.Join(r.profile.YAML(), r.Board(5))
	r.Return(r.Leader)
	r.Within(fleet.Vouching+2*fleet.Patience).Await("the old board gives way", r.Pick(r.Leader.Index, 4, 5),
		outside.Settled(3, 0), outside.OneCluster(r.Members(r.spare).Cluster()))
	r.MustHaveArchived(r.Leader, 0, "stale-data")
}
