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
			first.follow(first.ctx)
			eventually(t, "it comes that far", func() bool {
				return write.after == "" || first.step().Do == write.after
			})
			undo := block(t, first.self.dir, write.file)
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
				return second.runner.Serves() && second.self.board.Born && second.self.board.Intent.Do == ""
			})
			if plan != nil && second.self.disk.Cluster != clusterOf(plan) {
				t.Errorf("cluster %s, planned was %s", second.self.disk.Cluster, clusterOf(plan))
			}
			if names := archiveNames(t, second.self.dir); len(names) > 0 {
				t.Errorf("set aside: %q", names)
			}
		})
	}
}

// step is a turn after the news of the child.
func (p *parked) step() bootstrap.Action {
	for len(p.runner.Reports) > 0 {
		p.childNews(<-p.runner.Reports)
	}
	return p.turn()
}

func TestAgentLaunchesTheChildBeforeThereIsAPlan(t *testing.T) {
	at := loopback(t, 1)[0]
	p := park(t, t.TempDir(), "one", at, loopbackProfile(t, 1, 1, at))
	if act := p.turn(); act.Row != bootstrap.FoundAgreeing {
		t.Fatalf("in row %s", act.Row)
	}
	child := childOf(t)
	eventually(t, "etcd is started", func() bool { return p.turn().Do == bootstrap.Start })
	awaitEtcd(t, p.runner, "ready", func() bool { return p.runner.Serves() })
	if childOf(t) != child {
		t.Error("etcd runs in another process")
	}
}

func TestSnapshotBeforeAnUpgradeIsRetriedUntilOneIsKept(t *testing.T) {
	at := loopback(t, 1)[0]
	p := park(t, t.TempDir(), "one", at, loopbackProfile(t, 1, 1, at))
	p.turn()
	k, old := p.fleet.keeper, control.Snapshot{Cluster: "c1", Etcd: "3.5.0", From: "one"}
	k.BeforeUpgrade(old)(t.Context()) // fails: there is no database yet

	eventually(t, "etcd is started", func() bool { return p.turn().Do == bootstrap.Start })
	awaitEtcd(t, p.runner, "ready", func() bool { return p.runner.Serves() })
	p.runner.End(false)
	awaitEtcd(t, p.runner, "ended", func() bool { return p.runner.Facts(time.Now()).Proc == bootstrap.ProcStopped })
	retry := k.BeforeUpgrade(old)
	if retry == nil {
		t.Fatal("a snapshot that failed is not retried")
	}
	retry(t.Context())
	if kept, err := snapshots.NewStore(p.self.dir.Path("snapshots")).List(); err != nil || len(kept) != 1 {
		t.Fatalf("kept %v, %v", kept, err)
	}
	if k.BeforeUpgrade(old) != nil {
		t.Error("the next start keeps another one")
	}
}
