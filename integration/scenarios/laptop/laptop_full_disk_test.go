package laptop

import (
	"fmt"
	"testing"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testtier"
)

// TestLaptop_DiskFillsBetweenTwoFiles runs the commands that write several files on a disk with room for only some of
// them. What worked before must still work, and the same command must succeed once there is room.
func TestLaptop_DiskFillsBetweenTwoFiles(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 2)
	b := f.Board(1)
	p, _ := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1}, b)
	o := owner{Laptop: terminal.NewLaptop(f, f.Board(2), p)}
	const mountSmall = "mkdir /tmp/small && mount -t tmpfs -o size=2m tmpfs /tmp/small"
	o.types(mountSmall, 0)
	// On a tmpfs, each of these files takes one page.
	withRoomFor := func(files int, script string, want ...string) {
		t.Helper()
		o.types(fmt.Sprintf("cat /dev/zero >small/filler 2>/dev/null; truncate -s -$((%d * $(getconf PAGESIZE))) small/filler",
			files), 0)
		o.types(script, 1, append(want, "no space left")...)
		o.types("rm small/filler", 0)
	}

	const ownerNew = "agent owner new --no-passphrase --key small/owner.key"
	withRoomFor(1, ownerNew)
	o.types(ownerNew, 0, "owner_keys")

	const issue = "agent cert issue web --role key:rw --out small/web $P"
	const asWeb = "(set -a; . small/web/env; agent etcdctl put key value)"
	withRoomFor(2, issue, "the command again")
	o.types(issue+" && "+asWeb, 0, "OK")
	withRoomFor(2, issue, "the command again")
	o.types(asWeb+" && "+issue+" && "+asWeb, 0, "OK")

	withRoomFor(0, "agent rotate --yes --out small/new.yaml $P", "nothing was changed")
	f.Await("no rotation has begun", f.Pick(1), outside.SecretIs("settled"))

	const asDefault = "export MUSTER_PROFILE=/tmp/small/lab.yaml; "
	o.types("cp lab.yaml small/", 0)
	withRoomFor(2, asDefault+"agent rotate --yes", "run the same command again")
	o.types(asDefault+"cmp lab.yaml small/lab.yaml && agent wait --for writes", 0)
	o.types(asDefault+"agent rotate --yes && agent rotate --finish --yes && agent wait --for writes", 0,
		"Saved the new secret")

	// The member's data does not fit, and eject has to notice that while the member still runs.
	board := terminal.At(f, b)
	f.Must(b, "sh", "-c", mountSmall)
	board.Says("agent eject --yes --out small/etcd", 1, "nothing was changed", "copying the data needs")
	f.Eventually("the member still works", f.Accepts(b, "key", "after"))
}
