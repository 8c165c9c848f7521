package history

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/firststart"
	"muster/internal/testtier"
)

// What an old card without a member on it does: the board lost its data, and does not know that it had any.

// lifeOf is the life that a board says it is in.
func lifeOf(f *fleet.Fleet, b *boards.Board) string {
	f.T.Helper()
	life := ""
	f.Await(fmt.Sprintf("the life of board %d", b.Index), []*boards.Board{b}, func(views []outside.Status) error {
		if life = views[0].Board.Life; life == "" {
			return fmt.Errorf("no life: %v", views[0])
		}
		return nil
	})
	return life
}

// mustNeverRun wants the board to have started etcd never again as this member since its log was so long.
func mustNeverRun(f *fleet.Fleet, b *boards.Board, member uint64, since int) {
	f.T.Helper()
	for line := range strings.Lines(b.Log()[since:]) {
		if strings.Contains(line, fmt.Sprintf("member_id=%x", member)) {
			f.T.Errorf("board %d ran again as member %x, whose data it had lost: %s", b.Index, member, line)
		}
	}
}

// beforeItsStart are moments before a founder's first start, at which its card is copied.
var beforeItsStart = []struct {
	name string
	is   func(fleet.Reader) bool // of the board while it runs, and of the copy then
}{
	{"its agent has run", func(b fleet.Reader) bool {
		return fleet.Exists(b, "board.json") && !fleet.Exists(b, "founding.json")
	}},
	{"it has promised", func(b fleet.Reader) bool {
		return fleet.Exists(b, "founding.json") && !fleet.Exists(b, fleet.WAL)
	}},
	{"its first start is begun", func(b fleet.Reader) bool {
		file, err := fleet.ReadFirstStart(b)
		return err == nil && file.UnderWay() && !fleet.Exists(b, fleet.WAL)
	}},
}

// TestDiskOlder_FromBeforeTheFounding puts a founder's card back as it was before it was a member.
func TestDiskOlder_FromBeforeTheFounding(t *testing.T) {
	testtier.Long(t)
	for i, moment := range beforeItsStart {
		t.Run(moment.name, func(t *testing.T) {
			if i > 0 {
				testtier.Long(t)
			}
			f := fleet.New(t, 3)
			// The founder with the lowest peer URL waits for nobody before its first start.
			old, lagging, ahead := f.Board(1), f.Board(3), f.Board(2)
			image := foundAround(f, old, moment.is)
			before, life := f.Members(ahead), lifeOf(f, old)
			w := f.Write(f.Boards()...)
			lagging.PowerCut()
			f.Eventually("two of three acknowledge more", w.Reaches(w.Acknowledged()+200))
			f.PowerCut()
			old.InsertCard(image)
			since := len(old.Log())
			w.MustNeverSucceed(func() {
				f.Start(old)
				f.Start(lagging)
				f.Await("it begins a new life", []*boards.Board{old}, inAnotherLife(life))
				f.Show("while the third is off", old, lagging)
				f.Throughout("nothing is founded without the third", 5*time.Second, []*boards.Board{old},
					inAnotherLife(life))
			})
			f.Start(ahead)
			replaces(f, old, before, w)
			mustNeverRun(f, old, before.IDOf(old), since)
			f.MustHaveBeen("disk/older", old)
		})
	}
}

// foundAround founds a fleet and returns a copy of a board's card of a moment before its first start.
func foundAround(f *fleet.Fleet, old *boards.Board, moment func(fleet.Reader) bool) boards.Card {
	f.T.Helper()
	p := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 3, Voters: 3,
		Seeds: []string{f.Board(1).Address()}}
	for n := 1; n <= firststart.Attempts; n++ {
		f.StartOver()
		f.Join(p.YAML(), append([]*boards.Board{old}, fleet.Without(f.Boards(), old)...)...)
		f.Poll(time.Millisecond, func() bool { return moment(old) })
		image := old.CopyCard()
		f.Await("founded", f.Boards(), outside.Settled(3, 0))
		if moment(image) {
			f.T.Logf("attempt %d", n)
			return image
		}
	}
	f.T.Fatalf("the card was never copied at that moment, in %d attempts", firststart.Attempts)
	return boards.Card{}
}

// inAnotherLife wants the boards to be in another life than that.
func inAnotherLife(life string) outside.Condition {
	return outside.Each(func(s outside.Status) error {
		if s.Board.Life == life {
			return fmt.Errorf("still in life %s: %v", life, s)
		}
		return nil
	})
}

// replaces wants the board's old member to be replaced by a new one of the same board; the fleet is whole then, with
// nothing lost.
func replaces(f *fleet.Fleet, b *boards.Board, before fleet.MemberList, w *fleet.Writer) {
	f.T.Helper()
	via := fleet.Without(f.Running(), b)[0]
	var list fleet.MemberList
	f.Within(fleet.UntilReplaced).Eventually("it is a voter again, as another member",
		func(ctx context.Context) (err error) {
			if list, err = fleet.ReadMembers(ctx, via); err != nil {
				return err
			}
			if err := fleet.VotersAre(3)(list); err != nil {
				return err
			}
			return fleet.NewMember(b, before)(list)
		})
	if list.Cluster() != before.Cluster() {
		f.T.Errorf("cluster %s, was %s", list.Cluster(), before.Cluster())
	}
	f.Await("all say so", f.Running(), outside.Settled(3, 0), outside.OneCluster(before.Cluster()))
	f.Show("at the end", f.Running()...)
	w.Stop()
	f.SameData(via)
	f.MustKeep(0, fleet.Without(f.Running(), b)...)
}
