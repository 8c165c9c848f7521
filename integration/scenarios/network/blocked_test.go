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
	f.AwaitWords("the leader names both", []*boards.Board{c.Leader}, "TCP port 2380 of", "TCP port 2379 of",
		one.Hostname, other.Hostname)
	f.AwaitWords("one names the other", []*boards.Board{one}, "TCP port 2380 of "+other.Hostname)
	f.AwaitWords("and the other way round", []*boards.Board{other}, "TCP port 2380 of "+one.Hostname)
	f.AwaitWords("the standby tells of the clients", []*boards.Board{standby}, "TCP port 2379 of", one.Hostname,
		other.Hostname)
	f.Show("with etcd's ports dropped on two of three voters", f.Boards()...)

	c.Leader.PowerCut()
	f.AwaitWords("that two voters are enough", []*boards.Board{one}, "2 of 3 voters are on",
		"does not reach the peer port of "+other.Hostname)
	f.AwaitWords("says the other too", []*boards.Board{other}, "2 of 3 voters are on",
		"does not reach the peer port of "+one.Hostname)
	f.AwaitWords("the standby says so", []*boards.Board{standby}, "no quorum answers this board: etcd runs on")
	f.Show("when the leader is gone", one, other, standby)

	for _, b := range c.Followers {
		b.UnblockPorts()
	}
	f.Within(fleet.UntilTold).Await("all is well", []*boards.Board{one, other, standby},
		outside.SaysNothingOf("TCP port", "no quorum", "peer port"))
}

// TestBlocked_Gossip has one board's firewall drop gossip's datagrams: TCP keeps the fleet together.
func TestBlocked_Gossip(t *testing.T) {
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	b := c.Followers[0]
	b.BlockPorts("udp", 7946)
	f.AwaitWords("the others name it", fleet.Without(f.Boards(), b),
		"UDP packets to port 7946 get lost between this board and "+b.Hostname)
	f.AwaitWords("it names the others", []*boards.Board{b}, "UDP packets to port 7946", c.Leader.Hostname,
		c.Followers[1].Hostname)
	f.AwaitDoctor("whose firewall drops it", f.Boards(), "UDP port 7946 of "+b.Hostname)
	f.Show("with UDP dropped", f.Boards()...)
	b.UnblockPorts()
	f.Within(fleet.UntilTold).Await("none says so any more", f.Boards(), outside.Settled(3, 0),
		outside.SaysNothingOf("UDP"))
}

// TestBlocked_LocalEndpoint has another program at the address of one board's local endpoint.
func TestBlocked_LocalEndpoint(t *testing.T) {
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
	f.AwaitWords("it says so", f.Boards(), "but clients on this board cannot use the local endpoint", "127.0.0.1:2379",
		"in use", "etcd.local_endpoint")
	f.Show("with its local endpoint taken", b)
	squatter.Close()
	f.Await("it is over", f.Boards(), outside.SaysNothingOf("endpoint"))
}

// TestBlocked_LargePackets has the network lose large packets between the leader and one follower, without a word, as a
// wrong MTU does: connections come about, and carry nothing that fills a packet.
func TestBlocked_LargePackets(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	b := c.Followers[0]
	f.DropLarge(c.Leader.Index, b.Index, 1400)
	f.Etcdctl(c.Leader, "put", "large", strings.Repeat("x", 4000))
	f.AwaitWords("the leader suspects the MTU", []*boards.Board{c.Leader},
		"TCP port 2380 of "+b.Hostname+" accepts connections", "MTU")
	f.AwaitWords("so does the follower", []*boards.Board{b},
		"TCP port 2380 of "+c.Leader.Hostname+" accepts connections", "MTU")
	f.AwaitDoctor("between which boards they are lost", f.Boards(), "large packets get lost between ", b.Hostname,
		"MTU")
	f.Show("while large packets are lost", f.Boards()...)
	f.Heal()
	f.Within(fleet.UntilTold).Await("none says so any more", f.Boards(), outside.Settled(3, 1),
		outside.SaysNothingOf("MTU"))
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

// TestBlocked_IsolatingWiFi has both followers on a Wi-Fi that passes nothing between its clients. The leader and the
// standby are wired, and reach every board.
func TestBlocked_IsolatingWiFi(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	one, other := c.Followers[0], c.Followers[1]
	wired, both := fleet.Without(f.Boards(), one, other), one.Hostname+" and "+other.Hostname
	told := func(when string) {
		t.Helper()
		f.AwaitWords("which path fails, "+when, wired, "etcd's connections fail between "+both)
		f.Await("no voter may fail, "+when, f.Boards(), mayFail(0))
		f.AwaitDoctor("the cause, "+when, f.Boards(), both+" do not reach each other", "client isolation", " 1 broken")
	}
	f.DropLarge(one.Index, other.Index, 0)
	told("after they have met")
	for _, b := range c.Followers {
		b.PowerCut()
		f.Start(b)
		f.Await("it votes again", f.Pick(b.Index), outside.WhySays("runs as a voter and the cluster has a quorum"))
	}
	f.Await("they do not know each other", c.Followers, outside.SeesAlive(3))
	told("when they have never met")
	f.Show("on an isolating Wi-Fi", f.Boards()...)
	leader := f.Pick(c.Leader.Index)
	f.Must(c.Leader, "agent", "service", "restart", "--no-wait")
	waits := outside.WhySays("it waits, because etcd's connections have failed between " + both)
	f.Await("the wired voter does not restart", leader, waits)
	f.Throughout("it keeps waiting", 5*time.Second, leader, waits)
	f.Heal()
	f.Within(fleet.UntilTold).Await("it has restarted", leader, outside.SaysNothingOf("restart requested"))
	f.Within(fleet.UntilTold).Await("all is well", f.Boards(), outside.MayFail(1),
		outside.SaysNothingOf("connections fail"))
	f.AwaitDoctor("that all paths are open", f.Boards(), "4 boards reach each other's ports")
}

// TestBlocked_OwnCable pulls a voter's cable for so long that the other voters' badges call it unreached. Neither that
// board nor, when it is back, any other may blame a port.
func TestBlocked_OwnCable(t *testing.T) {
	testtier.Long(t)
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
		outside.SaysNothingOf("connections fail"))
}
