package secrets

import (
	"context"
	"errors"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/integration/scenarios/internal/fill"
	"muster/integration/scenarios/internal/rollout"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testtier"
)

// TestExpel_FullDatabase expels one of three boards while live data fills the quota, and then raises the quota as the
// hint says. The rollout waits for the expulsion, so the expulsion must not wait for the quota.
func TestExpel_FullDatabase(t *testing.T) {
	testtier.Long(t)
	r := rollout.New(t, 3, func(p *fleet.Profile) { p.Quota = "16MiB" })
	c := fill.Hoard(r.Fleet, r.LocalClient(r.Leader))
	lost := c.Followers[0]
	boards.Vanish(lost)
	r.ChangeSecret(c.Leader, "expel", lost.Hostname, "--yes", "--out", "/tmp/new.yaml")
	r.Must(c.Leader, "sed", "-i", "s/quota: 16MiB/quota: 64MiB/", "/tmp/new.yaml")
	r.Expect(c.Leader, 0, []string{"64MiB"}, "profile", "apply", "/tmp/new.yaml", "--yes")
	r.Eventually("writes work again", r.Accepts(c.Leader, "room", "yes"))
	r.AwaitState("idle", "no rollout is in progress", c.Leader, c.Followers[1])
}

// TestExpel_VoterLostDuringRotation loses one of three boards between the two steps of a rotation.
func TestExpel_VoterLostDuringRotation(t *testing.T) {
	testtier.Long(t)
	finish := func(r *rollout.Rig, b *boards.Board) (hinted []string) {
		r.Expect(b, 4, nil, "rotate", "--finish", "--yes", "--timeout", "3s")
		const remove = "agent etcdctl member remove "
		s := r.Await("a hint names the way out", r.Pick(b.Index), outside.Reports("secret/voter-missing"),
			outside.Advises(remove))[0]
		return strings.Fields(diagnosis.Command(s.Steps(), remove))[1:]
	}
	for name, first := range map[string]func(*rollout.Rig, *boards.Board){
		"at once":        func(*rollout.Rig, *boards.Board) {},
		"after finish":   func(r *rollout.Rig, b *boards.Board) { finish(r, b) },
		"after the hint": func(r *rollout.Rig, b *boards.Board) { r.Expect(b, 0, nil, finish(r, b)...) },
	} {
		t.Run(name, func(t *testing.T) {
			r := rollout.New(t, 3, nil)
			r.Etcdctl(r.Leader, "put", "kept", "1")
			r.ChangeSecret(r.Leader, "rotate", "--yes")
			c := r.AwaitRoles("all use the next secret", r.Boards(), outside.Settled(3, 0), outside.SecretIs("next"))
			lost, asked := c.Followers[0], c.Followers[1]
			stolen, on := r.TLSOf(lost), fleet.Without(r.Boards(), lost)
			boards.Vanish(lost)
			r.Await("the board is missed", on, outside.SeesAlive(2))
			first(r, asked)
			r.Eventually("the expulsion is accepted", func(ctx context.Context) error {
				// After the removal of a member, the two voters restart and have no quorum for a moment.
				_, said, code := asked.Run(ctx, "expel", lost.Hostname, "--yes", "--out", "/tmp/new.yaml", "--timeout", "1s")
				if code != 4 {
					return errors.New(said)
				}
				return nil
			})
			r.ChangeSecret(asked, "expel", lost.Hostname, "--yes", "--out", "/tmp/new.yaml")
			r.Await("two voters go on", on, outside.Whole(2, 0), outside.SecretIs("settled"))
			for _, b := range on {
				if opens(r.Fleet, b.Address()+":2379", stolen) == nil {
					t.Errorf("%s accepts the lost board's certificate", b.Hostname)
				}
			}
			r.MustHold(asked, "kept", "1")
		})
	}
}

// TestRotate_FullDiskUnderARunningVoter fills a disk on which etcd goes on in its preallocated files, so that the board
// notices only when it stores the new secret.
func TestRotate_FullDiskUnderARunningVoter(t *testing.T) {
	testtier.Extended(t)
	f := fleet.NewWithDisks(t, 3)
	_, c := f.Found(fleet.ThreeVoters)
	full := c.Followers[0]
	full.FillDisk()
	c.Leader.StartCommand("sh", "-c", "agent rotate --yes --timeout 10m >/tmp/said 2>&1; echo exit $? >>/tmp/said")
	at := terminal.At(f.Within(3*fleet.Patience), c.Leader)
	at.Says("cat /tmp/said", 0, "Fix the disk of "+full.Hostname)
	full.FreeDisk()
	at.Says("cat /tmp/said", 0, "exit 0")
}

// TestRotate_WithoutBoardsThatLeft: neither a board that has left and is on, nor one that is off and forgotten, delays a
// rotation by the two minutes that an offline standby gets.
func TestRotate_WithoutBoardsThatLeft(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 5)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 3})
	for _, b := range c.Standbys {
		f.Must(b, "agent", "leave", "--yes")
	}
	c.Standbys[0].PowerCut()
	f.Eventually("it is forgotten", fleet.Forgets(c.Leader, c.Standbys[0].Hostname))
	out, errs, code := c.Leader.Run(t.Context(), "rotate", "--yes", "--timeout", "5m")
	t.Log(out, errs)
	if code != 0 || strings.Contains(out+errs, c.Standbys[0].Hostname) {
		t.Errorf("exit %d; want a rotation that never waits for %s", code, c.Standbys[0].Hostname)
	}
}

// TestRotate_JustAfterAVoterHasLeft starts a rotation while a standby is taking the voter's place.
func TestRotate_JustAfterAVoterHasLeft(t *testing.T) {
	r := rollout.New(t, 4, nil)
	leaver, stays := r.Followers[0], r.Followers[1]
	r.Must(leaver, "agent", "leave", "--yes")
	r.ChangeSecret(stays, "rotate", "--yes")
	r.AwaitRoles("three voters", []*boards.Board{r.Leader, stays, r.Standbys[0]}, outside.Settled(3, 0))
}
