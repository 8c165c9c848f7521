package founding

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// chaosRounds is how many foundings are disturbed; MUSTER_ROUNDS asks for more.
const chaosRounds = 2

// TestResume_FoundingDisturbed disturbs a founding at random moments: boards lose their power and get it back, the
// network is cut in two and healed, from before the boards gossip until after etcd runs. Disks are kept. Whatever the
// moments, it must end in one cluster of the three founders of one plan. The seed of a round is printed with it.
func TestResume_FoundingDisturbed(t *testing.T) {
	testtier.Long(t)
	rounds, err := strconv.Atoi(cmp.Or(os.Getenv("MUSTER_ROUNDS"), strconv.Itoa(chaosRounds)))
	if err != nil {
		t.Fatalf("MUSTER_ROUNDS: %v", err)
	}
	const n = 5
	f := fleet.New(t, n)
	seeds := []string{f.Board(1).Address(), f.Board(n).Address()}
	first := fleet.Seed(t, 0)
	for seed := first; seed < first+uint64(rounds); seed++ {
		t.Logf("a round with seed %d", seed)
		lab := fleet.Profile{Cluster: fmt.Sprintf("chaos-%d", seed), Secret: f.NewSecret(), Boards: n, Voters: 3,
			Seeds: seeds}
		f.Join(lab.YAML(), f.Boards()...)
		disturb(t, f, rand.New(rand.NewPCG(seed, 7)))
		f.Await(fmt.Sprintf("seed %d: one cluster", seed), f.Boards(), outside.Settled(3, n-3))
		f.Etcdctl(f.Board(2), "put", "seed", strconv.FormatUint(seed, 10))
		for _, b := range f.Boards() {
			f.MustHold(b, "seed", strconv.FormatUint(seed, 10))
		}
		f.MustNeverHaveHeld(f.Boards()...)
		f.StartOver()
	}
}

// disturb cuts the power of random boards for a while, or the network in two, and leaves all boards on and the network
// whole. The pauses are the faults' own schedule; nothing is waited for by them.
func disturb(t *testing.T, f *fleet.Fleet, random *rand.Rand) {
	t.Helper()
	pause := func(most time.Duration) { time.Sleep(time.Duration(random.Int64N(int64(most)))) }
	n := len(f.Boards())
	for range 3 + random.IntN(6) {
		pause(400 * time.Millisecond)
		if random.IntN(3) == 0 {
			group := random.Perm(n)[:1+random.IntN(n-1)]
			for i := range group {
				group[i]++
			}
			f.Heal()
			f.Split(group...)
			t.Logf("boards %v are cut off", group)
			continue
		}
		b := f.Board(1 + random.IntN(n))
		b.PowerCut()
		t.Logf("board %d lost its power", b.Index)
		pause(300 * time.Millisecond)
		f.Start(b)
	}
	f.Heal()
}

// TestResume_KilledOnTheWayBack kills the agent of a board whose member was removed, at random moments on its way to
// being a voter again: before, while and after its data is archived, as a learner, at its promotion.
func TestResume_KilledOnTheWayBack(t *testing.T) {
	testtier.Long(t)
	const rounds = 12
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3, ArchiveKeep: 100})
	w := f.Write(f.Boards()...)
	random := rand.New(rand.NewPCG(fleet.Seed(t, 11), 0))
	for round := range rounds {
		b := c.Followers[0]
		before := f.RemoveMember(b, false)
		for kill := range 4 {
			// The moment is the fault's own; nothing is waited for by it.
			moment := time.Duration(random.Int64N(int64(2500 * time.Millisecond)))
			time.Sleep(moment)
			if random.IntN(2) == 0 {
				b.PowerCut()
			} else {
				f.KillAgent(b)
			}
			t.Logf("round %d: kill %d, %v after the last", round, kill, moment.Round(time.Millisecond))
			f.Start(b)
		}
		// A board rests for a minute after it has lost a seat as a learner, then for two, then for four.
		f.Within(4*time.Minute+fleet.Patience).Await(fmt.Sprintf("round %d: three voters again", round), f.Boards(),
			outside.Settled(3, 0))
		c = f.AwaitRoles("one cluster", f.Boards(), outside.Settled(3, 0), outside.OneCluster(before.Cluster()))
		list := f.AwaitMembers("listed", c.Leader, fleet.VotersAre(3), fleet.ListsOnly(f.Boards()...),
			fleet.ClusterIs(before.Cluster()))
		if list.IDOf(b) == before.IDOf(b) {
			t.Errorf("round %d: member %x came back", round, list.IDOf(b))
		}
		if file := f.FirstStart(b); !file.Born || file.Intent.Do != "" {
			t.Errorf("round %d: board.json %+v: want born and no intent", round, file)
		}
	}
	w.Stop()
	f.MustNeverHaveHeld(f.Boards()...)
	f.SameData(c.Leader)
}
