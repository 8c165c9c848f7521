package addresses

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

func tunnelAddress(b *boards.Board) string { return fmt.Sprintf("10.8.%d.2", b.Index) }

// startVPN gives each board a tunnel that reaches no other board, with a better default route than that of eth0.
func startVPN(on ...*boards.Board) {
	for _, b := range on {
		b.IP("route add default via "+boards.Switch+" metric 100", "route del default via "+boards.Switch+" metric 0",
			"link add tun0 type veth peer name vpn0", "link set vpn0 up", "link set tun0 up",
			"addr add "+tunnelAddress(b)+"/24 dev tun0",
			fmt.Sprintf("route add default via 10.8.%d.1 metric 50", b.Index))
	}
}

// endLease takes the IPv4 address from eth0, and the default route with it.
func endLease(b *boards.Board) { b.IP("addr del " + b.Address() + "/16 dev eth0") }

// renewLease undoes endLease. The default route is worse than that of a VPN.
func renewLease(b *boards.Board) {
	b.IP("addr add "+b.Address()+"/16 dev eth0", "route add default via "+boards.Switch+" metric 100")
}

// awaitPassedOver waits until each board has tried a better address since logged, and kept its own.
func awaitPassedOver(f *fleet.Fleet, logged []int, on ...*boards.Board) {
	f.T.Helper()
	f.Eventually("the boards decide about the better address", func(context.Context) error {
		mustNeverHaveMoved(f)
		if f.T.Failed() {
			f.T.FailNow()
		}
		for _, b := range on {
			if !strings.Contains(f.LogsSince(logged)[b.Index-1], "not switching to the preferred address") {
				return fmt.Errorf("board %d has not decided", b.Index)
			}
		}
		return nil
	})
}

// TestAddress_VPN has two standbys and the default times. The VPN outlasts a power cut of all boards.
func TestAddress_VPN(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 5)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 3, AutoTiming: true})
	w, logged := f.Write(c.Voters...), f.Logged()
	startVPN(f.Boards()...)
	awaitPassedOver(f, logged, f.Boards()...)
	f.Eventually("writes go on", w.Reaches(w.Acknowledged()+fleet.Flow))

	f.PowerCut()
	logged = f.Logged()
	f.Start(c.Leader)
	awaitPassedOver(f, logged, c.Leader) // with nobody to ask
	for _, b := range fleet.Without(f.Boards(), c.Leader) {
		f.Start(b)
	}
	awaitPassedOver(f, logged, f.Boards()...)
	f.Await("all are well", f.Boards(), outside.Settled(3, 2), fleet.AtTheirAddresses(f.Boards()))
	w.Stop()
	mustNeverHaveMoved(f)
}

// TestAddress_VPNBeforeTheLease boots all boards with a tunnel and no lease, and once more while they are in their
// tunnels.
func TestAddress_VPNBeforeTheLease(t *testing.T) {
	testtier.Extended(t)
	m := newMover(t)
	m.switchOff()
	startVPN(m.Boards()...)
	for _, b := range m.Boards() {
		endLease(b)
	}
	for range 2 {
		m.PowerCut()
		for _, b := range m.Boards() {
			m.Start(b)
		}
		for _, b := range m.Boards() {
			m.Await("it names its address and the cause", []*boards.Board{b}, outside.AddressIs(tunnelAddress(b)),
				outside.Says("lost its address "+b.Address()+" ", "eth0 is up, so its DHCP lease has probably expired"))
		}
	}
	for _, b := range m.Boards() {
		renewLease(b)
	}
	m.settle()
	m.Await("the warning ends", m.Boards(), diagnosis.Lacks("address/astray", "address/lacking"))
	m.Write(m.Voters...).Stop()
	m.w.Stop()
	m.MustKeep(0, m.Boards()...)
	m.SameData(m.Leader)
}

// TestAddress_WiFiBesideAVPN pulls a cable, and puts it into a dead switch before the right one.
func TestAddress_WiFiBesideAVPN(t *testing.T) {
	testtier.Extended(t)
	m := newMover(t)
	b := m.Followers[0]
	only := []*boards.Board{b}
	startVPN(b)
	b.AddInterface("wlan0", fleet.Prefix("10.77.9.9/16"), 600)
	b.Unplug()
	b.IP("route del 10.77.0.0/16 dev eth0", "route add 10.77.0.0/16 dev eth0 metric 700")
	m.Await("it takes the address that reaches the others", only, outside.AddressIs("10.77.9.9"), outside.SeesAlive(4))
	// Wi-Fi answers for its own address alone, as on another network.
	m.Must(b, "sh", "-ec", "cd /proc/sys/net/ipv4/conf/all; echo 1 > arp_ignore; echo 2 > arp_announce")
	for _, other := range fleet.Without(m.Boards(), b) {
		other.IP("neigh flush dev eth0")
	}
	m.Split(b.Index)
	b.Plug()
	m.Throughout("it stays on Wi-Fi", 5*time.Second, only, outside.AddressIs("10.77.9.9"))
	m.Heal()
	m.Await("it is back at its cable", only, outside.AddressIs(b.Address()))
	m.settle()
	m.end()
}

// TestAddress_LostBesideIPv6 ends the lease of one board, and then of all. They meet by IPv6, and return to IPv4.
func TestAddress_LostBesideIPv6(t *testing.T) {
	testtier.Extended(t)
	m := newMover(t)
	for _, b := range m.Boards() {
		b.IP("route add default via fd77::1")
	}
	b := m.Standbys[0]
	endLease(b)
	words := []string{"lost its address " + b.Address() + " ", "DHCP lease has probably expired", "check the DHCP server"}
	m.Await("it names its address and the cause", []*boards.Board{b},
		outside.AddressIs(fmt.Sprintf("fd77::%x", 10+b.Index)), outside.Says(words...))
	m.AwaitDoctor("the same, there and on another board", []*boards.Board{b, m.Leader}, words...)

	for _, voter := range m.Voters {
		endLease(voter)
	}
	m.Within(2*fleet.Patience).Await("all meet by IPv6", m.Boards(), outside.Settled(3, 1),
		diagnosis.Lacks("address/astray", "address/lacking"), outside.Each(func(s outside.Status) error {
			if !strings.HasPrefix(s.Address(), "fd77::") {
				return fmt.Errorf("%s is at %s", s.Board.Name, s.Address())
			}
			return nil
		}))
	for _, b := range m.Boards() {
		renewLease(b)
	}
	m.settle()
	m.w.Stop()
	m.SameData(m.Leader)
}

// TestAddress_CableBesideAFirewall: a standby's firewall drops UDP, so it gossips by TCP and answers no question.
func TestAddress_CableBesideAFirewall(t *testing.T) {
	testtier.Extended(t)
	m := newMover(t)
	b := m.Followers[0]
	only := []*boards.Board{b}
	b.AddInterface("wlan0", fleet.Prefix("10.77.9.9/16"), 600)
	b.Unplug()
	b.IP("route del 10.77.0.0/16 dev eth0", "route add 10.77.0.0/16 dev eth0 metric 700")
	m.Await("it is on Wi-Fi", only, outside.AddressIs("10.77.9.9"), outside.SeesAlive(4))
	m.Standbys[0].BlockPorts("udp", 7946)
	b.Plug()
	m.Await("it is back at its cable", only, outside.AddressIs(b.Address()))
	m.Standbys[0].UnblockPorts()
	m.settle()
	m.end()
}
