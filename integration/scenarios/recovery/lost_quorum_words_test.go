package recovery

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
	"muster/internal/testtier"
)

// TestLostQuorum_RefusalsAgreeWithStatus: gossip shows voters without power as healthy for a while. The fleet has the
// default times, and the owner follows the hint.
func TestLostQuorum_RefusalsAgreeWithStatus(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 5)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 3, ReplaceAfter: 10 * time.Minute})
	f.Eventually("a key is written", f.Accepts(c.Leader, "key", "value"))
	boards.Vanish(c.Followers...)
	f.Within(fleet.UntilTold).Eventually("the refusal names the voters that are off", func(ctx context.Context) error {
		_, said, code := c.Leader.Run(ctx, "recover", "--check")
		if said = fleet.Unwrapped(said); ctx.Err() == nil && (code != 5 || strings.Contains(said, "has a quorum")) {
			t.Fatalf("recover --check: exit %d, %s", code, said)
		}
		if !strings.Contains(said, "may have newer data") {
			return fmt.Errorf("not yet: %s", said)
		}
		return nil
	})
	f.Within(fleet.UntilTold).Await("the hint is mild", []*boards.Board{c.Leader}, outside.Reports("quorum/voters-off"))
	mustNotOfferRecovery(f, c.Leader, c.Standbys[0])
	f.Return(c.Followers...)
	f.Await("the cluster continues", f.Boards(), outside.Settled(3, 2))
	f.MustHold(c.Standbys[1], "key", "value")
}

// TestLostQuorum_AStandbyFindsNobody restarts a standby behind a split and then behind a firewall, while the cluster works.
func TestLostQuorum_AStandbyFindsNobody(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 5)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 3, ReplaceAfter: 10 * time.Minute,
		Seeds: []string{f.Board(1).Address(), f.Board(2).Address()}})
	b := c.Standbys[0]
	f.Await("the standby has read the members", []*boards.Board{b}, outside.InState("join/standby"),
		outside.HasQuorum, outside.WhySays("3 voters"))
	f.StopAgent(b)
	f.Split(b.Index)
	f.Start(b)
	voters := []string{c.Leader.Hostname, c.Followers[0].Hostname, c.Followers[1].Hostname}
	slices.Sort(voters)
	diagnosis.Await(f.Within(fleet.UntilTold), "the last voters and the seeds", f.Pick(b.Index),
		diagnosis.Finds("lost-quorum", strings.Join(voters, ", "), "`discovery.seeds`"))
	diagnosis.AwaitStatus(f, "no quorum answers", func(s diagnosis.Status) bool { return s.Outage.Cause == "unanswered" }, b)
	f.Show("alone", b)
	mustNotOfferRecovery(f, b)
	for _, each := range f.Boards() {
		each.BlockPorts("tcp", 7946)
	}
	f.Heal()
	f.Within(fleet.UntilTold).AwaitOutput(b, "doctor", "gossip traffic does not get through", "port 7946")
	mustNotOfferRecovery(f, b)
	for _, each := range f.Boards() {
		each.UnblockPorts()
	}
	f.Within(fleet.UntilTold).Await("the standby is back", f.Boards(), outside.Settled(3, 2))
}

func mustNotOfferRecovery(f *fleet.Fleet, on ...*boards.Board) {
	f.T.Helper()
	for _, b := range on {
		status, _, _ := b.Exec(f.T.Context(), "agent", "status", "-v")
		doctor, _, _ := b.Exec(f.T.Context(), "agent", "doctor")
		f.T.Log(doctor)
		for source, text := range map[string]string{"status": status, "doctor": doctor, "the log": b.Log()} {
			if strings.Contains(fleet.Unwrapped(text), "agent recover") {
				f.T.Errorf("%s of %s offers a recovery:\n%s", source, b.Hostname, text)
			}
		}
	}
}

// TestLostQuorum_ASurvivorBlamesNoFirewall leaves one board of five, whose gossip is slow to declare the others dead.
func TestLostQuorum_ASurvivorBlamesNoFirewall(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 5)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 3, ReplaceAfter: 10 * time.Minute})
	boards.Vanish(slices.Concat(c.Followers, c.Standbys)...)
	f.Within(3*time.Minute).Await("the others are offline", []*boards.Board{c.Leader}, func(views []outside.Status) error {
		for _, code := range []string{"quorum/port", "port/peer", "port/client"} {
			if outside.Reports(code)(views) == nil {
				t.Fatalf("the survivor reports %s: %v", code, views[0])
			}
		}
		return nil
	}, outside.SeesAlive(1), outside.Reports("quorum/voters-off"))
}
