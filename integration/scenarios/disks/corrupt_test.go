package disks

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testtier"
)

const (
	rottingKey   = "rots"
	rottingValue = "the-value-that-was-written"
)

// rotting founds a fleet that holds rottingValue.
func rotting(t *testing.T, n, voters int) (*fleet.Fleet, fleet.Profile, fleet.Roles) {
	f := fleet.New(t, n)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: n, Voters: voters})
	f.Etcdctl(c.Leader, "put", rottingKey, rottingValue)
	return f, p, c
}

// flip changes rottingValue in the database of running members, once they have written it there.
func flip(f *fleet.Fleet, on ...*boards.Board) {
	f.T.Helper()
	for _, b := range on {
		f.Eventually("the member serves a flipped bit", func(context.Context) error {
			f.FlipValueBit(b, []byte(rottingValue))
			f.Etcdctl(b, "put", "any", "write") // until the next write, etcd serves the last ones from memory
			if valueAt(f, b) == rottingValue {
				return errors.New("it serves the right value")
			}
			return nil
		})
	}
}

// fileHolds returns the condition that a file of a board's state directory contains a value.
func fileHolds(b *boards.Board, name, value string) func(context.Context) error {
	return func(context.Context) error {
		data, err := b.ReadFile(fleet.StateDir + name)
		if err == nil && !bytes.Contains(data, []byte(value)) {
			err = fmt.Errorf("%s has %d bytes, and %q is not in it", name, len(data), value)
		}
		return err
	}
}

// valueAt reads rottingKey from the board's own member.
func valueAt(f *fleet.Fleet, b *boards.Board) string {
	f.T.Helper()
	return strings.TrimSpace(f.Etcdctl(b, "--endpoints", fleet.ClientURLs([]*boards.Board{b})[0], "get",
		"--consistency=s", "--print-value-only", rottingKey))
}

// raiseCorrupt raises the alarm as etcd does up to a minute after a compaction.
func raiseCorrupt(f *fleet.Fleet, via *boards.Board, member uint64) {
	f.T.Helper()
	raise := &etcdserverpb.AlarmRequest{Action: etcdserverpb.AlarmRequest_ACTIVATE, MemberID: member,
		Alarm: etcdserverpb.AlarmType_CORRUPT}
	client := etcdserverpb.NewMaintenanceClient(f.LocalClient(via).ActiveConnection())
	f.Eventually("the alarm is raised", func(ctx context.Context) error {
		_, err := client.Alarm(ctx, raise)
		return err
	})
}

// compact compacts all history, and returns when the board's member has finished.
func compact(f *fleet.Fleet, via *boards.Board) {
	f.T.Helper()
	client := f.LocalClient(via)
	now, err := client.Get(f.T.Context(), rottingKey)
	if err != nil {
		f.T.Fatal(err)
	}
	f.Etcdctl(via, "compact", "--physical", fmt.Sprint(now.Header.Revision))
}

func awaitArchive(f *fleet.Fleet, odd ...*boards.Board) {
	f.T.Helper()
	f.Within(2*time.Minute).Eventually("the odd data is archived", func(context.Context) error {
		for _, b := range odd {
			if len(fleet.Archived(b)) == 0 {
				return fmt.Errorf("board %d has archived nothing", b.Index)
			}
		}
		return nil
	})
}

// healed waits until the fleet is whole and takes writes, and the odd boards and no others have archived their data.
func healed(f *fleet.Fleet, voters int, odd ...*boards.Board) {
	f.T.Helper()
	awaitArchive(f, odd...)
	c := f.AwaitRoles("whole again", f.Boards(), outside.Settled(voters, len(f.Boards())-voters),
		outside.SaysNothingOf("CORRUPT"))
	f.Eventually("a write succeeds", f.Accepts(c.Leader, "after", "the alarm"))
	f.MustKeep(0, fleet.Without(f.Boards(), odd...)...)
	f.MustKeep(1, odd...)
	for _, b := range c.Voters {
		if got := valueAt(f, b); got != rottingValue {
			f.T.Errorf("board %d serves %q", b.Index, got)
		}
	}
	f.SameData(c.Leader)
}

// The alarm names a follower, and the hashes show that the leader is odd. There is no standby.
func TestCorrupt_TheLeader(t *testing.T) {
	f, _, c := rotting(t, 3, 3)
	w := f.Write(c.Voters...)
	flip(f, c.Leader)
	raiseCorrupt(f, c.Leader, f.Members(c.Leader).IDOf(c.Followers[0]))
	raised := time.Now()
	f.Eventually("writes resume", f.Accepts(c.Followers[0], "during", "the replacement"))
	t.Logf("writes resumed %v after the alarm", time.Since(raised).Round(100*time.Millisecond))
	healed(f, 3, c.Leader)
	w.Stop()
	f.MustHaveArchived(c.Leader, 0, "corrupt")
	f.MustNeverHaveHeld(f.Boards()...)
}

// etcd itself raises the alarm, over a revision that its compaction has deleted since.
func TestCorrupt_FoundByACompaction(t *testing.T) {
	testtier.Long(t)
	f, _, c := rotting(t, 4, 3)
	w := f.Write(c.Voters...)
	b := c.Followers[0]
	flip(f, b)
	f.Etcdctl(c.Leader, "put", rottingKey, rottingValue)
	compact(f, c.Leader)
	healed(f, 3, b)
	w.Stop()
	f.MustNeverHaveHeld(f.Boards()...)
}

// The flipped bit is compacted away, and the third voter has restarted and forgotten that compaction's hash. All data
// is equal, so none is archived; but the leader must find nothing to raise the alarm over again.
func TestCorrupt_OnlyAnOldHashDiffers(t *testing.T) {
	testtier.Extended(t)
	f, _, c := rotting(t, 3, 3)
	b, third := c.Followers[0], c.Followers[1]
	flip(f, b)
	f.Etcdctl(c.Leader, "put", rottingKey, rottingValue)
	compact(f, third)
	third.PowerCut()
	f.Start(third)
	f.Await("it is back", f.Boards(), outside.Settled(3, 0))
	raiseCorrupt(f, c.Leader, 0)
	f.Eventually("writes resume", f.Accepts(third, "after", "the alarm"))
	healed(f, 3)
	if !strings.Contains(b.Log()+c.Leader.Log(), "to discard the outdated hash") {
		t.Error("both members still hold the hashes that differ")
	}
}

// A good member starts beside an odd one that nothing has noticed yet.
func TestCorrupt_FoundByAnotherOnesStart(t *testing.T) {
	testtier.Extended(t)
	f, _, c := rotting(t, 3, 3)
	w := f.Write(c.Voters...)
	flip(f, c.Followers[0])
	c.Followers[1].PowerCut()
	f.Start(c.Followers[1])
	healed(f, 3, c.Followers[0])
	w.Stop()
	f.MustNeverHaveHeld(f.Boards()...)
}

// All boards lose power under the alarm.
func TestCorrupt_PowerCutHalfway(t *testing.T) {
	testtier.Extended(t)
	f, _, c := rotting(t, 3, 3)
	w := f.Write(c.Voters...)
	b := c.Followers[0]
	flip(f, b)
	raiseCorrupt(f, c.Leader, f.Members(c.Leader).IDOf(b))
	f.PowerCut()
	for _, b := range f.Boards() {
		f.Start(b)
	}
	healed(f, 3, b)
	w.Stop()
}

// The owner follows the hint from a laptop: one voter is gone for good, and the other two differ.
func TestCorrupt_TheOwnerChooses(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3)
	p := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 3, Voters: 3}
	key := f.Must(f.Board(1), "agent", "owner", "new", "--no-passphrase", "--key", "/tmp/owner.key")
	secretKey := f.Must(f.Board(1), "cat", "/tmp/owner.key")
	profile := append(p.YAML(), key+"\n"...)
	f.Join(profile, f.Boards()...)
	c := f.AwaitRoles("a cluster", f.Boards(), outside.Settled(3, 0))
	f.Etcdctl(c.Leader, "put", rottingKey, rottingValue)
	wrong, right, gone := c.Leader, c.Followers[0], c.Followers[1]
	goneID := fmt.Sprintf("%x", f.Members(right).IDOf(gone))
	flip(f, wrong)
	gone.PowerCut()
	gone.Wipe()
	raiseCorrupt(f, right, 0)
	f.Await("it names the steps", []*boards.Board{right}, outside.WhySays(goneID+": no response"),
		outside.Advises("agent etcdctl member remove ID", "agent leave", "agent join"))
	gone.PowerOn() // it serves as the laptop until it joins
	gone.WriteFile("/tmp/lab.yaml", profile, 0o600)
	gone.WriteFile("/tmp/owner.key", []byte(secretKey+"\n"), 0o600)
	terminal.At(f, gone).Says("agent status --profile lab.yaml", 0, "agent leave --profile lab.yaml --board BOARD")
	f.Must(gone, "agent", "etcdctl", "--profile", "/tmp/lab.yaml", "member", "remove", goneID)
	f.Must(gone, "agent", "leave", "--profile", "/tmp/lab.yaml", "--board", wrong.Hostname, "--key", "/tmp/owner.key",
		"--yes")
	f.Eventually("writes resume", f.Accepts(right, "after", "the choice"))
	f.StopAgent(wrong)
	f.Join(profile, wrong, gone)
	healed(f, 3, wrong)
}

// The flipped bit is in the protobuf around the value, so etcd dies when it reads the key, and at each start.
func TestCorrupt_UnreadableValue(t *testing.T) {
	testtier.Extended(t)
	f, _, c := rotting(t, 3, 3)
	w := f.Write(c.Voters...)
	b := c.Followers[0]
	// A page is in the file before its transaction is committed; a later transaction proves the commit.
	f.Eventually("the value is in the database", fileHolds(b, fleet.Database, rottingValue))
	f.Etcdctl(c.Leader, "put", "later", "a-later-transaction")
	f.Eventually("and is committed", fileHolds(b, fleet.Database, "a-later-transaction"))
	// A running member could copy the page just before the flip, and keep the right value.
	b.PowerCut()
	b.PowerOn()
	if !f.FlipBitAt(b, []byte(rottingValue), -1, 0x40) {
		t.Fatal("the value is not in the database")
	}
	f.Start(b)
	healed(f, 3, b)
	w.Stop()
}

// Before any check has found the odd member, neither a snapshot nor a restore from the history trusts it.
func TestCorrupt_BackupsOnTheOddBoard(t *testing.T) {
	testtier.Long(t)
	f, _, c := rotting(t, 3, 3)
	b := c.Followers[0]
	flip(f, b)
	b.Exec(t.Context(), "agent", "snapshot", "save") // it also warns that the members differ
	var kept struct{ Here []struct{ From string } }
	if err := json.Unmarshal([]byte(f.Must(b, "agent", "snapshot", "list", "-o", "json")), &kept); err != nil {
		t.Fatal(err)
	}
	if len(kept.Here) != 1 || kept.Here[0].From != c.Followers[1].Hostname {
		t.Errorf("it keeps %+v, want one snapshot from %s", kept.Here, c.Followers[1].Hostname)
	}

	now, err := f.LocalClient(c.Leader).Get(t.Context(), rottingKey)
	if err != nil {
		t.Fatal(err)
	}
	f.Etcdctl(c.Leader, "del", rottingKey)
	restore := []string{"restore", "--revision", fmt.Sprint(now.Header.Revision), "--yes"}
	if _, stderr, code := b.Exec(t.Context(), "agent", restore...); code == 0 ||
		!strings.Contains(stderr, "restart the agent on one of these boards") {
		t.Fatalf("restore from an odd history: exit %d: %s", code, stderr)
	}
	f.StopAgent(b)
	f.Start(b)
	awaitArchive(f, b)
	f.Await("it is a voter again", f.Boards(), outside.Settled(3, 0))
	f.Must(b, "agent", restore...)
	healed(f, 3, b)
}

// TestCorrupt_KeepsTheLastCopy changes a value while its member is off. The value that stands alone may be the right
// one, so it stays in the archive, although it is far over its share of the disk and a quorum of its own cluster works;
// the owner is told of it, and may remove it.
func TestCorrupt_KeepsTheLastCopy(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	for _, b := range f.Boards() {
		b.PowerCut()
		b.GiveDisk(fleet.DiskSize / 2) // a member takes more than an eighth of it
		b.PowerOn()
	}
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3, ArchiveKeep: 1})
	const rotten, truth = "what-the-others-say", "what-alone-is-right"
	f.Etcdctl(c.Leader, "put", "written", rotten)
	b, on := c.Followers[0], f.Boards()
	f.Eventually("it is in the database", fileHolds(b, fleet.Database, rotten))
	w := f.Write(on...)

	b.PowerCut()
	b.PowerOn()
	b.Edit(fleet.StateDir+fleet.Database,
		func(data []byte) []byte { return bytes.ReplaceAll(data, []byte(rotten), []byte(truth)) })
	f.Start(b)
	awaitArchive(f, b)
	f.Await("it is a voter again", on, outside.Settled(3, 0))
	f.MustHaveArchived(b, 0, "corrupt")
	if t.Failed() {
		t.FailNow()
	}
	entry := "archive/" + fleet.Archived(b)[0]

	told := func(views []outside.Status) error {
		if _, warns := diagnosis.Warning(views[0], "archive", entry[len("archive/"):]); warns {
			return fileHolds(b, entry+"/member/snap/db", truth)(t.Context())
		}
		return fmt.Errorf("nothing warns of %s: %q", entry, views[0].Board.Warnings)
	}
	warned := f.Await("its owner is told of the archive", []*boards.Board{b}, told)[0]
	t.Logf("it warns: %q", warned.Board.Warnings)
	f.Throughout("it is kept", 5*time.Second, []*boards.Board{b}, told)
	w.Stop()
	f.MustHold(b, "written", rotten)

	// Only the owner knows which of the two is right.
	f.Must(b, "rm", "-r", fleet.StateDir+entry)
	f.Within(2*time.Minute).Eventually("the warning ends", func(ctx context.Context) error {
		s, err := fleet.View(ctx, b)
		if err == nil && len(s.Board.Warnings) > 0 {
			err = fmt.Errorf("it warns: %q", s.Board.Warnings)
		}
		return err
	})
}
