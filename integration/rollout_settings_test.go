package integration

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
)

func littleRoom(p *fleet.Profile) { p.Quota, p.RolloutTimeout = "16MiB", 20*time.Second }

// roomy is with, and a quota of 128 MiB.
func (r *rollouts) roomy(etcd ...string) fleet.Profile {
	p := r.with(etcd...)
	p.Quota = "128MiB"
	return p
}

// outgrow stores more than littleRoom allows.
func (r *rollouts) outgrow() {
	r.T.Helper()
	client := localClient(r.Fleet, r.Leader)
	awaitWrites(r.Fleet, client)
	for n := range 24 << 20 / largeValue {
		if _, err := client.Put(r.T.Context(), distinctKey(n), strings.Repeat("x", largeValue)); err != nil {
			r.T.Fatal(err)
		}
	}
}

// mustHaveRoom wants three voters that take writes, and no alarm so far.
func (r *rollouts) mustHaveRoom(on ...*boards.Board) {
	r.T.Helper()
	r.Within(fleet.UntilReplaced).Await("three voters", on, outside.Whole(3, len(on)-3))
	for _, b := range on {
		r.Eventually(b.Hostname+" takes a write", r.Accepts(b, "room", "yes"))
		if strings.Contains(b.Log(), "NOSPACE") {
			r.T.Fatalf("%s has seen the alarm NOSPACE", b.Hostname)
		}
	}
}

// TestRollout_ReFlashedCard: its file has a quota that the data has outgrown.
func TestRollout_ReFlashedCard(t *testing.T) {
	r := newRollouts(t, 3, littleRoom)
	r.apply(r.Leader, r.roomy(), 0, nil)
	r.outgrow()
	r.reflash(r.AwaitRoles("whole", r.Boards(), outside.Settled(3, 0)).Followers[0])
	r.mustHaveRoom(r.Boards()...)
}

func (r *rollouts) reflash(b *boards.Board) {
	b.PowerCut()
	b.Wipe()
	b.PowerOn()
	r.Join(r.profile.YAML(), b)
}

// TestRollout_SeatDuringAHalt: a standby that has missed an edition replaces a voter that died with the next one.
func TestRollout_SeatDuringAHalt(t *testing.T) {
	fleet.Long(t)
	r := newRollouts(t, 4, func(p *fleet.Profile) { littleRoom(p); p.ReplaceAfter = fleet.ReplaceAfter })
	late := r.Standbys[0]
	r.StopAgent(late)
	r.Await("one board is off", r.Voters, outside.SeesAlive(3))
	r.profile.HealthyFor = time.Minute
	r.apply(r.Leader, r.roomy(), 0, nil)
	r.outgrow()
	r.apply(r.Leader, r.roomy("max_txn_ops: 500"), 0, nil, "--no-wait")
	r.Poll(100*time.Millisecond, func() bool { return len(r.began("settings edition 2")) > 0 })
	holder := r.began("settings edition 2")[0]
	holder.PowerCut()
	r.Start(late)
	r.mustHaveRoom(fleet.Without(r.Boards(), holder)...)
	r.awaitValue("max_txn_ops", "128", late)
}

// TestRollout_BackKeepsEdits: the owner has raised the quota in the files, after an edition.
func TestRollout_BackKeepsEdits(t *testing.T) {
	fleet.Long(t)
	r := newRollouts(t, 3, littleRoom)
	r.apply(r.Leader, r.with("max_txn_ops: 500"), 0, nil)
	for _, b := range r.Boards() {
		r.StopAgent(b)
		r.Run(r.roomy().YAML(), b)
		r.Roles = r.AwaitRoles("whole", r.Boards(), outside.Settled(3, 0))
	}
	r.outgrow()
	asBefore := func() {
		t.Helper()
		for _, b := range r.Boards() {
			r.run(b, 0, []string{"quota: 128MiB", "max_txn_ops: 500", "127.0.0.1:2379"}, "profile", "show")
		}
		r.mustHaveRoom(r.Boards()...)
	}
	// The leader's own file is the one that is applied, so its edit must be taken back too.
	r.occupy(r.Leader, "127.0.0.1:4001")
	r.Leader.WriteFile(installedProfile, r.roomy("local_endpoint: 127.0.0.1:4001").YAML(), 0o600)
	r.run(r.Leader, 1, []string{"failed on " + r.Leader.Hostname}, "profile", "apply", installedProfile, "--yes")
	asBefore()
	r.apply(r.Leader, r.roomy("max_txn_ops: 600"), 0, nil)
	r.run(r.Leader, 0, []string{"Back to edition 1"}, "profile", "back", "--yes")
	asBefore()
}

// TestRollout_JoinWithoutAQuorum: with the edition, boards that have moved do not find each other.
func TestRollout_JoinWithoutAQuorum(t *testing.T) {
	fleet.Long(t)
	r := newRollouts(t, 3, nil)
	blind := r.with("max_txn_ops: 500")
	blind.NoMDNS, blind.Seeds = true, []string{r.Leader.Address()}
	r.apply(r.Leader, blind, 0, nil)
	for _, b := range r.Boards() {
		r.StopAgent(b)
	}
	r.Move(network("10.78.0.0/16"), r.Boards()...)
	r.Run(r.profile.YAML(), r.Boards()...)
	r.Await("each is alone", r.Boards(), outside.SeesAlive(1))
	r.apply(r.Leader, r.profile, 5, []string{"agent join --profile FILE"})
	r.Rejoin(r.profile, r.Boards()...)
	r.Within(2*fleet.Patience).Await("they meet again", r.Boards(), outside.Settled(3, 0))
	r.awaitValue("mdns", "true", r.Boards()...)
	r.awaitValue("max_txn_ops", "500", r.Boards()...)
}

// TestRollout_RaftTiming: the slowest timing is reached in steps, and the last one can be taken back.
func TestRollout_RaftTiming(t *testing.T) {
	fleet.Long(t)
	r := newRollouts(t, 3, nil)
	r.profile.AutoPace = true
	timing := func(heartbeat time.Duration) fleet.Profile {
		return r.with(fmt.Sprint("heartbeat: ", heartbeat), fmt.Sprint("election: ", 10*heartbeat))
	}
	r.apply(r.Leader, timing(5*time.Second), 5, []string{"heartbeat: 500ms", "election: 5s"}, "--check")
	r.apply(r.Leader, timing(500*time.Millisecond), 0, nil)
	r.apply(r.Leader, timing(time.Second), 0, nil)
	r.profile.HealthyFor = 11 * time.Second // the gate of the way back spans two heartbeats
	r.apply(r.Leader, timing(5*time.Second), 0, nil)
	r.run(r.Leader, 0, nil, "profile", "back", "--yes")
	r.awaitValue("heartbeat", "1s", r.Boards()...)
}

// TestRollout_SettingsFromTheVersionBefore: an older leader seats a re-flashed card, and older agents run an edition
// that has keys of this version.
func TestRollout_SettingsFromTheVersionBefore(t *testing.T) {
	before := os.Getenv(fleet.Before)
	if help, _ := exec.Command(before, "--help").Output(); !strings.Contains(string(help), "rollout") {
		t.Skipf("%s names no release with rollouts; run: make upgrade", fleet.Before)
	}
	f, upgrade, rollBack := fleet.NewBetween(t, before, 3)
	r := &rollouts{Fleet: f}
	r.profile, r.Roles = r.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3, Quota: "16MiB", HealthyFor: time.Second})
	r.apply(r.Leader, r.roomy(), 0, nil)
	r.outgrow()
	upgrade()
	newer := r.AwaitRoles("whole", r.Boards(), outside.Settled(3, 0)).Followers[0]
	r.reflash(newer)
	r.mustHaveRoom(r.Boards()...)

	everyKey := strings.Replace(r.Must(newer, "agent", "profile", "show"), "history: 1h", "history: 3h", 1)
	newer.WriteFile("/tmp/shown.yaml", []byte(everyKey), 0o600)
	r.run(newer, 0, []string{"edition 2"}, "profile", "apply", "/tmp/shown.yaml", "--yes")
	r.run(newer, 0, nil, "profile", "back", "--yes")
	r.run(newer, 0, nil, "profile", "back", "--yes")
	rollBack()
	r.Rejoin(r.profile, r.Boards()...)
	r.mustHaveRoom(r.Boards()...)
	r.awaitValue("history", "3h", r.Boards()...)
	r.run(newer, 0, nil, "profile", "back", "--yes")
	r.awaitValue("history", "1h", r.Boards()...)
}
