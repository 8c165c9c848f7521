package clients

import (
	"strings"
	"testing"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// The voter's etcd serves clients, and its agent cannot be told.
func TestRevoke_FailsWhileAMemberRunsBeyondGossip(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	f.Must(c.Leader, "agent", "cert", "issue", "web", "--out", "/tmp/web")
	cut := c.Followers[0]
	cut.BlockPorts("tcp", 7946)
	cut.BlockPorts("udp", 7946)
	// Gossip gives the board up while the command is still waiting for its answer.
	_, why, code := c.Leader.Run(t.Context(), "cert", "revoke", "web")
	if code != 1 || !strings.Contains(why, cut.Hostname) {
		t.Errorf("right after the cut: exit %d: %s", code, why)
	}
	f.Await("gossip takes it for gone", f.Pick(c.Leader.Index), outside.SeesAlive(2))
	f.AwaitAnswer(c.Leader, "cert revoke web", 1, "have not confirmed", cut.Hostname)
	cut.UnblockPorts()
	f.Await("it is back", f.Boards(), outside.Settled(3, 0))
	f.AwaitAnswer(c.Leader, "cert revoke web", 0, "revoked")
}
