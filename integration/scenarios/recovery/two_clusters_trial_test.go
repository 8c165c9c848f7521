package recovery

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// bootGap is the time between two boards after a power cut: longer than a board looks at a second cluster.
const bootGap = 8 * time.Second

// trial is a fleet, and a spare board behind a cut that has restored the fleet's snapshot under the fleet's profile.
type trial struct {
	*lostFleet
	fleet.Roles
	real    []*boards.Board
	cluster string
	spare   *boards.Board
}

// tryBackup founds a fleet of n boards, of which the next is the spare. further boards stay off.
func tryBackup(t *testing.T, n, further int, flags func(fleet.Roles) []string) trial {
	r := trial{lostFleet: &lostFleet{Fleet: fleet.New(t, n+1+further)}}
	r.real, r.spare = r.Boards()[:n], r.Board(n+1)
	r.profile, r.Roles = r.Found(fleet.Profile{Cluster: "lab", Boards: n, Voters: 3}, r.real...)
	r.cluster = r.Members(r.Leader).Cluster()
	r.Eventually("a key is written", r.Accepts(r.Leader, "key", "value"))
	r.save(r.Leader)
	r.Split(r.spare.Index)
	r.Join(r.profile.YAML(), r.spare)
	r.Await("the spare waits for other boards", r.Pick(r.spare.Index), outside.InState("found/waiting"))
	r.mustRecoverFromFile(r.spare, flags(r.Roles)...)
	return r
}

func nobodyGone(fleet.Roles) []string { return nil }

func namedGone(on []*boards.Board) (flags []string) {
	for _, b := range on {
		flags = append(flags, "--gone", b.Hostname)
	}
	return flags
}

// bootBeside starts boards one by one. Each stays in its cluster after it has heard of the other one.
func bootBeside(f *fleet.Fleet, cluster string, on ...*boards.Board) {
	f.T.Helper()
	for i, b := range on {
		read := len(b.Log())
		f.Return(b)
		f.Eventually(b.Hostname+" hears of the other cluster", func(context.Context) error {
			if !strings.Contains(b.Log()[read:], "has both a recovered cluster and") {
				return errors.New("it has not")
			}
			return nil
		})
		f.Throughout("no board leaves its cluster", bootGap, on[:i+1], outside.InCluster(cluster))
	}
}

// mustHoldAgain waits until the voters work beside the spare, and checks that no real board has lost anything.
func (r trial) mustHoldAgain() {
	r.T.Helper()
	r.Within(fleet.Vouching+fleet.Patience).Await("the voters wait for the owner", r.Voters,
		outside.HoldsIn("two-clusters"), outside.HasQuorum, outside.InCluster(r.cluster))
	for _, b := range r.real {
		r.MustHold(b, "after the snapshot", "value")
	}
	r.MustKeep(0, r.Voters...)
}

// TestTwoClusters_ATrialIsMetAtBoot: the spare joins the network while the fleet is off. A standby is back first, and
// the voters follow one by one. The owner then gives the trial up.
func TestTwoClusters_ATrialIsMetAtBoot(t *testing.T) {
	testtier.Long(t)
	r := tryBackup(t, 5, 0, nobodyGone)
	boards.Vanish(r.real...)
	r.Heal()
	bootBeside(r.Fleet, r.cluster, r.Standbys[0], r.Voters[0], r.Voters[1])
	r.Return(r.Voters[2], r.Standbys[1])
	r.mustHoldAgain()
	r.Must(r.spare, "agent", "yield", "--yes")
	r.Await("the spare stands by", r.Boards(), outside.Settled(3, 3), outside.OneCluster(r.cluster))
}

// TestTwoClusters_TheHoldOutlivesAPowerCut: the recovery has named the voters as gone, so only the hold protects them.
// The owner then chooses the restored cluster, and the last voter and the standby follow by themselves.
func TestTwoClusters_TheHoldOutlivesAPowerCut(t *testing.T) {
	testtier.Extended(t)
	r := tryBackup(t, 4, 0, func(c fleet.Roles) []string { return namedGone(c.Voters) })
	r.Heal()
	r.mustHoldAgain()
	r.Throughout("the hold lasts", bootGap, r.Voters, outside.HoldsIn("two-clusters"))
	boards.Vanish(r.real...)
	bootBeside(r.Fleet, r.cluster, r.Standbys[0], r.Voters[0], r.Voters[1])
	r.Return(r.Voters[2])
	r.mustHoldAgain()
	for _, b := range r.Voters[:2] {
		r.Must(b, "agent", "yield", "--yes")
	}
	r.Within(2*fleet.Patience).Await("all follow", r.Boards(), outside.Settled(3, 2),
		outside.OneCluster(r.Members(r.spare).Cluster()))
}
