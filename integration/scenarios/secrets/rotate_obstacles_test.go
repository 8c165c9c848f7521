package secrets

import (
	"strings"
	"testing"

	"muster/integration/fleet"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testtier"
)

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
