package network

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// TestBlocked_EtcdPorts has the firewalls of both followers drop etcd's ports. The leader reaches them over connections
// of their own, so the cluster works, until that leader goes.
func TestBlocked_EtcdPorts(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	one, other := c.Followers[0], c.Followers[1]
	standby := fleet.Without(f.Boards(), c.Voters...)[0]
	for _, b := range c.Followers {
		b.BlockPorts("tcp", 2379, 2380)
	}
	f.Within(fleet.UntilTold).Await("the leader names both", []*boards.Board{c.Leader},
		diagnosis.Warns("port/peer", "2380"), diagnosis.Warns("port/client", "2379"), outside.Says(one.Hostname, other.Hostname))
	f.Within(fleet.UntilTold).Await("one names the other", []*boards.Board{one}, diagnosis.Warns("port/peer", "2380", other.Hostname))
	f.Within(fleet.UntilTold).Await("and the other way round", []*boards.Board{other}, diagnosis.Warns("port/peer", "2380", one.Hostname))
	f.Within(fleet.UntilTold).Await("the standby tells of the clients", []*boards.Board{standby},
		diagnosis.Warns("port/client", "2379"), outside.Says(one.Hostname, other.Hostname))
	f.Show("with etcd's ports dropped on two of three voters", f.Boards()...)

	c.Leader.PowerCut()
	f.Within(fleet.UntilTold).Await("that two voters are enough", []*boards.Board{one},
		outside.Reports("quorum/port"), outside.WhySays("2 of 3"), outside.WaitsFor(other.Hostname))
	f.Within(fleet.UntilTold).Await("says the other too", []*boards.Board{other},
		outside.Reports("quorum/port"), outside.WhySays("2 of 3"), outside.WaitsFor(one.Hostname))
	f.Within(fleet.UntilTold).Await("the standby says so", []*boards.Board{standby}, diagnosis.Warns("quorum"))
	f.Show("when the leader is gone", one, other, standby)

	for _, b := range c.Followers {
		b.UnblockPorts()
	}
	f.Within(fleet.UntilTold).Await("all is well", []*boards.Board{one, other, standby},
		outside.HasQuorum, diagnosis.Lacks("port/peer", "port/client", "port/large", "quorum", "lost-quorum"))
}

// TestBlocked_Gossip has one board's firewall drop gossip's datagrams: TCP keeps the fleet together.
func TestBlocked_Gossip(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	b := c.Followers[0]
	b.BlockPorts("udp", 7946)
	f.Within(fleet.UntilTold).Await("the others name it", fleet.Without(f.Boards(), b),
		diagnosis.Warns("port/gossip", "UDP", "7946", b.Hostname))
	f.Within(fleet.UntilTold).Await("it names the others", []*boards.Board{b},
		diagnosis.Warns("port/gossip", "UDP", "7946"), outside.Says(c.Leader.Hostname, c.Followers[1].Hostname))
	diagnosis.Await(f.Within(fleet.UntilTold), "whose firewall drops it", f.Boards(), diagnosis.Blames(b, "port", "UDP", "7946"))
	f.Show("with UDP dropped", f.Boards()...)
	b.UnblockPorts()
	f.Within(fleet.UntilTold).Await("none says so any more", f.Boards(), outside.Settled(3, 0),
		diagnosis.Lacks("port/gossip"))
}

// TestBlocked_LocalEndpoint has another program at the address of one board's local endpoint.
func TestBlocked_LocalEndpoint(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 1)
	b := f.Board(1)
	var squatter net.Listener
	if err := b.InNetwork(func() (err error) {
		squatter, err = net.Listen("tcp", "127.0.0.1:2379")
		return err
	}); err != nil {
		t.Fatal(err)
	}
	defer squatter.Close()
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	f.Within(fleet.UntilTold).Await("it says so", f.Boards(), outside.Reports("listen/taken"),
		diagnosis.Warns("local-endpoint", "127.0.0.1:2379", "in use", "etcd.local_endpoint"), outside.WhySays("endpoint"))
	f.Show("with its local endpoint taken", b)
	squatter.Close()
	f.Await("it is over", f.Boards(), outside.SaysNothingOf("endpoint"))
}

// TestBlocked_LargePackets has the network lose large packets between the leader and one follower, without a word, as a
// wrong MTU does: connections come about, and carry nothing that fills a packet.
func TestBlocked_LargePackets(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	b := c.Followers[0]
	f.DropLarge(c.Leader.Index, b.Index, 1400)
	f.Etcdctl(c.Leader, "put", "large", strings.Repeat("x", 4000))
	f.Within(fleet.UntilTold).Await("the leader suspects the MTU", []*boards.Board{c.Leader},
		diagnosis.Warns("port/large", "2380", b.Hostname, "MTU"))
	f.Within(fleet.UntilTold).Await("so does the follower", []*boards.Board{b},
		diagnosis.Warns("port/large", "2380", c.Leader.Hostname, "MTU"))
	diagnosis.Await(f.Within(fleet.UntilTold), "between which boards they are lost", f.Boards(), diagnosis.Finds("port/mtu", b.Hostname, "MTU"))
	f.Show("while large packets are lost", f.Boards()...)
	f.Heal()
	f.Within(fleet.UntilTold).Await("none says so any more", f.Boards(), outside.Settled(3, 1),
		outside.SaysNothingOf("MTU"))
}

// TestBlocked_OwnCable pulls a voter's cable for so long that the other voters' gossip metadata calls it unreached.
// Neither that board nor, when it is back, any other may blame a port.
func TestBlocked_OwnCable(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	b := c.Followers[0]
	unplugged, others := f.Pick(b.Index), fleet.Without(f.Boards(), b)
	b.Unplug()
	f.Await("it misses its leader", unplugged, outside.InState("lost-quorum"))
	f.Throughout("it names its own link", 40*time.Second, unplugged, outside.Reports("address/off-network"), outside.Says("eth0"),
		outside.SaysNothingOf("peer port", "firewall", "agent recover"))
	f.AwaitDoctor("the same", unplugged, "no link on eth0")
	b.Plug()
	f.Await("it is back", f.Boards(), outside.Settled(3, 1), outside.SeesAlive(4), outside.MayFail(1))
	f.Throughout("no path counts as blocked", 20*time.Second, others, outside.MayFail(1),
		diagnosis.Lacks("port/between-voters"))
}

// TestBlocked_IsolatingWiFi has both followers on a Wi-Fi that passes nothing between its clients. The leader and the
// standby are wired, and reach every board.
func TestBlocked_IsolatingWiFi(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	one, other := c.Followers[0], c.Followers[1]
	wired, both := fleet.Without(f.Boards(), one, other), one.Hostname+" and "+other.Hostname
	told := func(when string) {
		t.Helper()
		f.Within(fleet.UntilTold).Await("which path fails, "+when, wired, diagnosis.Warns("port/between-voters", both))
		f.Await("no voter may fail, "+when, f.Boards(), mayFail(0))
		diagnosis.Await(f.Within(fleet.UntilTold), "the cause, "+when, f.Boards(), diagnosis.Finds("port/apart", both), diagnosis.Count("broken", 1))
	}
	f.DropLarge(one.Index, other.Index, 0)
	told("after they have met")
	for _, b := range c.Followers {
		b.PowerCut()
		f.Start(b)
		f.Await("it votes again", f.Pick(b.Index), outside.WhySays("is running as a voter and the cluster has a quorum"))
	}
	f.Await("they do not know each other", c.Followers, outside.SeesAlive(3))
	told("when they have never met")
	f.Show("on an isolating Wi-Fi", f.Boards()...)
	leader := f.Pick(c.Leader.Index)
	f.Must(c.Leader, "agent", "service", "restart", "--no-wait")
	waits := outside.WhySays("The restart is waiting, because etcd peer connections have failed between " + both)
	f.Await("the wired voter does not restart", leader, waits)
	f.Throughout("it keeps waiting", 5*time.Second, leader, waits)
	f.Heal()
	f.Within(fleet.UntilTold).Await("it has restarted", leader, diagnosis.Lacks("restart/asked"))
	f.Within(fleet.UntilTold).Await("all is well", f.Boards(), outside.MayFail(1),
		diagnosis.Lacks("port/between-voters"))
	diagnosis.Await(f.Within(fleet.UntilTold), "that all paths are open", f.Boards(), diagnosis.Passes("port", "4 boards"))
}

// mayFail is outside.MayFail, whomever a board takes for down.
func mayFail(n int) outside.Condition {
	return outside.Each(func(s outside.Status) error {
		if got := s.Margin.MayFail; got == nil || *got != n {
			return fmt.Errorf("want a margin of %d, it says %q: %v", n, s.Margin.Text, s)
		}
		return nil
	})
}
