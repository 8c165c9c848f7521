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

// yieldDamagedLog damages the log of a fleet's only voter, and archives its data as the hint says. The database has the
// key "late", which the returned snapshot lacks.
func yieldDamagedLog(f *fleet.Fleet, damage func([]byte, []fleet.Record) []byte) (b *boards.Board, older string) {
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	b = f.Board(1)
	f.Eventually("a key is written", f.Accepts(b, "early", "yes"))
	older, _, _ = strings.Cut(f.Must(b, "agent", "snapshot", "save"), ":")
	f.Etcdctl(b, "put", "late", "yes")
	f.StopAgent(b)
	b.PowerCut()
	f.EditLog(b, damage)
	f.Start(b)
	f.Await("the hint", f.Boards(), outside.Says("the only voter"), outside.Says("run `agent yield`"))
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
	status, _, _ := b.Run(t.Context(), "status")
	command := regexp.MustCompile(`agent recover --from \d+-\d+`).FindString(fleet.Unwrapped(status))
	if command == "" {
		t.Fatalf("the hint does not name a snapshot:\n%s", status)
	}
	if said := f.Must(b, "sh", "-c", command+" --check"); strings.Contains(said, "no list of certificates") {
		t.Errorf("the snapshot lacks its manifest: %s", said)
	}
	f.Must(b, "sh", "-c", command+" --yes")
	f.MustHold(b, "early", "yes")
	f.MustHold(b, "late", "yes")
}

// An owner who does not trust the card can recover from a verified snapshot, and take later keys from the archive.
func TestDamaged_OnlyVoterFromAnOlderSnapshot(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 1)
	b, older := yieldDamagedLog(f, fleet.FlipBit)
	f.Must(b, "agent", "recover", "--from", older, "--yes")
	f.MustHold(b, "late", "")
	entry := fleet.Archived(b)[0]
	dir := "/var/lib/muster/archive/" + entry
	f.Must(b, "sh", "-c", "mkdir /var/lib/copy && cp -r "+dir+"/member/snap /var/lib/copy")
	for _, source := range []string{entry, dir, "/var/lib/copy"} {
		if keys := f.Must(b, "agent", "salvage", source); !strings.Contains(keys, `"late"`) {
			t.Errorf("salvage %s: %s", source, keys)
		}
	}
	if said := f.Must(b, "agent", "restore", "--missing", entry, "--yes"); !strings.Contains(said, "last writes may be missing") {
		t.Errorf("restore does not mention the damaged log: %s", said)
	}
	f.MustHold(b, "late", "yes")
}
