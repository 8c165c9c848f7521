package recovery

import (
	"context"
	"strconv"
	"strings"
	"testing"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/rollout"
	"muster/internal/testtier"
)

// TestLooseFile_Recovery has a file of 20 MB with one key, and a quota of 16 MiB.
func TestLooseFile_Recovery(t *testing.T) {
	testtier.Extended(t)
	mustBeLarge := func(r *rollout.Rig, file string) {
		if size, _ := strconv.Atoi(strings.TrimSpace(r.Must(r.Leader, "stat", "-c%s", file))); size < 16<<20 {
			r.T.Fatalf("%s has only %d bytes", file, size)
		}
	}
	loose := func(t *testing.T) *rollout.Rig {
		r := oversized(t, 1, 1)
		r.Expect(r.Leader, 0, nil, "delete", "--all", "--compact", "--yes")
		r.Etcdctl(r.Leader, "put", "old", "kept")
		r.Must(r.Leader, "rm", ownersFile)
		r.Must(r.Leader, "agent", "snapshot", "save", ownersFile)
		mustBeLarge(r, ownersFile)
		return r
	}
	mustWork := func(r *rollout.Rig) {
		r.Eventually("a write", r.Accepts(r.Leader, "new", "taken"))
		r.MustHold(r.Leader, "old", "kept")
	}
	t.Run("a lower quota, then from a file", func(t *testing.T) {
		r := loose(t)
		r.Apply(r.Leader, r.Profile, 0, nil)
		mustWork(r)
		r.StartOver()
		r.Join(r.Profile.YAML(), r.Leader)
		r.Await("founded", r.Boards(), outside.Settled(1, 0))
		r.Expect(r.Leader, 0, nil, "recover", "--from", ownersFile, "--yes")
		mustWork(r)
	})
	t.Run("beside the profile", func(t *testing.T) {
		r := loose(t)
		r.StartOver()
		r.Must(r.Leader, "install", "-D", ownersFile, restoreFile)
		r.Join(r.Profile.YAML(), r.Leader)
		mustWork(r)
	})
	t.Run("eject", func(t *testing.T) {
		if err := fleet.Build("etcd", "go.etcd.io/etcd/server/v3"); err != nil {
			t.Fatal(err)
		}
		r := loose(t)
		client := r.ClientOf(r.Leader)
		r.StopAgent(r.Leader) // a rollout of the quota would defragment the file
		r.Leader.WriteFile("/etc/muster/profile.yaml", r.Profile.YAML(), 0o600)
		mustBeLarge(r, "/var/lib/muster/etcd/member/snap/db")
		const dir = "/var/lib/ejected"
		r.Expect(r.Leader, 0, nil, "eject", "--yes", "--out", dir)
		r.Must(r.Leader, "grep", "QUOTA_BACKEND_BYTES=.\\?16777216", dir+"/etcd.env")
		r.Leader.StartCommand("sh", "-c", `set -a && . "$0/etcd.env" && exec etcd`, dir)
		r.Eventually("the stock etcd takes a write", func(ctx context.Context) error {
			return fleet.PutOnce(ctx, client, "new")
		})
	})
}
