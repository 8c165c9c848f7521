package snapshots

import (
	"encoding/json"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// mountStick mounts a disk of its own at dir. A tmpfs would not count as an external medium.
func mountStick(t *testing.T, f *fleet.Fleet, b *boards.Board, dir string) {
	t.Helper()
	boards.Require(t, map[string]string{"mkfs.ext4": "e2fsprogs"})
	f.Must(b, "mkfs.ext4", "-q", "/run/stick", "128M")
	f.Must(b, "mount", "-o", "loop", "/run/stick", dir)
}

// The data has its own disk, so the empty mount point is on another file system: the root card.
func TestSnapshots_OwnDiskAndNoStick(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 1)
	b := f.Board(1)
	b.PowerCut()
	b.GiveDisk(512)
	b.PowerOn()
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1, BackupTo: "/mnt"})
	f.Eventually("a key is written", f.Accepts(b, "key", "value"))
	if _, why, code := b.Exec(t.Context(), "agent", "snapshot", "save"); code != 1 ||
		!strings.Contains(why, "no external storage is mounted") {
		t.Fatalf("without the stick: exit code %d, %s", code, why)
	}
	awaitNoMedium(f, b, unmounted("/mnt"))
	mountStick(t, f, b, "/mnt")
	awaitCopy(f, b, 2, b)
}

// twoPartitions mounts two partitions of one disk as the state directory and at /mnt. The kernel detaches the loop
// device when its last mount ends.
const twoPartitions = `truncate --size 641M /run/disk
disk=$(losetup --find --show --partscan /run/disk)
trap 'losetup --detach "$disk"' EXIT
addpart "$disk" 1 2048 1048576
addpart "$disk" 2 1050624 262144
mkfs.ext4 -q "$disk"p1
mkfs.ext4 -q "$disk"p2
mkdir -p /var/lib/muster
mount "$disk"p1 /var/lib/muster
mount "$disk"p2 /mnt`

// A folder that is lost together with the board's data keeps getting copies, but they do not count as external.
func TestSnapshots_LocalMedium(t *testing.T) {
	testtier.Extended(t)
	boards.Require(t, map[string]string{"mkfs.ext4": "e2fsprogs", "addpart": "util-linux"})
	for place, mount := range map[string]string{"in memory": "mount -t tmpfs tmpfs /mnt", "on the same disk": twoPartitions} {
		t.Run(place, func(t *testing.T) {
			f := fleet.New(t, 1)
			b := f.Board(1)
			f.Must(b, "sh", "-ec", mount)
			f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1, BackupTo: "/mnt"})
			f.Eventually("a key is written", f.Accepts(b, "key", "value"))
			f.Must(b, "agent", "snapshot", "save")
			f.Must(b, "sh", "-c", "gzip --test /mnt/*/*-2.db.gz")
			var s diagnosis.Status
			status, _, _ := b.Run(t.Context(), "status", "-o", "json")
			if json.Unmarshal([]byte(status), &s) != nil || s.BackupAge.Copy.Revision != 0 {
				t.Fatalf("the copy counts as external:\n%s", status)
			}
			awaitNoMedium(f, b, diagnosis.Finds("backup/medium", "/mnt", place))
			mountStick(t, f, b, "/mnt")
			awaitCopy(f, b, 2, b)
		})
	}
}
