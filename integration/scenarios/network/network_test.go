package network

import (
	"os"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// documentedPorts are the rules that docs/start/install.md gives for nftables, without the one for connection tracking.
func documentedPorts(t *testing.T) []string {
	t.Helper()
	text, err := os.ReadFile("../../../docs/start/install.md")
	if err != nil {
		t.Fatal(err)
	}
	var rules []string
	for line := range strings.Lines(string(text)) {
		if rule, ok := strings.CutPrefix(line, "    # nft add rule inet filter input "); ok &&
			!strings.Contains(rule, tracked) {
			rules = append(rules, strings.ReplaceAll(rule, "'", ""))
		}
	}
	if len(rules) == 0 {
		t.Fatal("docs/start/install.md has no rules for nftables")
	}
	return rules
}

// How a firewall lets in the answers to its own host: by connection tracking, or for TCP alone, by its flags.
const (
	tracked   = "ct state established,related accept"
	stateless = "tcp flags & (syn|ack) != syn accept"
)

// TestFirewall_BoardsMeetWithoutSeeds has one stateless firewall among those that track connections.
func TestFirewall_BoardsMeetWithoutSeeds(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	for i, answers := range []string{tracked, tracked, stateless} {
		f.Board(i + 1).Firewall(append(documentedPorts(t), answers)...)
	}
	f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3, Seeds: []string{}})
	f.Eventually("a write", f.Accepts(f.Board(3), "greeting", "hello"))
}

// TestNAT_RoutedBoardVotes has a founder whose connections, in both directions, arrive from a router's address.
func TestNAT_RoutedBoardVotes(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3)
	inside := f.Board(3)
	f.BehindNAT(inside, true)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	f.MoveLeader(inside, f.Boards()...)
	f.Eventually("a write under its leadership", f.Accepts(f.Board(1), "led", "from inside"))
	boards.Vanish(f.Board(2))
	f.Eventually("a write that needs its vote", f.Accepts(inside, "voted", "from inside"))
	f.Await("no warning", f.Pick(1, 3), outside.SaysNothingOf("NAT", "MTU"))
}

// TestNAT_UnreachableBoardIsNamed has a board that reaches the others and that they cannot reach.
func TestNAT_UnreachableBoardIsNamed(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 4)
	inside, others := f.Board(1), f.Pick(2, 3, 4)
	f.BehindNAT(inside, false)
	p := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 4, Voters: 3,
		Seeds: []string{others[0].Address()}}
	f.Join(p.YAML(), f.Boards()...)
	c := f.AwaitRoles("founded without it", others, outside.Settled(3, 0))
	f.Within(fleet.UntilTold).Await("it names the cause", f.Pick(1), diagnosis.Warns("nat", "10.77.0.1,", inside.Address()))
	diagnosis.Await(f.Within(fleet.UntilTold), "so on that board", f.Pick(1), diagnosis.Blames(inside, "nat"))
	diagnosis.Await(f.Within(fleet.UntilTold), "so on the others", others, diagnosis.Finds("nat", inside.Hostname, inside.Address()))
	f.Show("with a board behind NAT", f.Boards()...)
	for _, b := range f.Boards() {
		if out, _, _ := b.Run(t.Context(), "doctor"); strings.Contains(out, "MTU") {
			t.Errorf("board %d blames the MTU:\n%s", b.Index, out)
		}
	}
	f.AwaitMembers("it has no seat", c.Leader, fleet.ListsOnly(others...))

	f.Heal() // the remedy that the warning names: a route
	f.Within(fleet.UntilTold).Await("it takes part", f.Boards(), outside.Settled(3, 1), diagnosis.Lacks("nat"))
}
