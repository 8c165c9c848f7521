package addresses

import (
	"fmt"
	"os"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestAddress_BeaconsBesideTemporaryAddresses has boards with IPv6 alone and privacy extensions, and no seeds. They must
// find each other at first, and again when the provider changes the prefix.
func TestAddress_BeaconsBesideTemporaryAddresses(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	at := func(prefix string, b *boards.Board) string { return fmt.Sprintf("%s::%d", prefix, b.Index) }
	announce := func(prefix string) {
		for _, b := range f.Boards() {
			b.IP("addr flush dev eth0 scope global", "addr add "+at(prefix, b)+"/64 dev eth0 nodad mngtmpaddr",
				"route replace default via fe80::1 dev eth0")
		}
	}
	await := func(prefix string) {
		for _, b := range f.Boards() {
			f.Await("it is at its lasting address", f.Pick(b.Index), outside.AddressIs(at(prefix, b)))
		}
		f.Await("three voters in "+prefix, f.Boards(), outside.Settled(3, 0))
	}
	for _, b := range f.Boards() {
		if err := b.InNetwork(func() error {
			// Without duplicate address detection the temporary address is in use before the first beacon.
			if err := os.WriteFile("/proc/sys/net/ipv6/conf/eth0/accept_dad", []byte("0"), 0); err != nil {
				return err
			}
			return os.WriteFile("/proc/sys/net/ipv6/conf/eth0/use_tempaddr", []byte("2"), 0)
		}); err != nil {
			t.Fatal(err)
		}
	}
	announce("2001:db8:1")
	f.Join(fleet.Profile{Cluster: "six", Secret: f.NewSecret(), Boards: 3, Voters: 3}.YAML(), f.Boards()...)
	await("2001:db8:1")
	f.Eventually("a write", f.Accepts(f.Board(1), "before", "kept"))
	announce("2001:db8:2")
	await("2001:db8:2")
	f.Eventually("a write in the new prefix", f.Accepts(f.Board(2), "after", "v"))
	f.MustHold(f.Board(3), "before", "kept")
}

// TestAddress_BeaconsOnTheSecondInterface selects Wi-Fi, while the kernel prefers the cable in the same subnet.
func TestAddress_BeaconsOnTheSecondInterface(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3)
	for _, b := range f.Boards() {
		b.AddInterface("wlan0", fleet.Prefix(fmt.Sprintf("10.77.9.%d/16", b.Index)), 600)
	}
	f.Join(fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 3, Voters: 3, Interface: "wlan0"}.YAML(),
		f.Boards()...)
	f.Await("three voters", f.Boards(), outside.Settled(3, 0))
}

// TestAddress_FleetLeftIPv6Meanwhile has a fleet meet by IPv6 while there is no DHCP server. One voter is off when the
// leases come. It returns at an IPv6 address that the others do not know, and gets its lease only after its boot.
func TestAddress_FleetLeftIPv6Meanwhile(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3)
	lease := func(b *boards.Board) {
		b.IP("addr add "+b.Address()+"/16 dev eth0", "route add default via "+boards.Switch)
	}
	for _, b := range f.Boards() {
		b.IP("addr flush dev eth0 to 0.0.0.0/0", "route add default via fd77::1")
	}
	f.Join(fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 3, Voters: 3}.YAML(), f.Boards()...)
	c := f.AwaitRoles("three voters on IPv6", f.Boards(), outside.Settled(3, 0))
	before, late := f.Members(c.Leader), c.Followers[0]
	stay := fleet.Without(f.Boards(), late)
	f.StopAgent(late)
	for _, b := range stay {
		lease(b)
	}
	f.Await("the others are on IPv4", stay, fleet.AtTheirAddresses(stay))
	f.Eventually("a write", f.Accepts(c.Leader, "meanwhile", "v"))
	late.SetAddress6(fleet.Prefix("fd77::99/64"))
	late.IP("route replace default via fd77::1")
	f.Start(late)
	f.Await("it looks for them by IPv6", f.Pick(late.Index), outside.AddressIs("fd77::99"))
	lease(late)
	f.Await("it has followed", f.Boards(), fleet.AtTheirAddresses(f.Boards()), outside.Settled(3, 0))
	f.AwaitMembers("with its member", c.Leader, fleet.SameIDs(before))
	f.MustHold(late, "meanwhile", "v")
}
