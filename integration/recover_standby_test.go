package integration

import (
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
)

// TestRecover_TheStandbyOfTwo: when the only voter is dead, every output names the standby's snapshot in one command,
// and that command works.
func TestRecover_TheStandbyOfTwo(t *testing.T) {
	fleet.Long(t)
	f := fleet.New(t, 2)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 2, Voters: 1, ReplaceAfter: fleet.ReplaceAfter})
	b := c.Standbys[0]
	f.Eventually("a key is written", f.Accepts(b, "key", "value"))
	snapshot, _, _ := strings.Cut(f.Must(b, "agent", "snapshot", "save"), ":")
	f.Show("before the loss", b)
	boards.Vanish(c.Leader)

	command := "agent recover --from " + snapshot + " --gone " + c.Leader.Hostname
	awaitOutput(f.Within(fleet.UntilReplaced), b, "status", command)
	f.Show("without the voter", b)
	awaitOutput(f, b, "doctor", command)
	if _, said, code := b.Run(t.Context(), "recover", "--check"); code != 5 || !strings.Contains(unwrapped(said), command) {
		t.Errorf("recover --check: exit %d, %s", code, said)
	}
	f.Must(b, "sh", "-c", command+" --yes")
	f.MustHold(b, "key", "value")
}
