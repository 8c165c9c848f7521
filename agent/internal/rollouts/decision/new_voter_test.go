package decision

import (
	"fmt"
	"testing"

	"muster/bootstrap"
	"muster/internal/rollout"
)

func TestSettingsBeforeASeat(t *testing.T) {
	done := requested.WithVerdict(rollout.Done)
	next := done.WithEdition("a: 2")
	offered := func(c *scene) { c.State.Row = bootstrap.JoinSeated }
	stale := func(c *scene) { c.Fit.Stale = true }
	unfit := func(c *scene) { c.Fit.Problem, c.Fit.FinishedProblem = "no", "no" }
	declined := func(c *scene) { c.Record.Declined = rollout.Declined{Change: edition, Round: done.Round} }
	has := func(j rollout.Journal) edit { return func(c *scene) { c.Record.Applied.Edition = j.Newest() } }
	rolling := all(journal(next), shows(rollout.StepWaiting, rollout.Settings, "v3"))
	for _, tt := range []struct {
		name       string
		edit       edit
		seat, step string
	}{
		{"no edition", all(journal(rollout.Journal{}), offered), "ready", ""},
		{"it has the edition", all(applied, offered), "ready", ""},
		{"it has not heard of it", all(journal(rollout.Journal{}), lagging("v3"), offered), "declines", ""},
		{"a whole cluster leaves time for a trial", all(), "declines", ""},
		{"a voter is down", off("v1"), "declines", "takes 1"},
		{"a seat is free", onPeers(func(p *bootstrap.Peer) { p.Voters = 5 }, "v3"), "declines", "takes 1"},
		{"the holder is dead and the database full", all(off("v1"), heldBy("v1"), full), "declines", "takes 1"},
		{"in the trial of a package", all(holds(rollout.Checking, upgrade), offered), "declines", "takes 1"},
		{"the next edition is open", all(rolling, offered), "declines", "takes 1"},
		{"it need not have the open one", all(rolling, has(done), offered), "ready", ""},
		{"unless all members have", all(journal(next), has(done), offered), "waits", "takes 2"},
		{"which is not forced on it unasked", all(journal(next), has(done), off("v1")), "waits", ""},
		{"it has one that failed", all(journal(next.WithVerdict(rollout.Failed)), has(next), offered), "waits",
			"takes 1"},
		{"it failed here", all(declined, off("v1")), "waits", ""},
		{"it failed here, and the leader calls", all(declined, offered), "waits", "takes 1"},
		{"it does not fit the file", all(unfit, off("v1"), offered), "declines", ""},
		{"it is stored and not in force", all(applied, stale), "declines", "restart-now"},
		{"also while it waits for a second try", all(missedGate(rollout.CauseCluster), applied, stale, off("v1")),
			"declines", "restart-now"},
		{"a board with data", all(off("v1"), stale, func(c *scene) { c.State.Disk.State = bootstrap.DiskMember }), "ready", ""},
	} {
		f := given("s1", journal(done), func(c *scene) {
			c.State.Disk.State, c.State.Etcd.Proc = bootstrap.DiskEmpty, bootstrap.ProcStopped
		}, tt.edit)
		f.Fit.Finished = f.Record.Journal.Finished().Change().ID
		seat, step := "ready", ""
		if u := f.Unready(); u.Declines {
			seat = "declines"
		} else if u.Why != "" {
			seat = "waits"
		}
		if d := Decide(f); d.Store != nil && d.Store.Applied != f.Record.Applied {
			step = fmt.Sprint("takes ", d.Store.Applied.Edition.Number)
		} else if d.Do == RestartNow {
			step = string(d.Do)
		}
		if seat != tt.seat || step != tt.step {
			t.Errorf("%s: %s and %q, want %s and %q", tt.name, seat, step, tt.seat, tt.step)
		}
	}
}
