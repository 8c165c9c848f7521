package recovery

import (
	"strings"
	"testing"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/fill"
	"muster/integration/scenarios/internal/rollout"
	"muster/internal/testtier"
)

// oversized is a fleet that holds 20 MB, with its profile at a quota of 16 MiB. Its file is etcd's own snapshot, which
// does not bring the larger quota back.
func oversized(t *testing.T, n, voters int) *rollout.Rig {
	r := rollout.New(t, n, func(p *fleet.Profile) { p.Voters, p.Quota = voters, "128MiB" })
	client := r.LocalClient(r.Leader)
	r.AwaitWrites(client)
	for n := range 20 {
		if _, err := client.Put(t.Context(), fill.Key(n), strings.Repeat("x", 1e6)); err != nil {
			t.Fatal(err)
		}
	}
	r.Etcdctl(r.Leader, "put", "old", "kept")
	r.Etcdctl(r.Leader, "snapshot", "save", ownersFile)
	r.Profile.Quota = "16MiB"
	return r
}

// TestRecover_QuotaTooSmall follows the hint of each way in which old data comes back.
func TestRecover_QuotaTooSmall(t *testing.T) {
	testtier.Extended(t)
	const hint = "`quota: 64MiB`"
	raised := func(r *rollout.Rig) fleet.Profile {
		p := r.Profile
		p.Quota = "64MiB"
		return p
	}
	mustWork := func(r *rollout.Rig) {
		r.Eventually("a write", r.Accepts(r.Leader, "new", "taken"))
		r.MustHold(r.Leader, "old", "kept")
	}
	t.Run("from a file", func(t *testing.T) {
		r := oversized(t, 2, 1)
		r.StartOver()
		r.Join(r.Profile.YAML(), r.Boards()...)
		for _, b := range r.Pick(r.Leader.Index, r.Standbys[0].Index) {
			r.Await("founded", r.Boards(), outside.Whole(1, 1), outside.SeesAlive(2))
			r.Expect(r.Leader, 5, []string{hint, b.Hostname}, "recover", "--from", ownersFile, "--yes")
			r.Rejoin(raised(r), b)
		}
		r.Await("raised", r.Boards(), outside.Settled(1, 1))
		r.Expect(r.Leader, 0, nil, "recover", "--from", ownersFile, "--yes")
		mustWork(r)
	})
	t.Run("from a file with the fleet's settings", func(t *testing.T) {
		r := oversized(t, 1, 1)
		r.Must(r.Leader, "sh", "-c", "rm "+ownersFile+" && agent snapshot save "+ownersFile)
		r.StartOver()
		r.Join(r.Profile.YAML(), r.Leader)
		r.Await("founded", r.Boards(), outside.Settled(1, 0))
		r.Expect(r.Leader, 0, []string{"etcd.quota", "128MiB"}, "recover", "--from", ownersFile, "--yes")
		mustWork(r)
	})
	t.Run("beside the profile", func(t *testing.T) {
		r := oversized(t, 1, 1)
		r.StartOver()
		r.Must(r.Leader, "install", "-D", ownersFile, restoreFile)
		r.Join(r.Profile.YAML(), r.Leader)
		r.Await("it holds", r.Boards(), outside.HoldsIn("found/waiting"), outside.Says(hint))
		r.Rejoin(raised(r), r.Leader)
		mustWork(r)
	})
	t.Run("restore", func(t *testing.T) {
		r := oversized(t, 1, 1)
		r.StartOver()
		r.Join(r.Profile.YAML(), r.Leader)
		r.Await("founded", r.Boards(), outside.Settled(1, 0))
		const raise = "profile set etcd.quota=64MiB"
		for _, flag := range []string{"--check", "--yes"} {
			r.Expect(r.Leader, 5, []string{"agent " + raise}, "restore", ownersFile, flag)
		}
		r.Expect(r.Leader, 0, nil, "restore", ownersFile, "--prefix", fill.Key(0), "--yes")
		r.Within(fleet.UntilRolledOut).Must(r.Leader, "agent", strings.Fields(raise+" --yes")...)
		r.Await("raised", r.Boards(), outside.Settled(1, 0))
		r.Expect(r.Leader, 0, nil, "restore", ownersFile, "--yes")
		mustWork(r)
	})
	t.Run("on a small board", func(t *testing.T) {
		r := oversized(t, 1, 1)
		r.StartOver()
		r.Leader.LimitMemory(256 << 20)
		r.Join(r.Profile.YAML(), r.Leader)
		r.Await("founded", r.Boards(), outside.Settled(1, 0))
		r.Expect(r.Leader, 5, []string{"etcd.quota=50MiB"}, "restore", ownersFile, "--yes")
		r.Expect(r.Leader, 5, []string{"`quota: 50MiB`"}, "recover", "--from", ownersFile, "--yes")
		r.Profile.Quota = "50MiB"
		r.Rejoin(r.Profile, r.Leader)
		r.Await("raised", r.Boards(), outside.Settled(1, 0))
		r.Expect(r.Leader, 0, nil, "recover", "--from", ownersFile, "--yes")
		mustWork(r)
		r.Await("the board holds the quota", r.Boards(), outside.Settled(1, 0), outside.SaysNothingOf("etcd.quota"))
	})
	t.Run("from a board", func(t *testing.T) {
		r := oversized(t, 3, 3)
		for _, b := range r.Followers {
			b.PowerCut()
			b.Wipe()
			b.PowerOn()
		}
		r.Join(raised(r).YAML(), r.Followers...)
		r.Rejoin(r.Profile, r.Leader)
		r.Within(2*fleet.Patience).AwaitAnswer(r.Followers[0], "recover --check", 5, hint)
		r.Rejoin(raised(r), r.Leader)
		r.Within(2*fleet.Patience).AwaitAnswer(r.Followers[0], "recover --check", 0, "can be recovered")
		r.Expect(r.Leader, 0, nil, "recover", "--yes")
		mustWork(r)
	})
}
