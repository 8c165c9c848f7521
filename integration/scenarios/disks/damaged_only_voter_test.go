package disks

import (
	"bytes"
	"regexp"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// stoppedOnlyVoter returns a fleet's only voter with its agent stopped. The database has the key "late", which the
// returned snapshot lacks.
func stoppedOnlyVoter(f *fleet.Fleet) (b *boards.Board, older string) {
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	b = f.Board(1)
	f.Eventually("a key is written", f.Accepts(b, "early", "yes"))
	older, _, _ = strings.Cut(f.Must(b, "agent", "snapshot", "save"), ":")
	f.Etcdctl(b, "put", "late", "yes")
	f.StopAgent(b)
	return b, older
}

// yieldDamagedLog damages the log of a stoppedOnlyVoter, and archives its data as the hint says.
func yieldDamagedLog(f *fleet.Fleet, damage func([]byte, []fleet.Record) []byte) (b *boards.Board, older string) {
	b, older = stoppedOnlyVoter(f)
	b.PowerCut()
	f.EditLog(b, damage)
	f.Start(b)
	f.Await("the hint", f.Boards(), outside.Reports("data/only-voter"), outside.Advises("agent yield"))
	f.Must(b, "agent", "yield", "--yes")
	f.AwaitOutput(b, "status", "agent recover --from")
	return b, older
}

// The bad sector is the log's first, so the data does not even name its cluster.
func TestDamaged_OnlyVoterByTheHint(t *testing.T) {
	f := fleet.New(t, 1)
	b, _ := yieldDamagedLog(f, func(data []byte, _ []fleet.Record) []byte {
		copy(data, bytes.Repeat([]byte{0xff}, 512))
		return data
	})
	recoverByTheHint(t, f, b)
}

// recoverByTheHint runs the recovery that the status names, which must bring back all keys of a stoppedOnlyVoter.
func recoverByTheHint(t *testing.T, f *fleet.Fleet, b *boards.Board) {
	t.Helper()
	f.AwaitOutput(b, "status", "agent recover --from")
	status, _, _ := b.Run(t.Context(), "status")
	command := regexp.MustCompile(`agent recover --from \d+-\d+`).FindString(fleet.Unwrapped(status))
	if command == "" {
		t.Fatalf("the hint does not name a snapshot:\n%s", status)
	}
	if said := f.Must(b, "sh", "-c", command+" --check"); strings.Contains(said, "does not include the list of "+
		"issued certificates") {
		t.Errorf("the snapshot lacks its manifest: %s", said)
	}
	f.Must(b, "sh", "-c", command+" --yes")
	f.MustHold(b, "early", "yes")
	f.MustHold(b, "late", "yes")
}

// An owner who does not trust the card can recover from a verified snapshot, and take later keys from the archive.
func TestDamaged_OnlyVoterFromAnOlderSnapshot(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 1)
	b, older := yieldDamagedLog(f, fleet.FlipBit)
	f.Must(b, "agent", "recover", "--from", older, "--yes")
	f.MustHold(b, "late", "")
	entry := fleet.Archived(b)[0]
	dir := "/var/lib/muster/archive/" + entry
	f.Must(b, "sh", "-c", "mkdir /var/lib/copy && cp -r "+dir+"/member/snap /var/lib/copy")
	for _, source := range []string{entry, dir, "/var/lib/copy"} {
		mustSalvageWithoutLog(t, b, source)
	}
	if said := f.Must(b, "agent", "restore", "--missing", entry, "--yes"); !strings.Contains(said, "last writes may be missing") {
		t.Errorf("restore does not mention the damaged log: %s", said)
	}
	f.MustHold(b, "late", "yes")
}

// failLog makes the kernel answer reads of the log in directory $0 with EIO. It mounts a copy over the file, and then
// shrinks the copy's loop device to nothing. The mount follows the file into the archive.
const failLog = `log=$(echo "$0"/*.wal)
mkdir /run/bad
cp --sparse=always "$log" /run/bad/log
mkfs.ext4 -q -d /run/bad /run/bad.img 128M
mount -o loop,ro /run/bad.img /run/bad
mount --bind /run/bad/log "$log"
truncate --size 0 /run/bad.img
losetup --set-capacity "$(findmnt -no SOURCE /run/bad)"`

func TestDamaged_OnlyVoterCannotReadItsLog(t *testing.T) {
	testtier.Long(t)
	boards.Require(t, map[string]string{"mkfs.ext4": "e2fsprogs"})
	f := fleet.New(t, 1)
	b, _ := stoppedOnlyVoter(f)
	f.Must(b, "sh", "-ec", failLog, fleet.StateDir+fleet.WAL)
	f.Start(b)
	f.Await("the fault", f.Boards(), outside.Says("input/output error"))
	for _, command := range [][]string{{"status"}, {"recover", "--check"}} {
		if out, why, _ := b.Exec(t.Context(), "agent", command...); !strings.Contains(fleet.Unwrapped(out+why), "agent yield") {
			t.Fatalf("%s does not lead to the data:\n%s%s", command[0], out, why)
		}
	}
	if entries := fleet.Archived(b); len(entries) > 0 {
		t.Fatalf("unreadable data was archived without a command: %v", entries)
	}
	f.Must(b, "agent", "yield", "--yes")
	recoverByTheHint(t, f, b)

	f.Etcdctl(b, "del", "late")
	entry := fleet.Archived(b)[0]
	for _, source := range []string{entry, "/var/lib/muster/archive/" + entry} {
		mustSalvageWithoutLog(t, b, source)
	}
	f.Must(b, "agent", "restore", "--missing", entry, "--yes")
	f.MustHold(b, "late", "yes")
}

// mustSalvageWithoutLog expects the key "late" in the source, and one warning about its log.
func mustSalvageWithoutLog(t *testing.T, b *boards.Board, source string) {
	t.Helper()
	keys, warnings, code := b.Exec(t.Context(), "agent", "salvage", source)
	if code != 0 || !strings.Contains(keys, `"late"`) || strings.Count(warnings, "last writes may be missing") != 1 {
		t.Errorf("salvage %s: exit code %d: %s%s", source, code, keys, warnings)
	}
}

// Once the data is archived without its snapshot, the hints know only of older ones.
func TestDamaged_OnlyVoterWithoutRoom(t *testing.T) {
	testtier.Extended(t)
	for name, follow := range map[string]func(*testing.T, *fleet.Fleet, *boards.Board, string){
		"space is freed": func(t *testing.T, f *fleet.Fleet, b *boards.Board, _ string) {
			b.FreeDisk()
			f.Must(b, "agent", "yield", "--yes")
			recoverByTheHint(t, f, b)
		},
		"the data is moved": func(t *testing.T, f *fleet.Fleet, b *boards.Board, older string) {
			f.Must(b, "mv", "/var/lib/muster/etcd", "/var/lib/moved")
			f.Must(b, "agent", "yield", "--yes")
			b.FreeDisk()
			f.AwaitOutput(b, "status", "agent recover --from")
			f.Must(b, "agent", "recover", "--from", older, "--yes")
			f.MustHold(b, "early", "yes")
			mustSalvageWithoutLog(t, b, "/var/lib/moved")
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := fleet.New(t, 1)
			f.Board(1).PowerCut()
			f.Board(1).GiveDisk(512)
			f.Board(1).PowerOn()
			b, older := stoppedOnlyVoter(f)
			f.EditLog(b, fleet.FlipBit)
			f.Start(b)
			f.Await("the hint", f.Boards(), outside.Advises("agent yield"))
			b.FillDiskBut(32 << 20)
			f.Await("the disk takes writes", f.Boards(), outside.Advises("agent yield"))
			if out, why, code := b.Exec(t.Context(), "agent", "yield", "--yes"); code != 5 ||
				!strings.Contains(why, "MB needed") || len(fleet.Archived(b)) > 0 {
				t.Fatalf("yield without room: exit code %d: %s%s", code, out, why)
			}
			follow(t, f, b, older)
		})
	}
}
