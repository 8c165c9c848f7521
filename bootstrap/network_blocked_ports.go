package bootstrap

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/internal/blame"
	"muster/internal/problem"
)

// Loss is the kind of traffic that fails to reach a port.
type Loss int

// The kinds of loss. With LossLarge connections open but full-sized packets are dropped, as with a wrong MTU.
const (
	LossAll Loss = iota
	LossUDP
	LossLarge
)

// Port is a port of another board, and the kind of loss on the path to it, if any.
type Port struct {
	Board  string
	Number int
	Loss   Loss
}

// blockedFor is how long a port must fail before a warning. A restarting etcd reopens its ports within seconds, and its
// gossip metadata lags as much.
const blockedFor = 15 * time.Second

// Compare orders ports by number, then by board.
func (p Port) Compare(o Port) int {
	return cmp.Or(cmp.Compare(p.Number, o.Number), cmp.Compare(p.Board, o.Board))
}

// PortsToTry returns the ports to probe, with their URLs: those of the running members of this board's cluster.
// Standbys probe peer ports too, so that their verdicts agree with the voters'. A member also probes the voters that
// gossip does not show it.
func PortsToTry(s State) map[Port]string {
	ports := map[Port]string{}
	for _, p := range s.Peers {
		if !p.runs() || p.Cluster != ownCluster(s) {
			continue
		}
		ports[Port{Board: p.ID, Number: portNumber(p.ClientURL)}] = p.ClientURL
		ports[Port{Board: p.ID, Number: portNumber(p.PeerURL)}] = p.PeerURL
	}
	for _, r := range otherVoters(s) {
		if port, unseen := unseenPort(s, r); unseen && port.Number != 0 {
			ports[port] = r.PeerURL
		}
	}
	maps.DeleteFunc(ports, func(port Port, _ string) bool { return port.Number == 0 }) // a board without an address
	return ports
}

// runs reports whether a board is alive and runs etcd, with or without a leader.
func (p Peer) runs() bool {
	return p.Alive && p.Cluster != "" && (p.Role == "voter" || p.Role == "learner")
}

func portNumber(memberURL string) int {
	n, _ := strconv.Atoi(portOf(memberURL))
	return n
}

// watchPorts tracks since when each port of a living board has been unreachable.
func (s State) watchPorts(prev State) State {
	if s.Shut = nil; s.Self.Lacks != "" {
		return s // without a link every probe fails, and shows nothing of the port
	}
	for _, port := range s.Blocked {
		p := peerByID(s.Peers, port.Board)
		switch {
		case p == nil || !p.Alive, port.Loss != LossUDP && !p.runs():
			continue
		case p.Worst == crashWarning():
			// Its ports are closed between two runs.
			continue
		case port.Loss != LossAll && (s.Link == LinkLossy || p.lossy()):
			// Over such a link, datagrams and handshakes fail by chance.
			continue
		case port.Loss == LossLarge && p.State == DiskHangs:
			// etcd reads its certificate at each handshake.
			continue
		case port.Loss == LossLarge && prev.Shut[port].IsZero() && !p.Healthy && p.State != LostQuorum:
			// A hung etcd also accepts connections. One that reports its leader status is not hung, though it may keep
			// finding and losing a leader over such a path.
			continue
		case port.Loss == LossLarge && port.Number == clientPort(*p) && !p.Healthy:
			// etcd accepts connections of clients from its start, and answers none until it has had a leader.
			continue
		}
		if s.Shut == nil {
			s.Shut = map[Port]time.Time{}
		}
		s.Shut[port] = since(prev.Shut[port], s.Now, true)
		if port.Loss == LossAll && len(s.Unresponsive) > 0 && !lasts(prev.Shut[port], prev.Now, blockedFor) {
			// The board may be dead. Gossip probes one board at a time, so it need not be among the suspects yet.
			s.Shut[port] = s.Now
		}
	}
	return s
}

// ShutPorts returns the ports that have been unreachable for long enough to be warned of.
func ShutPorts(s State) []Port {
	return slices.DeleteFunc(slices.SortedFunc(maps.Keys(s.Shut), Port.Compare),
		func(port Port) bool { return !lasts(s.Shut[port], s.Now, blockedFor) })
}

// blockedOn names the boards whose port, selected by number, has been unreachable for blockedFor.
func (s State) blockedOn(loss Loss, number func(Peer) int) (port int, boards []string) {
	if len(s.Shut) == 0 {
		return 0, nil
	}
	for _, p := range s.Peers {
		n := number(p)
		if lasts(s.Shut[Port{p.ID, n, loss}], s.Now, blockedFor) {
			port, boards = n, append(boards, peerName(s, p))
		}
	}
	return port, boards
}

func peerPort(p Peer) int   { return portNumber(p.PeerURL) }
func clientPort(p Peer) int { return portNumber(p.ClientURL) }
func gossipPort(p Peer) int { return p.GossipPort }

const noQuorumLater = "If the leader fails, members that cannot reach each other may lose quorum"

// probedPath is one kind of this board's probes, with the warning that its failure gives, if any.
type probedPath struct {
	kind    blame.Traffic
	loss    Loss
	number  func(Peer) int
	raft    bool
	warning *problem.Kind
	effect  string // continues the sentence about the path
}

var probedPaths = []probedPath{
	{blame.LargePackets, LossLarge, peerPort, true, problem.PortLarge,
		". A tunnel, a switch or a board may have a smaller MTU than the others, which prevents etcd from working"},
	{blame.LargePackets, LossLarge, clientPort, false, nil, ""},
	{blame.PeerTCP, LossAll, peerPort, true, problem.PortPeer, " (etcd's peer port). " + noQuorumLater},
	{blame.ClientTCP, LossAll, clientPort, false, problem.PortClient,
		" (etcd's client port), so clients on this board cannot use etcd there"},
	{blame.GossipUDP, LossUDP, gossipPort, false, problem.PortGossip,
		", but TCP works. Gossip between the agents is delayed, so it takes longer to detect a failed board"},
}

// blockedPorts warns of ports that a firewall or a wrong MTU seems to block. A board that reaches all peer ports warns
// of the voters that do not.
func blockedPorts(s State) []problem.Problem {
	var all []problem.Problem
	reachesPeers := true
	for _, path := range probedPaths {
		if port, boards := s.blockedOn(path.loss, path.number); len(boards) > 0 && path.warning != nil {
			l := blame.Link[string]{Kind: path.kind, Port: port, RoundTrip: path.loss == LossUDP}
			all = append(all, path.warning.Found(l.Failure("this board", someOf(boards))+path.effect))
			reachesPeers = reachesPeers && !path.raft
		}
	}
	// As in watchPorts, no new warning begins while a board may be dead.
	if reachesPeers && (len(s.Unresponsive) == 0 || s.Warns(problem.PortPeer.ID)) {
		all = slices.Insert(all, 0, votersDisconnected(s))
	}
	return Warn(all...)
}

// MarshalText encodes a port as board:number:loss, so that Port can be a JSON map key.
func (p Port) MarshalText() ([]byte, error) {
	return fmt.Appendf(nil, "%s:%d:%d", p.Board, p.Number, p.Loss), nil
}

// UnmarshalText is the inverse of MarshalText.
func (p *Port) UnmarshalText(text []byte) error {
	parts := strings.Split(string(text), ":")
	if len(parts) != 3 {
		return fmt.Errorf("port %q is not in the form board:number:loss", text)
	}
	number, err := strconv.Atoi(parts[1])
	loss, lossErr := strconv.Atoi(parts[2])
	if err := errors.Join(err, lossErr); err != nil {
		return fmt.Errorf("invalid port %q: %w", text, err)
	}
	*p = Port{Board: parts[0], Number: number, Loss: Loss(loss)}
	return nil
}
