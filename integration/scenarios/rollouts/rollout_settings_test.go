package rollouts

import (
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/fill"
	"muster/integration/scenarios/internal/rollout"
	"muster/internal/testbuild"
	"muster/internal/testtier"
)

func littleRoom(p *fleet.Profile) { p.Quota, p.RolloutTimeout = "16MiB", 20*time.Second }

// roomy is with, and a quota of 128 MiB.
func roomy(r *rollout.Rig, etcd ...string) fleet.Profile {
	p := r.With(etcd...)
	p.Quota = "128MiB"
	return p
}

// outgrow stores more than littleRoom allows.
func outgrow(r *rollout.Rig) {
	r.T.Helper()
	client := r.LocalClient(r.Leader)
	r.AwaitWrites(client)
	for n := range 24 << 20 / fill.LargeValue {
		if _, err := client.Put(r.T.Context(), fill.Key(n), strings.Repeat("x", fill.LargeValue)); err != nil {
			r.T.Fatal(err)
		}
	}
}

// mustHaveRoom wants three voters that take writes, and no alarm so far.
func mustHaveRoom(r *rollout.Rig, on ...*boards.Board) {
	r.T.Helper()
	r.Within(fleet.UntilReplaced).Await("three voters", on, outside.Whole(3, len(on)-3))
	for _, b := range on {
		r.Eventually(b.Hostname+" takes a write", r.Accepts(b, "room", "yes"))
		if fill.SawAlarm(b) {
			r.T.Fatalf("%s has seen the alarm NOSPACE", b.Hostname)
		}
	}
}

// TestRollout_ReFlashedCard: its file has a quota that the data has outgrown.
func TestRollout_ReFlashedCard(t *testing.T) {
	testtier.Long(t)
	r := rollout.New(t, 3, littleRoom)
	r.Apply(r.Leader, roomy(r), 0, nil)
	outgrow(r)
	reflash(r, r.AwaitRoles("whole", r.Boards(), outside.Settled(3, 0)).Followers[0])
	mustHaveRoom(r, r.Boards()...)
}

func reflash(r *rollout.Rig, b *boards.Board) {
	b.PowerCut()
	b.Wipe()
	b.PowerOn()
	r.Join(r.Profile.YAML(), b)
}

// TestRollout_JoinWithoutAQuorum: with the edition, boards that have moved do not find each other.
func TestRollout_JoinWithoutAQuorum(t *testing.T) {
	testtier.Extended(t)
	r := rollout.New(t, 3, nil)
	blind := r.With("max_txn_ops: 500")
	blind.NoMDNS, blind.Seeds = true, []string{r.Leader.Address()}
	r.Apply(r.Leader, blind, 0, nil)
	for _, b := range r.Boards() {
		r.StopAgent(b)
	}
	r.Move(fleet.Prefix("10.78.0.0/16"), r.Boards()...)
	r.Run(r.Profile.YAML(), r.Boards()...)
	r.Await("each is alone", r.Boards(), outside.SeesAlive(1))
	r.Apply(r.Leader, r.Profile, 5, []string{"agent join --profile FILE"})
	r.Rejoin(r.Profile, r.Boards()...)
	r.Within(2*fleet.Patience).Await("they meet again", r.Boards(), outside.Settled(3, 0))
	r.AwaitValue("mdns", "true", r.Boards()...)
	r.AwaitValue("max_txn_ops", "500", r.Boards()...)
}

// TestRollout_SettingsFromTheVersionBefore: a leader of the oldest release makes a re-flashed board a voter, and agents
// of that release run a settings revision that this version has written.
func TestRollout_SettingsFromTheVersionBefore(t *testing.T) {
	testtier.Long(t)
	before := testbuild.Oldest(t)
	f, upgrade, rollBack := fleet.NewBetween(t, before, 3)
	r := &rollout.Rig{Fleet: f}
	r.Profile, r.Roles = r.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3, Quota: "16MiB",
		HealthyFor: time.Second})
	r.Apply(r.Leader, roomy(r), 0, nil)
	outgrow(r)
	upgrade()
	newer := r.AwaitRoles("whole", r.Boards(), outside.Settled(3, 0)).Followers[0]
	reflash(r, newer)
	mustHaveRoom(r, r.Boards()...)

	everyKey := strings.Replace(r.Must(newer, "agent", "profile", "show"), "history: 1h", "history: 3h", 1)
	newer.WriteFile("/tmp/shown.yaml", []byte(everyKey), 0o600)
	r.Expect(newer, 0, []string{"revision 2"}, "profile", "apply", "/tmp/shown.yaml", "--yes")
	r.Expect(newer, 0, nil, "profile", "back", "--yes")
	r.Expect(newer, 0, nil, "profile", "back", "--yes")
	rollBack()
	r.Rejoin(r.Profile, r.Boards()...)
	mustHaveRoom(r, r.Boards()...)
	r.AwaitValue("history", "3h", r.Boards()...)
	r.Expect(newer, 0, nil, "profile", "back", "--yes")
	r.AwaitValue("history", "1h", r.Boards()...)
}
