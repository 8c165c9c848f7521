package bootstrap

import (
	"fmt"
	"slices"

	"muster/internal/blame"
)

// portFault is a lasting network fault, attributed to a board.
type portFault struct {
	board   string
	trouble string
	member  bool // it affects the board's member, and not only its gossip or its clients
}

// portFaults attributes the ports that stay unreachable, for this board or for those that told it.
func portFaults(s State) []portFault {
	all, _ := probedFaults(s)
	for _, port := range s.Unreached {
		if p := peerByID(s.Peers, port.Board); p != nil && p.Alive && s.Etcd.Proc == ProcRunning {
			// A path that fails both ways costs one member, and this board has already counted the other end.
			counted := slices.ContainsFunc(all, func(f portFault) bool { return f.board == p.ID && f.member })
			all = append(all, portFault{s.Self.ID, port.trouble(), !counted})
		}
	}
	for _, port := range s.Admitted {
		if p := peerByID(s.Peers, port.Board); p != nil && p.Alive {
			all = append(all, portFault{p.ID, port.outgoingTrouble(), port.Number == peerPort(*p)})
		}
	}
	return all
}

// probedFaults attributes the failures of this board's probes. A board that reaches nobody has the fault itself; own
// are the etcd ports for which that holds.
func probedFaults(s State) (all []portFault, own []Port) {
	if len(s.Shut) == 0 {
		return nil, nil
	}
	for _, path := range probedPaths {
		links, lasting := path.links(s)
		if faults, _ := blame.Locate(links); len(lasting) > 0 && len(faults) > 0 && faults[0].Outgoing {
			all = append(all, portFault{s.Self.ID, lasting[0].outgoingTrouble(), path.raft})
			if path.loss != LossUDP { // both ends notice lost datagrams
				own = append(own, Port{s.Self.ID, lasting[0].Number, path.loss})
			}
			continue
		}
		for _, port := range lasting {
			all = append(all, portFault{port.Board, port.trouble(), port.Loss != LossUDP})
		}
	}
	return all, own
}

// links returns what the probes show now, and the ports that have failed for long enough to be reported.
func (path probedPath) links(s State) (links []blame.Link[string], lasting []Port) {
	for _, p := range s.Peers {
		if !p.Alive || path.loss != LossUDP && !s.runsInCluster(p) {
			continue
		}
		port := Port{p.ID, path.number(p), path.loss}
		l := blame.Link[string]{From: s.Self.ID, To: p.ID, Kind: path.kind, Port: port.Number}
		if slices.Contains(s.Blocked, port) {
			l.Result = blame.Blocked
		} else if path.loss != LossUDP { // gossip probes one board at a time, so its failures add up slowly
			l.Result = blame.Open
		}
		links = append(links, l)
		if lasts(s.Shut[port], s.Now, blockedFor) {
			lasting = append(lasting, port)
		}
	}
	return links, lasting
}

// outgoingTrouble words the fault of a board that reaches this port nowhere.
func (p Port) outgoingTrouble() string {
	if p.Loss == LossAll {
		return fmt.Sprintf("cannot reach TCP %d", p.Number)
	}
	return p.trouble()
}

func (p Port) trouble() string {
	switch p.Loss {
	case LossUDP:
		return fmt.Sprintf("UDP %d blocked", p.Number)
	case LossLarge:
		return "large packets lost"
	}
	return fmt.Sprintf("TCP %d blocked", p.Number)
}

// Unreachable returns, by board ID, the etcd ports that this board blames on other members. It tells them, because a
// board cannot notice that its own firewall drops connections. Standbys stay quiet: there may be hundreds.
func Unreachable(s State) map[string][]Port {
	if s.Etcd.Proc != ProcRunning || len(s.Shut) == 0 {
		return nil
	}
	faults, all := portFaults(s), map[string][]Port{}
	for port, at := range s.Shut {
		if lasts(at, s.Now, blockedFor) && slices.Contains(faults, portFault{port.Board, port.trouble(), true}) {
			all[port.Board] = append(all[port.Board], port)
		}
	}
	for _, ports := range all {
		slices.SortFunc(ports, Port.Compare)
	}
	return all
}

// Admissions returns, for each living board, the etcd ports that this board reaches on no member. Nobody else can see a
// fault on its outgoing side.
func Admissions(s State) map[string][]Port {
	if len(s.Shut) == 0 {
		return nil
	}
	_, own := probedFaults(s)
	all := map[string][]Port{}
	for _, p := range s.Peers {
		if p.Alive && len(own) > 0 {
			all[p.ID] = own
		}
	}
	return all
}
