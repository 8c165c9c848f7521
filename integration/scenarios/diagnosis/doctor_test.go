package diagnosis

import (
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// TestDoctor_FromEveryBoard: whichever board its owner asks, the doctor names the one that is at fault, and the remedy.
func TestDoctor_FromEveryBoard(t *testing.T) {
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	diagnosis.Await(f.Within(fleet.UntilTold), "that all is well", f.Boards(), diagnosis.Passes("port", "4 boards"),
		diagnosis.Count("broken", 0))
	shut := c.Followers[0]
	shut.BlockPorts("tcp", 2380)
	mustMention(t, f.AwaitFinding(f.Boards(), "port/firewall", shut), shut.Address()+":2380 through eth0", "timeout",
		"2380/tcp from 10.77.0.0/24")
	shut.UnblockPorts()
	diagnosis.Await(f.Within(fleet.UntilTold), "that it is open again", f.Boards(), diagnosis.Count("broken", 0))
	boards.Vanish(shut)
	on := fleet.Without(f.Boards(), shut)
	if found := f.AwaitFinding(on, "gone", shut); found.Grade != "broken" {
		t.Errorf("a voter is gone: %+v", found)
	}
	events := f.Must(c.Leader, "agent", "events", "--fleet")
	for _, b := range on {
		if !strings.Contains(events, " "+b.Hostname+" ") {
			t.Errorf("no events of %s:\n%s", b.Hostname, events)
		}
	}
	f.Await("nothing was changed by asking", on, outside.HasQuorum)
}

func TestDoctor_LoopbackIsDown(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	for _, b := range []*boards.Board{c.Standbys[0], c.Followers[0]} {
		f.Must(b, "ip", "link", "set", "lo", "down")
		diagnosis.Await(f.Within(fleet.UntilTold), "whose endpoint is out of reach", []*boards.Board{b, c.Leader}, diagnosis.Count("broken", 1),
			diagnosis.Blames(b, "local-endpoint/shut"), diagnosis.Advises("ip link set lo up"))
		f.Must(b, "ip", "link", "set", "lo", "up")
		diagnosis.Await(f.Within(fleet.UntilTold), "that the hint has worked", []*boards.Board{b}, diagnosis.Count("broken", 0))
	}
}
