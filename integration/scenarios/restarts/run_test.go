package restarts

import (
	"context"
	"fmt"
	"syscall"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

func TestRun_EndsInOrderOnSIGTERM(t *testing.T) {
	limits := testtier.Timed(t)
	const inOrder = 15 * time.Second
	f := fleet.New(t, 3)
	agents := f.Join(fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 3, Voters: 3,
		Seeds: []string{f.Board(1).Address()}}.YAML(), f.Boards()...)
	f.Await("founded", f.Boards(), outside.Settled(3, 0))

	// One after the other: the first leaves a quorum behind, the second takes it away, the last is alone.
	for i, agent := range agents {
		b := f.Board(i + 1)
		if len(b.Processes()) < 2 {
			t.Errorf("board %d runs %v, want an agent and its child", b.Index, b.Processes())
		}
		begin := time.Now()
		if err := agent.Signal(syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), fleet.Patience)
		code, err := agent.Wait(ctx)
		cancel()
		if err != nil || code != 0 {
			t.Errorf("board %d: exit code %d, %v; want 0", b.Index, code, err)
		}
		limits.AtMost(fmt.Sprintf("the end of the agent of board %d", b.Index), time.Since(begin), inOrder)
		if left := b.Processes(); len(left) != 0 {
			t.Errorf("board %d: left behind: %v", b.Index, left)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), fleet.CallLimit)
	defer cancel()
	if _, stderr, code := f.Board(1).Run(ctx, "status"); code != 3 {
		t.Errorf("status without an agent: exit %d, %q; want 3", code, stderr)
	}
}

// TestIdleFleetIsSilent: boards that have nothing to do say nothing, and wear out no card.
func TestIdleFleetIsSilent(t *testing.T) {
	f := fleet.New(t, 4)
	f.Join(fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 4, Voters: 3,
		Seeds: []string{f.Board(1).Address()}}.YAML(), f.Boards()...)
	f.Await("three voters and a standby", f.Boards(), outside.Settled(3, 1))
	f.UntilAtRest(t.Context())
	if f.Written() == 0 {
		boards.Refuse(t, "the directory for temporary files is in memory, so nothing tells whether idle boards write "+
			"to their disks")
	}
}

// TestHostNameThatIsSetLater renames a founder. Everybody calls it by its new name from then on, and so does etcd once
// its member has started again.
func TestHostNameThatIsSetLater(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	b := c.Followers[0]
	before := f.Members(c.Leader)
	f.Must(b, "sh", "-c", "echo kitchen >/proc/sys/kernel/hostname")
	id := f.Await("it has its new name", []*boards.Board{b}, func(views []outside.Status) error {
		if name := views[0].Board.Name; name != "kitchen" {
			return fmt.Errorf("it is called %q", name)
		}
		return nil
	})[0].Board.ID
	f.Await("the others call it so", c.Voters, func(views []outside.Status) error {
		for _, s := range views {
			for _, o := range s.Boards {
				if o.ID == id && o.Name != "kitchen" {
					return fmt.Errorf("%s calls it %q", s.Board.Name, o.Name)
				}
			}
		}
		return nil
	})
	f.AwaitMembers("its member stays", c.Leader, fleet.SameIDs(before))
	b.PowerCut()
	b.PowerOn()
	f.Must(b, "sh", "-c", "echo kitchen >/proc/sys/kernel/hostname")
	f.Start(b)
	f.Await("it is back", f.Boards(), outside.Settled(3, 0))
	f.AwaitMembers("its member has its name", c.Leader, fleet.SameIDs(before), func(l fleet.MemberList) error {
		for _, m := range l.Members {
			if m.Name == "kitchen" {
				return nil
			}
		}
		return fmt.Errorf("no member is called kitchen: %+v", l.Members)
	})
	f.MustNeverHaveHeld(f.Boards()...)
}
