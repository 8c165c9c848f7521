package releases

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// rewriteVersion changes a version in the database of a board whose agent stopped cleanly.
func rewriteVersion(t *testing.T, b *boards.Board, from, to string) {
	t.Helper()
	b.Edit(fleet.StateDir+"etcd/member/snap/db", func(data []byte) []byte {
		if !bytes.Contains(data, []byte(from)) {
			t.Fatalf("the database does not have %q", from)
		}
		return bytes.ReplaceAll(data, []byte(from), []byte(to))
	})
}

// The other voters keep the quorum, so data that was taken for damaged would be archived at once.
func TestEtcdVersion_StoredData(t *testing.T) {
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	b, members := c.Leader, f.Members(c.Leader)
	f.Eventually("the cluster has agreed on its version", f.Accepts(b, "key", "value"))
	f.Eventually("and stored it", func(context.Context) error {
		data, err := b.ReadFile(fleet.StateDir + "etcd/member/snap/db")
		if err == nil && !bytes.Contains(data, []byte("storageVersion3.7.")) {
			err = errors.New("the database has no storage version yet")
		}
		return err
	})
	f.StopAgent(b)
	for _, c := range []struct{ key, version, install string }{
		{"clusterVersion", "3.8.", "3.8"},
		{"storageVersion", "3.8.", "3.8"},
		{"clusterVersion", "3.5.", "3.6"},
	} {
		rewriteVersion(t, b, c.key+"3.7.", c.key+c.version)
		f.Start(b)
		f.Await(c.key+" "+c.version, f.Pick(b.Index), outside.HoldsIn("etcd-version"), outside.HasQuorum,
			outside.Reports("etcd/version"), outside.WhySays(strings.TrimSuffix(c.version, ".")),
			outside.Each(func(s outside.Status) error {
				if !strings.Contains(s.Board.Hint, c.install) {
					return fmt.Errorf("want etcd %s in the hint %q", c.install, s.Board.Hint)
				}
				return nil
			}))
		f.StopAgent(b)
		rewriteVersion(t, b, c.key+c.version, c.key+"3.7.")
	}
	f.Start(b)
	f.Await("with the right version it is back", f.Boards(), outside.Settled(3, 0))
	f.AwaitMembers("the same", b, fleet.SameIDs(members))
	f.MustKeep(0, b)
	if strings.Contains(b.Log(), "etcd exited unexpectedly") {
		t.Error("etcd was started from data that it cannot use")
	}
}

// The standby's agent is linked to call its etcd 3.6, which the real server then checks against the cluster.
func TestEtcdVersion_OlderStandbyIsNoSpare(t *testing.T) {
	testtier.Extended(t)
	path := filepath.Join(t.TempDir(), "agent")
	if err := fleet.BuildTo(path, "muster/cmd/agent", nil, "-ldflags",
		"-X go.etcd.io/etcd/api/v3/version.Version=3.6.0"); err != nil {
		t.Fatal(err)
	}
	program, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	f := fleet.New(t, 4)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3, ReplaceAfter: fleet.ReplaceAfter},
		f.Pick(1, 2, 3)...)
	members, old := f.Members(c.Leader), f.Board(4)
	old.WriteFile("/tmp/old/agent", program, 0o755)
	old.WriteFile(fleet.InstalledProfile, p.YAML(), 0o600)
	old.StartCommand("/tmp/old/agent", "run")
	f.Await("it says why", f.Pick(4), outside.HoldsIn("etcd-version"), outside.Reports("etcd/voters-version"),
		outside.WhySays("3.6"))
	if found := f.AwaitFinding(f.Pick(c.Leader.Index), "etcd-version", old); found.Cause != "etcd/voters-version" {
		t.Errorf("the leader's doctor finds another cause: %+v", found)
	}

	c.Followers[0].PowerCut()
	f.Await("the dead voter is due", f.Pick(c.Leader.Index), outside.Says("no standby is available to replace it"))
	f.Throughout("and keeps its seat", fleet.ReplaceAfter+5*time.Second, f.Pick(4), outside.HoldsIn("etcd-version"))
	f.AwaitMembers("the same", c.Leader, fleet.SameIDs(members))

	f.StopAgent(old)
	old.Start("run")
	f.Await("upgraded, it gets the seat", fleet.Without(f.Boards(), c.Followers[0]), outside.Whole(3, 0))
}
