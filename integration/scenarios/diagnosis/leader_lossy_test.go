package diagnosis

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// untilLossIsKnown allows for chance: a board counts its packets only after gossip has lost probes to two others.
const untilLossIsKnown = 3 * time.Minute

// namesLoss waits until the doctor names these boards for lost packets. No answer on the way may blame a port.
func (c *clinic) namesLoss(asker *boards.Board, victims ...*boards.Board) (e entry) {
	c.T.Helper()
	c.Eventually("the doctor names the loss", func(ctx context.Context) error {
		found, err := c.examine(ctx, asker)
		for _, x := range found {
			if strings.HasPrefix(x.Check, "port") {
				c.T.Fatalf("%s blames a port: %+v", asker.Hostname, found)
			}
			if x.Check == "link/loss" && len(x.Boards) == len(victims) &&
				!slices.ContainsFunc(victims, func(b *boards.Board) bool { return !slices.Contains(x.Boards, b.Hostname) }) {
				e = x
			}
		}
		if e.Check == "" {
			return fmt.Errorf("%+v, %v", found, err)
		}
		c.T.Logf("%s: %+v", asker.Hostname, found)
		return nil
	})
	return e
}

// awaitLossWarning waits until all of these boards warn of lost packets, or until none does.
func (c *clinic) awaitLossWarning(want bool, on ...*boards.Board) {
	c.T.Helper()
	c.Within(untilLossIsKnown).Await("the warning follows the link", on, fleet.Warns("link/loss", want))
}

func (c *clinic) handedOver(b *boards.Board) bool {
	return strings.Contains(c.Must(b, "agent", "events", "-o", "json"), "leader/lossy")
}

func TestLeaderLossy(t *testing.T) {
	testtier.Long(t)
	for name, loss := range map[string][2]int{"both ways": {15, 15}, "outgoing": {0, 15}} {
		t.Run(name, func(t *testing.T) {
			boards.Require(t, map[string]string{"ping": "iputils-ping"})
			c := &clinic{Fleet: fleet.New(t, 3)}
			_, c.Roles = c.Found(fleet.ThreeVoters)
			lossy, w := c.Leader, c.Write(c.Followers...)
			lossy.LosePackets(loss[0], loss[1])
			e := c.namesLoss(c.Followers[0], lossy)
			c.namesLoss(lossy, lossy)
			c.awaitLossWarning(true, c.Boards()...)
			c.Within(untilLossIsKnown).Eventually("the agent moves leadership", func(ctx context.Context) error {
				seen, err := fleet.Views(ctx, c.Followers)
				if err != nil || fleet.RolesOf(c.Followers, seen).Leader == nil {
					return fmt.Errorf("no other board leads: %v", err)
				}
				if !c.handedOver(lossy) {
					c.MoveLeader(lossy, c.Boards()...)
					return fmt.Errorf("raft deposed %s by chance", lossy.Hostname)
				}
				return nil
			})
			c.Eventually("writes go on", w.Reaches(w.Acknowledged()+fleet.Flow))
			w.Stop()
			lossy.LosePackets(0, 0)
			c.follow(e, 0, nil)
			c.awaitLossWarning(false, c.Boards()...)
			diagnosis.Await(c.Fleet.Within(fleet.UntilTold), "that the link is mended", c.Pick(lossy.Index), diagnosis.Passes("port", "3 boards"))
			c.SameData(c.Followers[0])
		})
	}
}
