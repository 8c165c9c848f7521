package disks

import (
	"strings"
	"testing"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

func TestDiskFull_NoInodes(t *testing.T) {
	testtier.Long(t)
	f, b, before, w := onDisk(t)
	const litter = "/var/lib/muster/litter"
	fill := "mkdir -p " + litter + " && cd " + litter + " && seq $(stat -f -c %c .) | xargs touch 2>/dev/null; sync -f ."
	f.Must(b, "sh", "-c", fill)
	search := diagnosis.Prescribed(f, b, "disk/no-inodes", "du") // while etcd still runs
	f.StopAgent(b)
	f.Must(b, "sh", "-c", fill)
	f.Start(b)
	namedEverywhere(f, b, "disk/full", "disk/no-inodes", "inodes")
	if found := f.Must(b, "sh", "-c", strings.Replace(search, "MOUNT", "/var/lib/muster", 1)); !strings.HasSuffix(found,
		litter+"\n") || strings.Count(found, "\n") != 1 {
		t.Fatalf("%s finds %q", search, found)
	}
	b.Remove(litter)
	recovers(f, b, before, w)
}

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

func TestDiskFull_FileSizeLimit(t *testing.T) {
	testtier.Extended(t)
	f, b, before, w := onDisk(t)
	f.StopAgent(b)
	b.StartCommand("prlimit", "--fsize=1000000", "agent", "join", "--profile", fleet.ProfilePath, "--foreground")
	// etcd notices the limit only when its log or database reaches it.
	f.Insist(fleet.Without(f.Boards(), b)[0], "seq 180000 | etcdctl put large")
	f.Await("it names the limit", f.Pick(b.Index), outside.InState("disk/full"), outside.Reports("disk/file-size"))
	f.StopAgent(b)
	f.Start(b)
	recovers(f, b, before, w)
}
