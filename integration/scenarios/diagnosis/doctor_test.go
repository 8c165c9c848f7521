package diagnosis

import (
	"fmt"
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
	f.AwaitDoctor("that all is well", f.Boards(), "Checked 4 boards of lab", " 0 broken")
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

// TestDoctor_TwoFaultsAtOnce: one fault does not hide another, whichever board is asked.
func TestDoctor_TwoFaultsAtOnce(t *testing.T) {
	testtier.Long(t)
	type plant func(f *fleet.Fleet, c fleet.Roles) (want diagnosis.Want, off []*boards.Board)
	shut := func(network string, port int, follower int) plant {
		return func(_ *fleet.Fleet, c fleet.Roles) (diagnosis.Want, []*boards.Board) {
			b := c.Followers[follower]
			b.BlockPorts(network, port)
			return diagnosis.Finds("port", fmt.Sprintf("%s port %d on %s", strings.ToUpper(network), port, b.Hostname)), nil
		}
	}
	dead := func(of func(fleet.Roles) *boards.Board) plant {
		return func(_ *fleet.Fleet, c fleet.Roles) (diagnosis.Want, []*boards.Board) {
			b := of(c)
			boards.Vanish(b)
			return diagnosis.Blames(b, "gone"), []*boards.Board{b}
		}
	}
	standby := func(c fleet.Roles) *boards.Board { return c.Standbys[0] }
	leader := func(c fleet.Roles) *boards.Board { return c.Leader }
	narrow := func(f *fleet.Fleet, c fleet.Roles) (diagnosis.Want, []*boards.Board) {
		f.DropLarge(c.Leader.Index, c.Followers[0].Index, 1400)
		return diagnosis.Finds("port/large", c.Leader.Hostname, c.Followers[0].Hostname), nil
	}
	hung := func(f *fleet.Fleet, c fleet.Roles) (diagnosis.Want, []*boards.Board) {
		for _, pid := range fleet.Etcds(c.Followers[0]) {
			fleet.StopProcess(f.T, pid)
		}
		return diagnosis.Blames(c.Followers[0], "etcd/hangs"), nil
	}
	for name, pair := range map[string][2]plant{
		"a closed port, and a dead standby":         {shut("tcp", 2380, 0), dead(standby)},
		"two closed ports on two boards":            {shut("tcp", 2380, 0), shut("tcp", 2379, 1)},
		"gossip dropped, and the leader dead":       {shut("udp", 7946, 0), dead(leader)},
		"large packets lost, and a closed port":     {narrow, shut("tcp", 2380, 1)},
		"a voter that hangs, and a dead standby":    {hung, dead(standby)},
		"a voter that hangs, and gossip is dropped": {hung, shut("udp", 7946, 1)},
	} {
		t.Run(name, func(t *testing.T) {
			f := fleet.New(t, 4)
			_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
			on, all := f.Boards(), []diagnosis.Want(nil)
			for _, plant := range pair {
				want, off := plant(f, c)
				all, on = append(all, want), fleet.Without(on, off...)
			}
			diagnosis.Await(f.Within(fleet.UntilTold), "both", on, all...)
		})
	}
}
