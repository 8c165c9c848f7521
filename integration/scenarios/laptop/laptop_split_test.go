package laptop

import (
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testtier"
)

// TestLaptop_ReachesBothSidesOfASplit has the quorum on the side with fewer boards.
func TestLaptop_ReachesBothSidesOfASplit(t *testing.T) {
	testtier.Extended(t)
	o := newOwner(t, 5)
	working, stopped := o.Followers, append([]*boards.Board{o.Leader}, o.Standbys...)
	o.types("agent status $P", 0)
	for _, side := range [][]*boards.Board{working, stopped} {
		var others []string
		for _, b := range fleet.Without(o.on, side...) {
			others = append(others, b.Address())
		}
		for _, b := range side {
			b.Firewall("ip saddr != { " + strings.Join(others, ", ") + " } accept")
		}
	}
	o.Fleet.StopAgent(o.Leader) // so that it lists no board of the other side
	o.Fleet.Start(o.Leader)
	gone := " --gone " + working[0].Hostname + " --gone " + working[1].Hostname
	// It cannot know better.
	terminal.At(o.patiently().Fleet, o.Leader).Says("agent recover --check"+gone, 0, "can be recovered")
	for _, how := range []string{"--yes", "--check"} {
		o.types("agent recover $P "+how+gone+asking(o.Leader), 5, "is online and has a quorum", "fix the network")
	}
	o.types("agent etcdctl $P put a b", 0, o.Leader.Hostname+" is cut off", "OK")
	o.types("agent status $P", 0, "Writes still work")
	o.types("agent recover --yes $P"+gone, 5, "refused")

	for _, b := range o.on {
		b.UnblockPorts()
	}
	o.Fleet.Await("whole", o.on, outside.Settled(3, 2))
	// Once it has caught up.
	terminal.At(o.Fleet, o.Leader).Says("agent etcdctl get a --print-value-only | grep -x b", 0, "b")
}
