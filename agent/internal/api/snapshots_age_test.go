package api

import (
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/internal/backup"
	"muster/agent/internal/monitor"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

func TestTheOnlySnapshotKeepsItsAgeWhileItsBoardIsOffline(t *testing.T) {
	dir, err := statedir.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	target := monitor.Target{Cluster: "c1"}
	backups := backup.New(dir, etcd.Subprocess{Argv: []string{"unused"}}, zerolog.Nop())
	backups.Configure(backup.Config{Target: target, Monitor: monitor.NewCluster("a"), Fleet: backup.Fleet{Kept: 7}})
	backups.Hear(backup.Summary{Cluster: "c1",
		Snapshots: []backup.Point{{Revision: 7, Board: "b", Name: "pi-2", Age: time.Hour}}})
	v := &View{Backups: backups, Target: target}
	v.State.Peers = []bootstrap.Peer{{ID: "b", Name: "pi-2", Snapshot: 7}}

	age := v.backupAge(nil)
	if age.OutOfReach != "pi-2" || age.OutOfReachAge == nil || *age.OutOfReachAge < 3600 {
		t.Errorf("want a snapshot on pi-2 that is an hour old, got %+v", age)
	}
}
