package agent

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/agent/snapshots"
	"muster/bootstrap"
)

// TestFoundingIsFinishedByTheNextStart ends an agent before each write of a founding, by letting that write fail. The
// next one must found the cluster of the plan that was chosen, if one was, and give nothing up.
func TestFoundingIsFinishedByTheNextStart(t *testing.T) {
	at := loopback(t, 1)[0]
	profile := loopbackProfile(t, 1, 1, at)
	for name, write := range map[string]struct {
		file  string
		after bootstrap.Verb // the file can be written until this was done; "": not at all
	}{
		"its fleet":           {"board.json", ""},
		"its promise":         {"founding.json", ""},
		"its intent":          {"board.json", bootstrap.Propose},
		"whose data it is":    {"etcd/owner.json", bootstrap.Propose},
		"that etcd has a log": {"board.json", bootstrap.Start},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			first := park(t, dir, "one", at, profile)
			first.ensureFleet(first.ctx)
			eventually(t, "it comes that far", func() bool {
				return write.after == "" || first.step().Do == write.after
			})
			undo := block(t, first.board.dir, write.file)
			eventually(t, "the write fails", func() bool {
				first.step()
				return strings.Contains(first.said.String(), filepath.Base(write.file))
			})
			plan := first.fleet.agree.machine.Chosen()
			first.end()
			undo()
			second := park(t, dir, "one", at, "")
			eventually(t, "the cluster works", func() bool {
				second.step()
				return second.etcd.Ready() && second.board.record.Born && second.board.record.Intent.Do == ""
			})
			if plan != nil && second.board.disk.Cluster != clusterOf(plan) {
				t.Errorf("cluster %s, planned was %s", second.board.disk.Cluster, clusterOf(plan))
			}
			if names := archiveNames(t, second.board.dir); len(names) > 0 {
				t.Errorf("set aside: %q", names)
			}
		})
	}
}

// step is a turn after the news of the child.
func (p *parked) step() bootstrap.Action {
	for len(p.etcd.Reports) > 0 {
		p.handleEtcdReport(<-p.etcd.Reports)
	}
	return p.pass()
}

func TestAgentLaunchesTheChildBeforeThereIsAPlan(t *testing.T) {
	at := loopback(t, 1)[0]
	p := park(t, t.TempDir(), "one", at, loopbackProfile(t, 1, 1, at))
	if act := p.pass(); act.Row != bootstrap.FoundAgreeing {
		t.Fatalf("in row %s", act.Row)
	}
	child := childOf(t)
	eventually(t, "etcd is started", func() bool { return p.pass().Do == bootstrap.Start })
	awaitEtcd(t, p.etcd, "ready", func() bool { return p.etcd.Ready() })
	if childOf(t) != child {
		t.Error("etcd runs in another process")
	}
}

func TestSnapshotBeforeAnUpgradeIsRetriedUntilOneIsKept(t *testing.T) {
	at := loopback(t, 1)[0]
	p := park(t, t.TempDir(), "one", at, loopbackProfile(t, 1, 1, at))
	p.pass()
	k, old := p.fleet.backups, control.Snapshot{Cluster: "c1", Etcd: "3.5.0", From: "one"}
	k.BeforeUpgrade(old)(t.Context()) // fails: there is no database yet

	eventually(t, "etcd is started", func() bool { return p.pass().Do == bootstrap.Start })
	awaitEtcd(t, p.etcd, "ready", func() bool { return p.etcd.Ready() })
	p.etcd.Stop(false)
	awaitEtcd(t, p.etcd, "ended", func() bool { return p.etcd.Facts(time.Now()).Proc == bootstrap.ProcStopped })
	retry := k.BeforeUpgrade(old)
	if retry == nil {
		t.Fatal("a snapshot that failed is not retried")
	}
	retry(t.Context())
	if kept, err := snapshots.NewStore(p.board.dir.Path("snapshots")).List(); err != nil || len(kept) != 1 {
		t.Fatalf("kept %v, %v", kept, err)
	}
	if k.BeforeUpgrade(old) != nil {
		t.Error("the next start keeps another one")
	}
}
