package laptop

import (
	"strings"
	"testing"

	"muster/integration/fleet"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testtier"
)

// TestLaptop_AStandbyAnswersFirst: commands about a voter's data give the same result if the laptop reaches a standby.
func TestLaptop_AStandbyAnswersFirst(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 2, Voters: 1}, f.Pick(1, 2)...)
	o := owner{Laptop: terminal.NewLaptop(f, f.Board(3), p)}
	f.Eventually("a key is written", f.Accepts(c.Leader, "key", "saved"))
	snapshot, _, _ := strings.Cut(f.Must(c.Leader, "agent", "snapshot", "save"), ":")
	f.Etcdctl(c.Leader, "del", "key")

	viaStandby := "agent status $P --board " + c.Standbys[0].Address() + " >/dev/null; "
	o.types(viaStandby+"agent recover --check $P", 5, "the cluster has a quorum")
	o.types(viaStandby+"agent snapshot verify $P "+snapshot, 0, "asking "+c.Leader.Hostname)
	o.types(viaStandby+"agent restore --yes $P "+snapshot, 0, "1 deleted key restored")
	f.MustHold(c.Leader, "key", "saved")

	o.types("agent snapshot save $P whole.db && head -c -100 whole.db >cut.db", 0)
	o.types("agent restore --yes $P cut.db", 1, "cut.db", "cannot read snapshot file", "truncated")
}
