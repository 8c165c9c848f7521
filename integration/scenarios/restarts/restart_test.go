package restarts

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

func TestRestart_PowerCutOfAllAndReturnInAnyOrder(t *testing.T) {
	f := fleet.New(t, 4)
	f.Join(fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 4, Voters: 3,
		Seeds: []string{f.Board(1).Address()}}.YAML(), f.Boards()...)
	before := f.Await("founded", f.Boards(), outside.Settled(3, 1))
	f.Etcdctl(f.Board(1), "put", "written", "before")
	w := f.Write(f.Boards()[:3]...)

	// Three seeds that give three orders: each begins with another board.
	for _, seed := range []uint64{1, 4, 9} {
		order := rand.New(rand.NewPCG(seed, 0)).Perm(4)
		f.PowerCut()
		t.Logf("seed %d: the boards return in the order %v, counted from 0", seed, order)
		for _, i := range order {
			b := f.Board(i + 1)
			// As the unit starts it, from the profile that join put in place.
			b.Start("run")
			// The next board comes only when this one is up, so that the order is one.
			f.Await(fmt.Sprintf("board %d answers", b.Index), []*boards.Board{b})
		}
		after := f.Await(fmt.Sprintf("seed %d: all back", seed), f.Boards(), outside.Settled(3, 1),
			outside.OneCluster(before[0].ClusterID()))
		for i, b := range f.Boards() {
			// An empty board begins a new life at each start.
			if after[i].Board.Role != before[i].Board.Role || after[i].Board.ID != before[i].Board.ID ||
				(after[i].Board.Life != before[i].Board.Life) != (before[i].Board.Role == "standby") {
				t.Errorf("seed %d: board %d was %v, is %v", seed, b.Index, before[i], after[i])
			}
			f.MustHold(b, "written", "before")
		}
	}
	w.Stop()
}

// TestRestart_BesideADeadVoterInALargeFleet: the others vouch for the dead one until gossip buries it. A voter that
// believed them would wait for a quorum that needs this very voter.
func TestRestart_BesideADeadVoterInALargeFleet(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, fleet.Large)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: fleet.Large, Voters: 3})
	dead, back := c.Followers[0], c.Followers[1]
	boards.Vanish(dead)
	back.PowerCut()
	f.Start(back)
	f.Await("two voters have a quorum", []*boards.Board{back}, func(views []outside.Status) error {
		for _, b := range views[0].Boards {
			if b.Name == dead.Hostname && b.Alive {
				t.Fatalf("%s lives by hearsay: %v", b.Name, views[0])
			}
		}
		return nil
	}, outside.HasQuorum, outside.SeesAlive(fleet.Large-1))
}

func TestRestart_AgentKilled(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	agents := f.Join(fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 3, Voters: 3,
		Seeds: []string{f.Board(1).Address()}}.YAML(), f.Boards()...)
	id := f.Await("founded", f.Boards(), outside.Settled(3, 0))[0].ClusterID()
	f.Etcdctl(f.Board(1), "put", "written", "before")
	for _, test := range []struct {
		name    string
		stopped bool // the old child does not come to ending by itself for a while
	}{{"its child ends soon", false}, {"its child hangs", true}} {
		t.Run(test.name, func(t *testing.T) {
			f := f.In(t)
			b := f.Board(2)
			old := fleet.Etcds(b)
			if len(old) != 1 {
				t.Fatalf("processes %v: want one etcd", b.Processes())
			}
			callOff := fleet.WatchEtcds(b, 5*time.Millisecond)
			if test.stopped {
				fleet.StopProcess(t, old[0])
			}
			if err := agents[1].Signal(syscall.SIGKILL); err != nil {
				t.Fatal(err)
			}
			<-agents[1].Done()
			agents[1] = b.Start("run")
			if test.stopped {
				mustWaitFor(f, old[0], b)
				fleet.Signal(t, old[0], syscall.SIGCONT)
			}
			f.Await("the second agent has a healthy voter", f.Boards(), outside.Settled(3, 0), outside.OneCluster(id))
			seen := callOff()
			t.Logf("%+v", seen)
			if seen.Most != 1 || len(seen.PIDs) != 2 || !seen.PIDs[old[0]] {
				t.Errorf("%d etcd at once, %v over time; want one at once, %d and then one other", seen.Most, seen.PIDs,
					old[0])
			}
			f.MustHold(b, "written", "before")
			f.MustNeverHaveHeld(b)
		})
	}
}

// mustWaitFor wants the second agent on the board to run beside the old child for a while, and to start nothing.
func mustWaitFor(f *fleet.Fleet, child int, b *boards.Board) {
	f.T.Helper()
	agentRuns := func() bool {
		for _, line := range b.Processes() {
			if strings.HasSuffix(line, " run") {
				return true
			}
		}
		return false
	}
	f.Poll(5*time.Millisecond, agentRuns)
	// Much longer than an agent takes to start etcd, and shorter than it waits before it gives up.
	end := time.Now().Add(time.Second)
	ctx, cancel := context.WithTimeout(f.T.Context(), fleet.CallLimit)
	defer cancel()
	if _, stderr, code := b.Run(ctx, "status"); code != 3 {
		f.T.Errorf("status while the second agent waits: exit %d, %q; want 3", code, stderr)
	}
	for looked := false; !looked || time.Now().Before(end); looked = true {
		time.Sleep(10 * time.Millisecond)
		if pids := fleet.Etcds(b); len(pids) != 1 || pids[0] != child || !agentRuns() {
			f.T.Fatalf("processes %v: want the second agent and the old etcd %d", b.Processes(), child)
		}
	}
}

// untilKilled is how long an etcd may answer nothing before its agent ends it, and what it takes to restart.
const untilKilled = 2*time.Minute + 2*fleet.Patience

// TestRestart_AChildThatHangs has a voter's etcd stopped for good: its agent ends it and starts another.
func TestRestart_AChildThatHangs(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	before := f.Members(c.Leader)
	w := f.Write(c.Voters...)
	b := c.Followers[0]
	hung := fleet.Etcds(b)
	if len(hung) != 1 {
		t.Fatalf("processes %v: want one etcd", b.Processes())
	}
	w.Follow(fleet.Without(c.Voters, b)...)
	fleet.StopProcess(t, hung[0])
	f.Await("the leader names it", []*boards.Board{c.Leader}, outside.Says(b.Hostname))
	f.Show("while it hangs", f.Boards()...)
	f.Within(untilKilled).Eventually("another etcd runs", func(context.Context) error {
		if pids := fleet.Etcds(b); len(pids) != 1 || slices.Equal(pids, hung) {
			return fmt.Errorf("etcd %v, %v is the one that hangs", pids, hung)
		}
		return nil
	})
	f.Await("all are well", f.Boards(), outside.Settled(3, 0), outside.OneCluster(before.Cluster()))
	f.AwaitMembers("as they were", c.Leader, fleet.SameIDs(before), fleet.VotersAre(3), fleet.ListsOnly(f.Boards()...))
	w.Stop()
	f.MustKeep(0, f.Boards()...)
	f.SameData(c.Leader)
}
