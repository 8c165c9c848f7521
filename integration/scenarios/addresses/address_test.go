package addresses

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testtier"
)

// TestAddress_TwoBoardsAtOne starts a board at the address of a voter, as a static address in the range of a DHCP
// server does.
func TestAddress_TwoBoardsAtOne(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	late := f.Board(4)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3}, f.Pick(1, 2, 3)...)
	taken := c.Followers[0]
	w := f.Write(c.Leader, c.Followers[1])
	late.SetAddress(fleet.Prefix(taken.Address() + "/16"))
	f.Join(p.YAML(), late)
	says := outside.Says(taken.Address(), "give each board a unique IP address")
	// The network delivers to one of the two at a time, for as long as it likes. The other one is cut off, and cannot
	// know why. Who sees both depends on that.
	one := func(on ...*boards.Board) func(context.Context) error {
		return func(ctx context.Context) (err error) {
			for _, b := range on {
				var seen outside.Status
				if seen, err = fleet.View(ctx, b); err == nil {
					err = says([]outside.Status{seen})
				}
				if err == nil {
					return nil
				}
			}
			return err
		}
	}
	f.Within(2*fleet.Patience).Eventually("a board with an address of its own says it", one(c.Leader, c.Followers[1]))
	f.Within(2*fleet.Patience).Eventually("one of the two says it", one(late, taken))
	f.AwaitDoctor("which address is used twice", []*boards.Board{c.Leader}, taken.Address())
	late.SetAddress(fleet.Prefix("10.77.3.4/16"))
	f.Within(2*fleet.Patience).Await("all are well", f.Boards(), outside.Settled(3, 1))
	w.Stop()
	f.SameData(c.Leader)
}

// stays wants every board to say the address that it began with, for the time given, and its member to be listed there.
func (m *mover) stays(span time.Duration) {
	m.T.Helper()
	m.Throughout("no board moves", span, m.Boards(), fleet.AtTheirAddresses(m.Boards()))
	mustNeverHaveMoved(m.Fleet)
	m.settle()
	m.end()
}

// mustNeverHaveMoved reads it from the logs: no move is too short to be found there.
func mustNeverHaveMoved(f *fleet.Fleet) {
	f.T.Helper()
	for _, b := range f.Boards() {
		for line := range strings.Lines(b.Log()) {
			if strings.Contains(line, "selected this board's IP address") && strings.Contains(line, " before=") {
				f.T.Errorf("board %d moved: %s", b.Index, line)
			}
		}
	}
}

// TestAddress_ServiceAddressOnLoOfAllBoards puts one address on every board, as anycast and direct server return do, in
// a network that network.cidr includes.
func TestAddress_ServiceAddressOnLoOfAllBoards(t *testing.T) {
	m := newMoverOf(fleet.New(t, 4), fleet.Profile{CIDR: "10.0.0.0/8"})
	for _, b := range m.Boards() {
		b.IP("addr add 10.77.0.100/32 dev lo")
	}
	m.Throughout("no board moves", 3*time.Second, m.Boards(), fleet.AtTheirAddresses(m.Boards()))
	m.Followers[0].PowerCut()
	m.Start(m.Followers[0])
	m.settle()
	m.stays(2 * time.Second)
}

// TestAddress_FloatingOneWhileTheLeaseIsGone has a service address on a board whose DHCP client takes the board's own
// one away and puts it back.
func TestAddress_FloatingOneWhileTheLeaseIsGone(t *testing.T) {
	m := newMover(t)
	b := m.Leader
	b.IP("addr add 10.77.0.100/32 dev eth0")
	own := fleet.Prefix(b.Address() + "/16")
	for range 2 {
		b.IP("addr del "+own.String()+" dev eth0", "route replace default via 10.77.0.1 dev eth0 onlink")
		m.Await("the board misses its address", []*boards.Board{b}, outside.Reports("address/lacking"))
		b.IP("addr add "+own.String()+" dev eth0", "route replace default via 10.77.0.1")
	}
	m.stays(2 * time.Second)
}

// TestAddress_FloatingOneInIPv6 has a newer address on eth0, which goes on to another board. Each board's own is a host
// prefix too, as from DHCPv6.
func TestAddress_FloatingOneInIPv6(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	for i, b := range f.Boards() {
		b.SetAddress6(fleet.Prefix(fmt.Sprintf("fd77::%x/128", 11+i)))
		b.IP("route add fd77::/64 dev eth0")
	}
	_, c := f.Found(fleet.Profile{Cluster: "six", Boards: 3, Voters: 3, Seeds: []string{`"fd77::b"`},
		CIDR: "fd77::/64"})
	w := f.WriteTo(c.Leader, f.MemberURLs(t.Context(), c.Leader))
	f.Eventually("writes flow", w.Reaches(fleet.Flow))
	where := func(views []outside.Status) error {
		for i, s := range views {
			if want := fmt.Sprintf("fd77::%x", 11+i); s.Address() != want {
				return fmt.Errorf("%s says that it is at %q, want %s", s.Board.Name, s.Address(), want)
			}
		}
		return nil
	}
	for _, b := range []*boards.Board{c.Leader, c.Followers[0]} {
		b.IP("addr add fd77::100/128 dev eth0 nodad")
		f.Throughout("no board moves", 2*time.Second, f.Boards(), where)
		b.PowerCut()
		f.Start(b)
		f.Await("it is where it was after a restart", f.Boards(), outside.Settled(3, 0), where)
		b.IP("addr del fd77::100/128 dev eth0")
	}
	w.Stop()
	mustNeverHaveMoved(f)
	f.SameData(c.Leader)
}

// TestAddress_FromSLAACToDHCPv6 has the router end the boards' addresses in its subnet, and lease host prefixes instead.
func TestAddress_FromSLAACToDHCPv6(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3)
	for i, b := range f.Boards() {
		b.SetAddress6(fleet.Prefix(fmt.Sprintf("fd77::%x/64", 11+i)))
	}
	_, c := f.Found(fleet.Profile{Cluster: "six", Boards: 3, Voters: 3, CIDR: "fd77::/64"})
	for i, b := range f.Boards() {
		b.IP(fmt.Sprintf("addr add fd77::1:%x/128 dev eth0 nodad valid_lft 3600 preferred_lft 3600", 11+i),
			fmt.Sprintf("addr del fd77::%x/64 dev eth0", 11+i), "route replace fd77::/64 dev eth0")
	}
	f.Await("the cluster works at the leased addresses", f.Boards(), func(views []outside.Status) error {
		for i, s := range views {
			if want := fmt.Sprintf("fd77::1:%x", 11+i); s.Address() != want {
				return fmt.Errorf("%s says that it is at %q, want %s", s.Board.Name, s.Address(), want)
			}
		}
		return nil
	}, outside.Settled(3, 0))
	f.SameData(c.Leader)
}

// TestAddress_CableOutBesideContainerBridges pulls a board's cable while the networks of its containers lie in
// network.cidr.
func TestAddress_CableOutBesideContainerBridges(t *testing.T) {
	testtier.Long(t)
	m := newMoverOf(fleet.New(t, 4), fleet.Profile{CIDR: "10.0.0.0/8"})
	for _, b := range m.Boards() {
		b.IP("link add cni0 type bridge", "link add pod0 type veth peer name pod1", "link set pod0 master cni0 up",
			"link set pod1 up",
			fmt.Sprintf("addr add 10.244.%d.1/24 dev cni0", b.Index), "link set cni0 up",
			"link add flannel.1 type vxlan id 1 dstport 8472 dev eth0",
			fmt.Sprintf("addr add 10.244.%d.0/32 dev flannel.1", b.Index), "link set flannel.1 up")
	}
	b := m.Leader
	b.Unplug()
	m.Await("the board misses its address", []*boards.Board{b}, outside.Says("belongs to a container network"))
	m.Throughout("it does not move there", 3*time.Second, []*boards.Board{b},
		fleet.AtTheirAddresses([]*boards.Board{b}))
	b.Plug()
	m.stays(2 * time.Second)
}

// TestAddress_WiFiInTheSameSubnet moves a board to its Wi-Fi when its cable is pulled, and back.
func TestAddress_WiFiInTheSameSubnet(t *testing.T) {
	m := newMover(t)
	b := m.Followers[0]
	home := b.Address()
	b.AddInterface("wlan0", fleet.Prefix("10.77.9.9/16"), 600)
	m.Throughout("a second card moves nothing", time.Second, m.Boards(), fleet.AtTheirAddresses(m.Boards()))
	b.Unplug()
	m.Await("it is reached by Wi-Fi", []*boards.Board{b}, outside.AddressIs("10.77.9.9"))
	m.AwaitMembers("its member is there", m.Standbys[0], fleet.SameIDs(m.before), fleet.VotersAre(3))
	b.Plug()
	m.Await("it is back at its cable", []*boards.Board{b}, outside.AddressIs(home))
	m.settle()
	m.end()
}

// TestAddress_OfADeadBoard starts new boards at the addresses of a standby and of a voter that have just died.
func TestAddress_OfADeadBoard(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 6)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3}, f.Pick(1, 2, 3, 4)...)
	for i, dead := range []*boards.Board{c.Standbys[0], c.Followers[0]} {
		successor, at, votes := f.Board(5+i), dead.Address(), i == 1
		dead.Unplug()
		dead.PowerCut()
		successor.SetAddress(fleet.Prefix(at + "/16"))
		f.Join(p.YAML(), successor)
		gone := diagnosis.Blames(dead, "gone/address-passed-on", successor.Hostname, at)
		// The others may answer the new board at the dead one's MAC address, and then find it by their own next query.
		f.Within(time.Minute+fleet.Patience).Eventually("the doctor says who has the address", func(ctx context.Context) error {
			d, err := fleet.Doctor(ctx, c.Leader)
			if err != nil {
				return err
			}
			conflict := slices.ContainsFunc(d.Findings, func(x outside.Finding) bool {
				return x.Check == "address/shared" && x.Cause != "address/perhaps-passed-on" || x.Grade == "broken" && !votes
			})
			if conflict {
				t.Errorf("the doctor finds a conflict: %+v", d)
			}
			return gone(d)
		})
		if votes {
			diagnosis.Await(f.Within(fleet.UntilTold), "so on the new board too", f.Pick(successor.Index), gone, diagnosis.Count("broken", 1))
		}
	}
}

// TestAddress_OfADeadVoterGoesToAnother has a voter answer at the client URL of a dead one, as after the failover of a
// virtual IP.
func TestAddress_OfADeadVoterGoesToAnother(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	dead, successor := c.Followers[0], c.Followers[1]
	at := dead.Address()
	boards.Vanish(dead)
	successor.SetAddress(fleet.Prefix(at + "/16"))
	c.Leader.IP("neigh flush dev eth0")
	left := []*boards.Board{successor, c.Leader}
	f.Await("the voter has moved", left, fleet.AtTheirAddresses(left))
	f.Eventually("and serves there", f.Accepts(successor, "a", "b"))
	for _, b := range left {
		terminal.At(f, b).Says("agent status -v | tr -s ' '", 0, "State: running",
			"Writes still work, but "+dead.Hostname+" is ", "voter no ? https://"+at+":")
	}
}
