package probe

import (
	"cmp"
	"maps"
	"slices"

	"muster/bootstrap"
)

const (
	// span is how many neighbours a board probes on each side in the ring of board IDs. Up to nine boards all probe
	// each other. In larger fleets each still has eight witnesses, and the work grows only with the number of boards.
	span = 4
	// membersPerStandby bounds the members' TLS handshakes in larger fleets. Two tell a standby's own firewall from a
	// member's.
	membersPerStandby = 2
)

// neighbours returns the boards whose gossip ports this board probes: its living neighbours, and the boards that are
// gone from its part of the ring.
func neighbours(s bootstrap.State) []bootstrap.Peer {
	all := slices.DeleteFunc(slices.Clone(s.Peers), func(p bootstrap.Peer) bool { return p.Left })
	slices.SortFunc(all, func(a, b bootstrap.Peer) int { return cmp.Compare(a.ID, b.ID) })
	gone := slices.DeleteFunc(around(s.Self.ID, all), func(p bootstrap.Peer) bool { return p.Alive })
	living := slices.DeleteFunc(all, func(p bootstrap.Peer) bool { return !p.Alive })
	return append(around(s.Self.ID, living), gone...)
}

// countsLoss reports whether lost packets are counted on the path to the i-th neighbour. That takes dozens of
// datagrams, so in a larger fleet each board counts two paths, and is the end of four.
func countsLoss(s bootstrap.State, i int) bool {
	living := 0
	for _, p := range s.Peers {
		if p.Alive && !p.Left {
			living++
		}
	}
	return living <= 2*span || i < 2
}

// around returns the span boards before and after an ID, in a ring that is sorted by ID.
func around(id string, ring []bootstrap.Peer) (near []bootstrap.Peer) {
	if len(ring) <= 2*span {
		return slices.Clone(ring)
	}
	at := place(id, ring)
	for i := at - span; i < at+span; i++ {
		near = append(near, ring[(i+len(ring))%len(ring)])
	}
	return near
}

// place counts the boards with a lower ID.
func place(id string, boards []bootstrap.Peer) (n int) {
	for _, p := range boards {
		if p.ID < id {
			n++
		}
	}
	return n
}

// memberPorts returns the etcd ports that a requested connectivity check probes: those of the background probes, of
// which a standby in a larger fleet takes a few client ports.
func memberPorts(s bootstrap.State) map[bootstrap.Port]string {
	ports := bootstrap.PortsToTry(s)
	if s.Etcd.Proc == bootstrap.ProcRunning || len(s.Peers) <= 2*span {
		return ports
	}
	maps.DeleteFunc(ports, func(_ bootstrap.Port, url string) bool { return !servesClients(s, url) })
	all, few := slices.SortedFunc(maps.Keys(ports), bootstrap.Port.Compare), map[bootstrap.Port]string{}
	for i := range min(len(all), membersPerStandby) {
		port := all[(place(s.Self.ID, s.Peers)+i)%len(all)]
		few[port] = ports[port]
	}
	return few
}

func servesClients(s bootstrap.State, url string) bool {
	return slices.ContainsFunc(s.Peers, func(p bootstrap.Peer) bool { return p.ClientURL == url })
}
