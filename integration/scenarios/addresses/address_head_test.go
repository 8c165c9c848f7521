package addresses

import (
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

const houseAddress = "192.168.1.20"

// foundWithHead makes the first board a head board, with its default route on a Wi-Fi where no other board is. The others
// use it as their router. It starts first, and has a firewall with only the fleet's ports.
func foundWithHead(f *fleet.Fleet, p fleet.Profile) (head *boards.Board) {
	f.T.Helper()
	head, rest := f.Board(1), f.Boards()[1:]
	head.IP("route del default", "link add wlan0 type veth peer name house0", "link set house0 up", "link set wlan0 up",
		"addr add "+houseAddress+"/24 dev wlan0", "route add default via 192.168.1.1 metric 600")
	head.Firewall("ct state established accept", "tcp dport { 2379, 2380, 7946 } accept", "udp dport { 5353, 7946 } accept")
	for _, b := range rest {
		b.IP("route replace default via " + head.Address())
	}
	p.Cluster, p.Secret, p.Boards, p.Voters, p.AutoTiming = "lab", f.NewSecret(), len(f.Boards()), 3, true
	f.Join(p.YAML(), head)
	f.Await("the head board waits for the others", f.Pick(1), outside.InState("found/waiting"))
	f.Join(p.YAML(), rest...)
	f.Await("all are on the switch", f.Boards(), outside.Settled(3, p.Boards-3), fleet.AtTheirAddresses(f.Boards()))
	return head
}

func TestAddress_HeadBoard(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	head := foundWithHead(f, fleet.Profile{})
	f.Throughout("it stays, although the others reach its Wi-Fi address", 5*time.Second, f.Pick(1),
		outside.AddressIs(head.Address()))
}
