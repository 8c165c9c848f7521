package integration

import (
	"strings"
	"testing"

	"muster/integration/fleet"
	"muster/integration/outside"
)

// oversized is a fleet that holds 20 MB, with its profile at a quota of 16 MiB.
func oversized(t *testing.T, n, voters int) *rollouts {
	fleet.Long(t)
	r := newRollouts(t, n, func(p *fleet.Profile) { p.Voters, p.Quota = voters, "128MiB" })
	client := localClient(r.Fleet, r.Leader)
	awaitWrites(r.Fleet, client)
	for n := range 20 {
		if _, err := client.Put(t.Context(), distinctKey(n), strings.Repeat("x", 1e6)); err != nil {
			t.Fatal(err)
		}
	}
	r.Etcdctl(r.Leader, "put", "old", "kept")
	r.Must(r.Leader, "agent", "snapshot", "save", ownersFile)
	r.profile.Quota = "16MiB"
	return r
}

// TestRecover_QuotaTooSmall follows the hint of each way in which old data comes back.
func TestRecover_QuotaTooSmall(t *testing.T) {
	const hint = "`quota: 64MiB`"
	raised := func(r *rollouts) fleet.Profile {
		p := r.profile
		p.Quota = "64MiB"
		return p
	}
	mustWork := func(r *rollouts) {
		r.Eventually("a write", r.Accepts(r.Leader, "new", "taken"))
		r.MustHold(r.Leader, "old", "kept")
	}
	t.Run("from a file", func(t *testing.T) {
		r := oversized(t, 2, 1)
		r.StartOver()
		r.Join(r.profile.YAML(), r.Boards()...)
		for _, b := range r.Pick(r.Leader.Index, r.Standbys[0].Index) {
			r.Await("founded", r.Boards(), outside.Whole(1, 1), outside.SeesAlive(2))
			r.run(r.Leader, 5, []string{hint, b.Hostname}, "recover", "--from", ownersFile, "--yes")
			r.Rejoin(raised(r), b)
		}
		r.Await("raised", r.Boards(), outside.Settled(1, 1))
		r.run(r.Leader, 0, nil, "recover", "--from", ownersFile, "--yes")
		mustWork(r)
	})
	t.Run("beside the profile", func(t *testing.T) {
		r := oversized(t, 1, 1)
		r.StartOver()
		r.Must(r.Leader, "install", "-D", ownersFile, restoreFile)
		r.Join(r.profile.YAML(), r.Leader)
		r.Await("it holds", r.Boards(), outside.HoldsIn("found/waiting"), outside.Says(hint))
		r.Rejoin(raised(r), r.Leader)
		mustWork(r)
	})
	t.Run("restore", func(t *testing.T) {
		r := oversized(t, 1, 1)
		r.StartOver()
		r.Join(r.profile.YAML(), r.Leader)
		r.Await("founded", r.Boards(), outside.Settled(1, 0))
		for _, flag := range []string{"--check", "--yes"} {
			r.run(r.Leader, 5, []string{hint}, "restore", ownersFile, flag)
		}
		r.run(r.Leader, 0, nil, "restore", ownersFile, "--prefix", distinctKey(0), "--yes")
		r.Rejoin(raised(r), r.Leader)
		r.Await("raised", r.Boards(), outside.Settled(1, 0))
		r.run(r.Leader, 0, nil, "restore", ownersFile, "--yes")
		mustWork(r)
	})
	t.Run("on a small board", func(t *testing.T) {
		r := oversized(t, 1, 1)
		r.StartOver()
		r.Leader.LimitMemory(256 << 20)
		r.Join(r.profile.YAML(), r.Leader)
		r.Await("founded", r.Boards(), outside.Settled(1, 0))
		r.run(r.Leader, 5, []string{"`quota: 50MiB`"}, "restore", ownersFile, "--yes")
		r.run(r.Leader, 5, []string{"`quota: 50MiB`"}, "recover", "--from", ownersFile, "--yes")
		r.profile.Quota = "50MiB"
		r.Rejoin(r.profile, r.Leader)
		r.Await("raised", r.Boards(), outside.Settled(1, 0))
		r.run(r.Leader, 0, nil, "recover", "--from", ownersFile, "--yes")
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
		r.Rejoin(r.profile, r.Leader)
		awaitAnswer(r.Within(2*fleet.Patience), r.Followers[0], "recover --check", 5, hint)
		r.Rejoin(raised(r), r.Leader)
		awaitAnswer(r.Within(2*fleet.Patience), r.Followers[0], "recover --check", 0, "can be recovered")
		r.run(r.Leader, 0, nil, "recover", "--yes")
		mustWork(r)
	})
}
