package disks

import (
	"testing"

	"muster/integration/fleet"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

func TestDiskFull_RunDirectory(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 1)
	b := f.Board(1)
	f.Must(b, "sh", "-c", "mkdir -p /run/muster && mount -t tmpfs -o size=1m,mode=755 tmpfs /run/muster && "+
		"fallocate -l 1m /run/muster/ballast")
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	f.Eventually("the doctor names it", diagnosis.Doctor(f.Boards(), diagnosis.Finds("disk/run", "/run/muster"), diagnosis.Count("broken", 0)))
	b.Remove("/run/muster/ballast")
	f.Await("the warning ends", f.Boards(), diagnosis.Lacks("disk/run"))
}
