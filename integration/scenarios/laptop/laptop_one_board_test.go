package laptop

import (
	"regexp"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/terminal"
)

// TestLaptop_OneBoard gives up one copy of a voter's card and claims another without a quorum, and then retires a board.
// The laptop cannot reach any of these boards itself.
func TestLaptop_OneBoard(t *testing.T) {
	f := fleet.New(t, 6, boards.WithSerials())
	first, copied, moved := f.Pick(1, 2, 3), f.Board(4), f.Board(5)
	o := owner{Laptop: terminal.At(f, f.Board(6))}
	key := f.Must(o.Board, "agent", "owner", "new", "--no-passphrase", "--key", "/tmp/owner.key")
	p := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 3, Voters: 3, Seeds: []string{f.Board(1).Address()}}
	profile := append(p.YAML(), key+"\n"...)
	o.WriteFile("/tmp/lab.yaml", profile, 0o600)
	f.Join(profile, first...)
	f.Await("a cluster", first, outside.Settled(3, 0))
	f.Etcdctl(f.Board(1), "put", "written", "before")

	original := f.Board(3)
	original.PowerCut()
	f.Board(2).PowerCut()
	for _, b := range []*boards.Board{copied, moved} {
		b.PowerCut()
		b.InsertCard(original.CopyCard())
		b.GiveCard()
	}
	o.FilterOutput("ip daddr { " + copied.Address() + ", " + moved.Address() + " } reject")
	const sign = " --yes --key owner.key $P --board "

	f.Start(copied)
	f.Await("the copy is blocked", f.Pick(4), outside.HoldsIn("clone"))
	o.Says("agent status --profile lab.yaml", 0, copied.Address())
	o.types("agent yield --yes --key missing.key $P --board "+copied.Address(), 2,
		"ssh -t "+copied.Address()+" sudo agent yield")
	o.types("agent yield"+sign+"nobody", 5, `cannot find a board named "nobody"`)
	o.types("agent reboot"+sign+copied.Address(), 5, "does not run as a service")
	o.types("agent yield"+sign+copied.Address(), 0, "Moved the data to the archive")
	if len(fleet.Archived(copied)) != 1 || len(fleet.Archived(f.Board(1))) != 0 {
		t.Fatal("yield must archive the data of the named board, and of no other")
	}

	f.Start(moved)
	f.Await("the moved card is blocked", f.Pick(5), outside.Advises("agent claim", "agent yield"))
	o.Says("agent status --profile lab.yaml", 0, moved.Address())
	o.types("agent claim"+sign+moved.Address(), 0, "The data now belongs to")
	f.Start(f.Board(2))
	on := f.Pick(1, 2, 4, 5)
	f.Within(fleet.Vouching+fleet.Patience).Await("the cluster is back", on, outside.Settled(3, 1))
	f.MustHold(moved, "written", "before")

	// The refusal's hint names the board, although another one has answered.
	refusal := o.types("agent yield"+sign+moved.Address(), 5, "agent: yield: board3: refused:", "agent leave --profile")
	hint := regexp.MustCompile("agent leave [^`]+").FindString(refusal)
	o.types(hint+" --yes --key owner.key", 0, "has left the fleet", "still holds the fleet's secret")
	f.Await("the standby has replaced it", f.Pick(1, 2, 4), outside.HasQuorum)
	if members := f.Must(f.Board(1), "agent", "members"); strings.Contains(members, moved.Address()) {
		t.Errorf("the board is still a member:\n%s", members)
	}
}
