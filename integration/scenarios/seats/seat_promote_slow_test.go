package seats

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"muster/integration/atonce"
	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/workload"
	"muster/internal/testtier"
)

const (
	slowLink = 1_000_000 // bits per second
	// slowCopy is how long a board may take to copy a database of some 10 MB over slowLink.
	slowCopy = 5 * time.Minute
)

// outgrowLog writes so many values of 400 kB, and then more entries than any member keeps in its log. A member that
// has none of them gets the whole database.
func outgrowLog(f *fleet.Fleet, via *boards.Board, values int) {
	f.T.Helper()
	ctx, cancel := context.WithTimeout(f.T.Context(), 3*fleet.Patience)
	defer cancel()
	client, err := workload.Client(ctx, f.Dial, f.TLSOf(via), fleet.Patience, fleet.ClientURLs([]*boards.Board{via}))
	if err != nil {
		f.T.Fatal(err)
	}
	defer client.Close()
	for i := range values {
		f.Eventually("a large value", func(ctx context.Context) error {
			_, err := client.Put(ctx, fmt.Sprint("large/", i), strings.Repeat("x", 400_000))
			return err
		})
	}
	// Deleting a key that is not there makes an entry and leaves the database as it is.
	if _, err := atonce.Ask(make([]struct{}, 50), func(struct{}) (struct{}, error) {
		for done := 0; done < 106 && ctx.Err() == nil; {
			if _, err := client.Delete(ctx, "absent"); err == nil {
				done++
			}
		}
		return struct{}{}, ctx.Err()
	}); err != nil {
		f.T.Fatal(err)
	}
}

// showsProgress waits until the slow board and the leader both say how far the copy is, twice.
func showsProgress(f *fleet.Fleet, slow, leader *boards.Board, role string) {
	f.T.Helper()
	both := []*boards.Board{slow, leader}
	f.Await("the copy begins", both, outside.Says("is receiving the database"))
	f.Within(slowCopy).Await("the copy advances", both, outside.Says("is receiving the database"),
		outside.SaysNothingOf("less than 1 MiB", "database (1.", "database (2."))
	f.Throughout("it says what it is", 5*time.Second, both[:1], outside.SaysNothingOf("port", "firewall"),
		outside.Each(func(s outside.Status) error {
			if s.Board.Role != role || s.Board.State == "lost-quorum" {
				return fmt.Errorf("want a %s that catches up: %v", role, s)
			}
			return nil
		}))
}

func TestSeatPromote_OverASlowLink(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	outgrowLog(f, c.Leader, 21)
	slow, gone := c.Standbys[0], c.Followers[0]
	slow.LimitLink(slowLink)
	f.RemoveMember(gone, true)
	seated := f.AwaitMembers("it has a seat", c.Leader, fleet.Learners(1))
	begun := time.Now()
	showsProgress(f, slow, c.Leader, "learner")
	f.Within(slowCopy).AwaitMembers("it votes", c.Leader, fleet.VotersAre(3))
	t.Logf("the copy took %v", time.Since(begun))
	f.AwaitMembers("as the member that began the copy", c.Leader, fleet.SameIDs(seated))
	f.Await("all is well", f.Running(), outside.Settled(3, 0), outside.SaysNothingOf("database"))
	f.MustKeep(0, slow)
}

// TestSeatPromote_AVoterNeedsTheWholeDatabase lets the copy last longer than a silent voter would keep its seat. The
// power fails in the middle of it.
func TestSeatPromote_AVoterNeedsTheWholeDatabase(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, ReplaceAfter: fleet.ReplaceAfter})
	before, slow, spare := f.Members(c.Leader), c.Followers[0], c.Standbys[0]
	boards.Vanish(spare, slow)
	outgrowLog(f, c.Leader, 14)
	slow.LimitLink(slowLink)
	f.Return(slow)
	f.Await("the copy begins", []*boards.Board{slow}, outside.Says("is receiving the database"))
	slow.PowerCut()
	f.Start(slow)
	f.Await("it begins again", []*boards.Board{slow}, outside.Says("is receiving the database"))
	f.Return(spare)
	showsProgress(f, slow, c.Leader, "voter")
	f.Within(slowCopy).Await("all is well", f.Boards(), outside.Settled(3, 1), outside.SaysNothingOf("database"))
	f.AwaitMembers("the same members", c.Leader, fleet.SameIDs(before))
	f.MustKeep(0, slow)
	for _, name := range slow.List(fleet.StateDir + "etcd/member/snap") {
		if strings.HasPrefix(name, "tmp") {
			t.Errorf("the interrupted copy is still there: %s", name)
		}
	}
}

// TestSeatPromote_OntoASlowCard gives a seat to a board whose card takes 20 writes a second, while a client writes.
func TestSeatPromote_OntoASlowCard(t *testing.T) {
	testtier.Extended(t)
	f := fleet.NewWithDisks(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	outgrowLog(f, c.Leader, 60)
	slow, gone := c.Standbys[0], c.Followers[0]
	slow.ThrottleDisk(20)
	w := f.Write(fleet.Without(c.Voters, gone)...)
	f.RemoveMember(gone, true)
	begun := time.Now()
	f.Within(slowCopy).AwaitMembers("it votes", c.Leader, fleet.VotersAre(3))
	t.Logf("the copy took %v", time.Since(begun))
	w.Stop()
	f.Await("all is well", f.Running(), outside.Settled(3, 0), outside.SaysNothingOf("database"))
	f.MustKeep(0, slow)
	for _, row := range []string{"disk/hangs", "lost-quorum"} {
		if strings.Contains(slow.Log(), "state="+row) {
			t.Errorf("a slow card was taken for %s", row)
		}
	}
}
