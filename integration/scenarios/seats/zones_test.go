package seats

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/integration/scenarios/internal/rollout"
	"muster/internal/testtier"
)

const anyZone = "tolerates the loss of 1 voter, or of any one zone"

func marginIs(text string) outside.Condition {
	return outside.Each(func(s outside.Status) error {
		if s.Margin.Text != text {
			return fmt.Errorf("the margin is %q, want %q", s.Margin.Text, text)
		}
		return nil
	})
}

// TestZones_EachLosesItsPower replaces no voter, so only an election can bring writes back.
func TestZones_EachLosesItsPower(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 6)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 6, Voters: 3,
		Zones: "{left: [board1, board2], right: [board3, board4], desk: ['*']}"})
	for zone := range slices.Chunk(f.Boards(), 2) {
		c := f.Within(agreed+fleet.Patience).AwaitRoles("spread", f.Boards(), outside.Settled(3, 3), marginIs(anyZone))
		w, before := f.Write(fleet.Without(c.Voters, zone...)...), f.Members(c.Leader)
		cut := time.Now()
		boards.Vanish(zone...)
		f.Eventually("writes go on", w.Reaches(w.Acknowledged()+fleet.Flow))
		t.Logf("the zone led: %v; longest gap %v", slices.Contains(zone, c.Leader), w.GapBetween(cut, time.Now()))
		w.Stop()
		f.Return(zone...)
		f.AwaitMembers("the same voters", c.Leader, fleet.SameIDs(before))
	}
}

// TestZones_OnARunningFleet declares zones of which one has the leader and a second voter, and takes them back.
func TestZones_OnARunningFleet(t *testing.T) {
	testtier.Long(t)
	r := rollout.New(t, 4, nil)
	p, desk := r.Profile, r.Standbys[0]
	p.Zones = fmt.Sprintf("{left: [%s, %s], desk: [%s]}", r.Leader.Hostname, r.Followers[0].Hostname, desk.Hostname)
	w := r.Write(r.Boards()...)
	r.Apply(r.Leader, p, 0, []string{"no zone includes " + r.Followers[1].Hostname})
	r.Await("the risk is named", r.Boards(),
		marginIs("tolerates the loss of 1 voter, but losing zone left would stop writes"))
	r.Expect(r.Leader, 0, []string{"ZONE", "to spread the voters"}, "status")
	r.Expect(desk, 0, []string{`"zone": "desk"`, `"zone": ""`, `"critical_zones": [`}, "status", "-o", "json")
	r.Within(agreed+fleet.Patience).Await("spread", r.Boards(), outside.Settled(3, 1), marginIs(anyZone))
	spread := r.Members(desk)
	r.Expect(desk, 0, []string{"zones"}, "profile", "back", "--yes")
	r.Await("no zones", r.Boards(), outside.Settled(3, 1), marginIs("tolerates the loss of 1 voter"))
	r.AwaitMembers("the same voters", desk, fleet.SameIDs(spread))
	w.Stop()
}

// TestPage_DeadVotersComeFirst reads a standby's page without a quorum, and does what it says.
func TestPage_DeadVotersComeFirst(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	boards.Require(t, map[string]string{"curl": "curl"})
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	boards.Vanish(c.Followers...)
	f.Await("the standby waits", c.Standbys, outside.WaitsFor(c.Followers[0].Hostname))
	dead := []string{c.Followers[0].Hostname, c.Followers[1].Hostname}
	slices.Sort(dead)
	f.Eventually("the page begins with the dead voters", func(ctx context.Context) error {
		page, _, _ := c.Standbys[0].Exec(ctx, "curl", "-s", "--noproxy", "*", "http://127.0.0.1:7980/")
		if !strings.Contains(page, "<ul class=\"repair\">\n<li class=\"gone\">voters "+dead[0]+" and "+dead[1]+
			" are offline") {
			return fmt.Errorf("the page is\n%s", page)
		}
		return nil
	})
	f.Return(c.Followers...)
	f.Await("whole", f.Boards(), outside.Settled(3, 1))
}

// TestZones_ABoardIsRenamed renames a standby while its agent is stopped, and does what the warnings say.
func TestZones_ABoardIsRenamed(t *testing.T) {
	testtier.Long(t)
	r := rollout.New(t, 5, func(p *fleet.Profile) {
		p.NeverVote, p.Zones = []string{"board5"}, "{attic: [board5], desk: ['*']}"
	})
	b := r.Board(5)
	r.StopAgent(b)
	r.Must(b, "hostname", "shed")
	r.Start(b)
	views := r.Await("the board warns", r.Pick(5),
		diagnosis.Warns("profile/renamed", "board5", "shed", "`never_vote`", "attic"))
	r.Within(3*time.Minute+fleet.Patience).Await("the others warn of the entries", r.Pick(1, 2, 3, 4),
		diagnosis.Warns("profile/unmatched", "board5", "`never_vote`", "attic"))
	p, id := r.Profile, views[0].Board.ID
	p.NeverVote, p.Zones = []string{id}, "{attic: ['"+id+"'], desk: ['*']}"
	r.Apply(r.Leader, p, 0, nil)
	r.Await("no warning is left", r.Boards(), fleet.Warns("profile/renamed", false),
		fleet.Warns("profile/unmatched", false))
}
