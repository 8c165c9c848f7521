package proxy

import (
	"slices"
	"time"
)

// bootTime is how long the pinned cluster may be silent because its boards start after a power cut.
const bootTime = time.Minute

// pin is the cluster to serve, with the facts that another cluster is measured against.
type pin struct {
	cluster
	revision int64    // when the proxy first served it; 0: it has not
	voters   []string // host:port, as last listed
	left     []string // the IDs of the clusters that were pinned before, and never are again
}

// firstPin chooses between the directory's cluster and the remembered one. Within a generation the directory wins,
// unless the proxy has left its cluster: the owner has founded the fleet anew, and issued the certificate again.
func firstPin(issued cluster, voters []string, m remembered) pin {
	p := pin{cluster: issued, voters: voters, left: m.Left}
	if m.Generation > issued.generation || slices.Contains(m.Left, issued.id) {
		p.cluster = clusterOf(m.Fleet)
	}
	if p.id != "" && m.Served.Cluster == p.id {
		p.revision, p.voters = m.Served.Revision, m.Served.Voters
	}
	return p
}

// next returns the pin after the latest answers. The pinned cluster stays while it answers, or while two others could
// replace it. silent is the time since it last served, and boards are the addresses known to be the fleet's.
func (p pin) next(all answers, silent time.Duration, boards []string) pin {
	var best answer
	disputed := false
	for _, a := range all {
		switch {
		case a.err != nil:
		case a.cluster == p.cluster:
			return p.serving(a, all)
		case p.id == "":
			best, disputed = a, disputed || best.at != "" && best.cluster != a.cluster
		case !p.precedes(a) || !p.replacedBy(a, silent, boards):
		case a.cluster.generation > best.cluster.generation:
			best, disputed = a, false
		case a.cluster.generation == best.cluster.generation && a.cluster != best.cluster:
			disputed = true
		}
	}
	if best.at == "" || disputed {
		return p
	}
	moved := pin{cluster: best.cluster, left: p.left}
	if p.id != "" {
		moved.left = append(slices.Clip(p.left), p.id)
	}
	return moved.serving(best, all)
}

// serving notes that the pinned cluster has given answer a.
func (p pin) serving(a answer, all answers) pin {
	if p.revision == 0 {
		p.revision = a.revision
	}
	_, p.voters = all.members(p.cluster)
	return p
}

// precedes reports whether the cluster that answers is later than the pinned one. Two restores of one snapshot have the
// same generation, but a restore takes its first revision from the clock.
func (p pin) precedes(a answer) bool {
	if a.cluster.generation != p.generation {
		return a.cluster.generation > p.generation
	}
	return p.generation > 1 && p.revision > 0 && a.revision > p.revision && !slices.Contains(p.left, a.cluster.id)
}

// replacedBy reports whether a later cluster has taken the place of the silent pinned one, and is no trial of a backup
// on a spare board. It has if it runs where a voter ran. Otherwise the voters get time to return, and it must run on a
// board of the fleet, or be as large.
func (p pin) replacedBy(a answer, silent time.Duration, boards []string) bool {
	runsOn := func(addresses []string) bool {
		return slices.ContainsFunc(addresses,
			func(at string) bool { return at == a.at || slices.Contains(a.voters, at) })
	}
	return runsOn(p.voters) || silent >= bootTime && (runsOn(boards) || len(a.voters) >= len(p.voters))
}
