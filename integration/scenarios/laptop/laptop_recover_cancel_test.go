package laptop

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testproc"
	"muster/internal/testtier"
)

// TestLaptop_CancelsARecovery cancels while the new data is being built, and then switches the old voters on again.
func TestLaptop_CancelsARecovery(t *testing.T) {
	testtier.Long(t)
	o := newOwner(t, 5)
	f, survivor := o.Fleet, o.Leader
	f.Eventually("a key is written", f.Accepts(survivor, "key", "value"))
	cluster := f.Members(survivor).Cluster()
	boards.Vanish(o.Followers...)
	gone := []string{"--gone", o.Followers[0].Hostname, "--gone", o.Followers[1].Hostname}
	f.Within(2*fleet.Patience).MayRecover(survivor, gone...)

	recovery := o.StartCommand("sh", "-c", ownerEnv+"agent recover --yes $P "+strings.Join(gone, " ")+
		asking(survivor)+` >recovery 2>&1; echo "exit $?" >>recovery`)
	pauseBuild(f, survivor)
	o.Says("cat recovery", 0, "is creating a new cluster")

	// Any board accepts a recovery, so the owner may not know which one performs it.
	elsewhere := "agent recover --cancel --profile lab.yaml" + asking(o.Standbys[0])
	o.Says(elsewhere, 5, survivor.Hostname+" is performing the recovery")
	// The build stays paused, as if it took minutes.
	o.types(o.hinted(o.types(elsewhere, 5), "agent recover --"), 0,
		fmt.Sprintf("Cancelled the recovery, so %s keeps its old data", survivor.Hostname))
	f.AwaitOutput(survivor, "events", "sent a remote command: recover --cancel")
	o.Says("cat recovery", 0, "the recovery was cancelled", "exit 1")
	<-recovery.Done()

	f.Return(o.Followers...)
	f.Await("the old cluster works again", o.on, outside.Settled(3, 2), outside.OneCluster(cluster))
	f.MustKeep(0, o.Voters...)
	f.MustHold(survivor, "key", "value")
	o.types("agent recover --cancel $P", 5, "may have finished already")
}

// TestLaptop_CancelsARestoreOverAnEmptyCluster follows the command's advice to let that cluster accept writes again.
func TestLaptop_CancelsARestoreOverAnEmptyCluster(t *testing.T) {
	testtier.Extended(t)
	o := newOwner(t, 3)
	o.types("agent wait --for writes $P && agent snapshot save lab.db $P", 0)
	recovery := o.begins("agent recover --from lab.db --yes $P" + asking(o.Leader))
	pauseBuild(o.Fleet, o.Leader)
	o.Says("cat out", 0, "is creating a new cluster")
	said := o.types("agent recover --cancel $P"+asking(o.Leader), 0, "Cancelled")
	<-recovery.Done()
	o.types("cat out", 0, "the recovery was cancelled")
	status := o.hinted(said, "agent status ")
	o.Says(status, 0, "alarm disarm")
	o.Says(o.hinted(o.types(status, 0), "agent etcdctl ")+" && agent etcdctl --profile lab.yaml put key value", 0, "OK")
	o.Fleet.MustKeep(0, o.on...)
}

// pauseBuild stops a process that works on the new cluster's data.
func pauseBuild(f *fleet.Fleet, b *boards.Board) {
	f.Poll(time.Millisecond, func() bool {
		if !fleet.Exists(b, "etcd.part") {
			return false
		}
		return slices.ContainsFunc(fleet.Etcds(b), func(pid int) bool { return testproc.Stop(pid) == nil })
	})
}
