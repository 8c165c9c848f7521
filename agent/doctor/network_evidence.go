package doctor

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"

	"muster/agent/control"
	"muster/internal/blame"
	"muster/internal/problem"
)

// withEvidence adds what the probes have observed to a finding about the network.
func (f fleet) withEvidence(c cause) Finding {
	x := c.Finding
	if len(c.closed) > 0 {
		x.Fault += attemptOn(c.closed)
	} else if slices.Contains([]string{"gone", "port", "cut-off", "agent"}, x.ID) {
		x.Fault += f.attempt(x.Boards)
	}
	s := f.status
	if s == nil || s.Fleet == nil || f.asker.connectivity == nil || len(f.where(f.hears)) > 1 ||
		!slices.Contains([]string{"gone", "cut-off", "address/gone", "lost-quorum"}, x.ID) {
		return x
	}
	for id, path := range f.asker.connectivity.Paths {
		// Without a quorum, the voters that this agent has never met are not listed.
		if x.ID == "lost-quorum" && id != f.asker.Board && path.Peer == control.Passed && s.Fleet.GossipPort != 0 {
			x.Fault += fmt.Sprintf(". %s can reach etcd on another voter, but cannot reach any agent on gossip port %d",
				f.asker.Name, s.Fleet.GossipPort)
			x.Remedy.Cause, x.Remedy.Steps = problem.GossipShut.Code, problem.GossipShut.Remedy(strconv.Itoa(s.Fleet.GossipPort)).Steps
			return x
		}
	}
	if words := s.Fleet.SeedWords(); words != "" {
		x.Remedy.Steps = x.Remedy.Steps.Union(problem.VotersUnfound.Remedy(words).Steps)
	}
	return x
}

// attempt describes a failed connection to one of the boards, or else from one, as a further sentence. It prefers the
// path from the asking board to the first board, because that is the one that the remedy tests.
func (f fleet) attempt(names []string) string {
	named := f.where(func(b *board) bool { return slices.Contains(names, b.Name) })
	return cmp.Or(failedAttempt(append([]*board{f.asker}, f.boards...), named), failedAttempt(named, f.boards),
		failedAttempt(named, []*board{nil}))
}

// failedAttempt describes the first failed connection between the two groups. A nil target stands for any address.
func failedAttempt(sources, targets []*board) string {
	for _, to := range targets {
		for _, from := range sources {
			if from == nil || from.connectivity == nil {
				continue
			}
			for _, a := range from.connectivity.Failed {
				if at, _ := netip.ParseAddrPort(a.To); to != nil && to.Address != at.Addr().String() {
					continue
				}
				return describeAttempt(from, to, a)
			}
		}
	}
	return ""
}

// attemptOn describes a failed connection on one of the links. The boards may have others, for example to a board that
// is off, and those would point the owner to the wrong port.
func attemptOn(links []link) string {
	for _, l := range links {
		if l.From.connectivity == nil || l.Kind == blame.GossipUDP || l.Kind == blame.LargePackets {
			continue
		}
		for _, a := range l.From.connectivity.Failed {
			if at, _ := netip.ParseAddrPort(a.To); at.Addr().String() == l.To.Address && int(at.Port()) == l.Port {
				return describeAttempt(l.From, l.To, a)
			}
		}
	}
	return ""
}

func describeAttempt(from, to *board, a control.Attempt) string {
	if to != nil {
		a.To = to.Name + " at " + a.To
	}
	if a.Route != "" {
		a.To += " through " + a.Route
	}
	return fmt.Sprintf(". %s tried to connect to %s: %s", from.Name, a.To, a.Error)
}
