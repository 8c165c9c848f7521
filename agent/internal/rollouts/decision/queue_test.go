package decision

import (
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bootstrap"
	"muster/internal/rollout"
)

func TestQueueOrder(t *testing.T) {
	// The leader's ID sorts before a follower's.
	v1Leads := func(c *scene) {
		if e := &c.State.Etcd; e.LedBy != "" {
			e.LedBy, e.Leader = "mv1", c.State.Self.ID == "v1"
		}
	}
	left := []string{"s1", "s2", "v1", "v2", "v3"}
	for _, want := range []string{"s1", "v2", "v3", "v1", "s2"} {
		next := slices.DeleteFunc(slices.Clone(left), func(self string) bool {
			return Decide(given(self, v1Leads, wants(edition),
				shows(rollout.StepWaiting, rollout.Settings, left...))).Store == nil
		})
		if !slices.Equal(next, []string{want}) {
			t.Fatalf("of %v, %v go next, want %s", left, next, want)
		}
		left = slices.DeleteFunc(left, func(id string) bool { return id == want })
	}
}

func TestQueue(t *testing.T) {
	at := func(edits ...edit) Facts { return given("v2", wants(edition), all(edits...)) }
	decideAll(t, []row{
		{"just requested", at(after(time.Second), lagging("s1")), "waiting", "whether other boards are ahead"},
		{"and all have heard of it", at(after(0)), "store asking", ""},
		{"but an offline board", at(after(0), lagging("s1"), off("s1")), "store asking", ""},
		{"and the database is full", at(after(time.Second), full), "waiting", "whether other boards are ahead"},
		{"root may be asking on other boards too", given("v2", wants(upgrade), after(time.Second)), "waiting",
			"whether other boards are ahead"},
		{"a board ahead prepares", at(shows(rollout.StepPreparing, rollout.Package, "v1")), "waiting", "v1 is ahead in the queue"},
		{"and never asks", at(shows(rollout.StepPreparing, rollout.Package, "v1"), after(queuePatience)),
			"store asking", ""},
		{"a board ahead cannot begin", at(shows(rollout.StepSkipped, rollout.Settings, "v1")), "store asking", ""},
		{"a board ahead is off", at(shows(rollout.StepWaiting, rollout.Settings, "s1", "s2"), off("s1", "s2")),
			"store asking", ""},
		{"a board shows a trial", at(shows(rollout.StepChecking, rollout.Settings, "s2"), after(time.Hour)), "waiting",
			"s2 is ahead in the queue"},
		{"the lock of a dead board was freed", at(shows(rollout.StepChanging, rollout.Settings, "s2"), off("s2")),
			"store asking", ""},
	})
}

// split blocks the path from v2 to v3.
func split(c *scene) {
	c.State.Disk.Cluster = "c"
	onPeers(func(p *bootstrap.Peer) { p.Unreached = "mv3" }, "v2")(c)
}

func TestEveryBoardSaysWhichVoterAwaitsAPath(t *testing.T) {
	const want = "v1 cannot restart safely, because etcd peer connections have failed between v2 and v3"
	for self, waits := range map[string]edit{"v1": wants(upgrade), "s1": shows(rollout.StepWaiting, rollout.Package, "v1")} {
		f := given(self, split, waits)
		if got := f.awaitsPaths(Decide(f)); got != want {
			t.Errorf("%s says %q", self, got)
		}
	}
	if f := given("s1", split); f.awaitsPaths(Decide(f)) != "" {
		t.Error("a voter without a change waits")
	}
}

func TestObstacles(t *testing.T) {
	at := func(edits ...edit) Facts { return given("v1", wants(upgrade), all(edits...)) }
	decideAll(t, []row{
		{"no quorum", at(noQuorum), "aside", "cannot reach a quorum"},
		{"not healthy", at(catchingUp), "aside", "not healthy"},
		{"a reboot may cure that", at(catchingUp, wants(reboot)), "store asking", ""},
		{"gossip's backlog", at(func(c *scene) { c.State.Backlog = true }), "waiting", "not received the state of all"},
		{"a rotation", at(onPeers(func(p *bootstrap.Peer) { p.Unsettled = true }, "s1")), "waiting", "secret"},
		{"a voter is down", at(off("v2")), "waiting", "v2 is offline"},
		{"a standby waits for that too", given("s1", wants(upgrade), off("v2")), "waiting", "v2 is offline"},
		{"a voter is ill", at(onPeers(func(p *bootstrap.Peer) { p.Healthy = false }, "v2")), "waiting",
			"v2 is not healthy"},
		{"the other voters do not reach each other", at(split), "waiting", "between v2 and v3"},
		{"a reboot waits for that too", at(split, wants(reboot)), "waiting", "between v2 and v3"},
		{"a standby does not", given("s1", wants(upgrade), split), "store asking", ""},
		{"a learner", at(func(c *scene) { c.State.Cluster.Members[2].Learner = true }), "waiting",
			"v3 is still a learner"},
		{"two voters", at(members(2)), "waiting", "two voters"},
		{"one voter", at(members(1)), "store asking", ""},
		{"a member has another journal", at(lagging("v3")), "waiting", "history with v3"},
		{"a standby has", at(lagging("s1")), "store asking", ""},
		{"a member shows no step", at(unreported("v3"), journal(rollout.Journal{Round: 1})), "store asking", ""},
	})
}

func TestALargeFleetKeepsItsQueueThroughAnOutage(t *testing.T) {
	for lasted, want := range map[time.Duration]rollout.Step{time.Minute: rollout.StepWaiting,
		queuePatience: rollout.StepSkipped} {
		f := given("s1", wants(upgrade), inLargeFleet)
		f.State.Cluster.AsOf = f.State.Now.Add(-lasted)
		if d := Decide(f); d.Step != want || d.Why != "this board cannot reach a quorum of the cluster" {
			t.Errorf("after %v without a quorum: %+v", lasted, d)
		}
	}
}

func TestNewMinorVersionOfEtcd(t *testing.T) {
	minor := upgrade
	minor.Etcd = 8
	with := func(etcd int, ids ...string) edit { return onPeers(func(p *bootstrap.Peer) { p.Etcd = etcd }, ids...) }
	confirmed := func(etcd int, revision int64) edit {
		return journal(rollout.Journal{Confirmed: rollout.Confirmation{Etcd: etcd, Revision: revision}})
	}
	last := all(wants(minor), with(8, "v2", "v3"))
	decideAll(t, []row{
		{"another member is old", given("v1", wants(minor), with(8, "v2")), "store asking", ""},
		{"the last member", given("v1", last), "confirm", "etcd 3.8"},
		{"the only member", given("v1", wants(minor), members(1)), "confirm", ""},
		{"a version is unknown", given("v1", last, with(0, "v2")), "confirm", ""},
		{"a standby", given("s1", last, with(8, "v1")), "store asking", ""},
		{"confirmed", given("v1", last, confirmed(8, 40)), "store asking", ""},
		{"confirmed for the version before", given("v1", last, confirmed(7, 40)), "confirm", ""},
		{"confirmed without a snapshot", given("v1", last, confirmed(8, 0)), "confirm", ""},
		{"it became the last while it asked", given("v1", last, holds(rollout.Asking, minor)),
			"store releasing withdrawn", ""},
	})
	for want, facts := range map[int][]Facts{0: {given("v2")},
		8: {given("v1", last), given("v2", shows(rollout.StepConfirm, rollout.Package, "v1"))}} {
		for _, f := range facts {
			if got := f.AwaitsConfirmation(Decide(f)); got != want {
				t.Errorf("%s: a confirmation of %d is awaited, want %d", f.State.Self.ID, got, want)
			}
		}
	}
}

func TestClaimOnAFullDatabase(t *testing.T) {
	at := func(edits ...edit) Facts { return given("v2", full, in(rollout.Asking, edition), all(edits...)) }
	decideAll(t, []row{
		{"a package waits", given("v1", full, wants(upgrade)), "waiting", "database is full"},
		{"settings begin", at(), "store changing", ""},
		{"not while a lock is held", at(heldBy("s1")), "waiting", "s1 holds"},
		{"not beside another claim", at(claims("s2")), "waiting", "s2 is ahead in the queue"},
		{"nor after the claimant has died", at(claims("s2"), off("s2"), after(time.Hour)), "waiting", "s2 is ahead in the queue"},
		{"until the owner resumes", at(claims("s2"), off("s2"), lagging("s2")), "store changing", ""},
		{"a waiting reboot does not keep the quota low", at(wants(reboot)), "store changing", ""},
		{"nor does one on a board ahead", at(shows(rollout.StepWaiting, rollout.Reboot, "v1")), "store changing", ""},
	})
	if d := Decide(at()); d.Store == nil || !d.Store.Trial.Claimed {
		t.Errorf("the trial is not marked as claimed: %+v", d)
	}
	// A change may kill its board before its next metadata update is sent, and two boards may both think that they are
	// next.
	f := at()
	f.Timers.Next = f.State.Now
	d := Decide(f)
	if m := MetadataOf(f, d, "same"); d.Store != nil || !m.Claimed || !m.Step.Holds() {
		t.Errorf("the claim is not shown before the change: %+v, %+v", d, m)
	}
}

func TestRollingWhileARotationRests(t *testing.T) {
	rests := func(c *scene) {
		c.State.Secret.Epoch = bootstrap.Epoch{Secret: "old", Next: "00000001new", Phase: bootstrap.PhaseSpeaks}
		for i := range c.State.Peers {
			c.State.Peers[i].Epoch = c.State.Secret.Epoch
		}
	}
	decideAll(t, []row{{"it rests", given("v1", wants(edition), rests), "store asking", ""}})
	for name, moves := range map[string]edit{
		"it is being finished": func(c *scene) { c.State.Secret.Epoch.Finish = true },
		"a board is behind":    onPeers(func(p *bootstrap.Peer) { p.Epoch.Phase = bootstrap.PhaseHears }, "s1"),
		"a member restarts":    onPeers(func(p *bootstrap.Peer) { p.Unsettled = true }, "v2"),
	} {
		f := given("v1", wants(edition), rests, moves)
		if d := Decide(f); d.Why != whyRotates || !strings.Contains(f.Progress(d).Text, whyRotates) {
			t.Errorf("%s: %s; %s", name, d.Why, f.Progress(d).Text)
		}
	}
}
