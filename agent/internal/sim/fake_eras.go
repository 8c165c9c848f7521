package sim

import (
	"fmt"
	"slices"

	"muster/bootstrap"
)

func eraOf(term int) uint64 { return bootstrap.Era(uint64(term)) }

// positionAt is the entry of a log with that index; zero if there is none.
func (d *dir) positionAt(index int) bootstrap.LogPosition {
	if index = min(index, len(d.log)); index == 0 {
		return bootstrap.LogPosition{}
	}
	return bootstrap.LogPosition{Term: uint64(d.log[index-1].term), Index: uint64(index)}
}

// history is where the log stands among the eras of its cluster. The revision of the keys is one more than the puts.
func (d *dir) history() bootstrap.History {
	h := bootstrap.History{Cluster: d.cluster, Member: d.member, Last: d.positionAt(len(d.log)),
		Commit: d.positionAt(d.commit)}
	revision := int64(1)
	for i, e := range d.log {
		if i > 0 && eraOf(e.term) != eraOf(d.log[i-1].term) {
			h.Branches = append(h.Branches, bootstrap.Branch{Cluster: d.cluster, Era: eraOf(e.term), From: d.positionAt(i),
				Revision: revision})
		}
		if e.kind == entryPut {
			revision++
		}
		if e.kind == entryPut && i >= d.commit {
			h.Unsure = d.positionAt(i + 1)
		}
	}
	return h
}

// vote is one that a server gave to a log of an era that it trusts.
type vote struct {
	term      int
	candidate string
}

// votesFor is the real child's era guard, at a vote.
func (s *server) votesFor(c *server, term int) {
	if slices.Contains(s.trusted, bootstrap.Era(c.dir.positionAt(len(c.dir.log)).Term)) {
		s.voted = vote{term, c.id}
	}
}

// admits is the real child's era guard, when it meets a leader.
func (s *server) admits(l *server) bool {
	era := eraOf(l.dir.term)
	if s != l && s.voted != (vote{l.dir.term, l.id}) && len(s.trusted) > 0 && !slices.Contains(s.trusted, era) {
		return false
	}
	if len(s.trusted) != 1 || s.trusted[0] != era {
		s.trusted = []uint64{era}
	}
	return true
}

// branch is called before a leader commits. If its log lacks committed entries, the history forks. One old card may
// cause that once; the writes that are lost by it are stranded.
func (f *fabric) branch(l *server) {
	p := f.pastOf(l.dir.cluster)
	if !p.mayFork || l.dir.positionAt(p.index) == (bootstrap.LogPosition{Term: uint64(p.indexTerm), Index: uint64(p.index)}) &&
		p.holds(l.dir) {
		return
	}
	p.mayFork, p.forked, p.at, p.term = false, true, 0, 0
	var kept []int
	for i, e := range l.dir.log {
		if e.kind == entryPut && slices.Contains(p.acked, e.put) {
			kept, p.at, p.term = append(kept, e.put), i+1, e.term
		}
	}
	p.stranded = slices.DeleteFunc(p.acked, func(n int) bool { return slices.Contains(kept, n) })
	p.acked, p.list, p.index = kept, l.list, l.applied
	clear(p.reach)
}

// checkShared holds a follower against its leader: their logs agree up to the entry in which their terms agree.
func (f *fabric) checkShared(l, s *server, upTo int) {
	if f.pastOf(l.dir.cluster).forked && !slices.Equal(l.dir.log[:upTo], s.dir.log[:upTo]) {
		f.broken(fmt.Sprintf("rule 1: member %s follows %s, and their histories differ under the same terms", s.id, l.id))
	}
}
