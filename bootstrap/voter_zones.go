package bootstrap

import (
	"cmp"
	"math"
	"slices"
)

// A zone is a group of boards that may fail together. Gossip metadata carries its number, which means the same only
// among boards with the same Preferences. The boards in no zone count as one more zone, number 0: nothing says that
// they fail independently.

// ranking is the one measure by which seats are given, moved and taken. Spread belongs to the set of voters, so a
// ranking holds that set. Each move for spread lowers the number of pairs of voters that share a zone, so moves end.
// That number is convex, so where no move lowers it, no set of voters is spread better.
//
// The zero value ignores zones and memory.
type ranking struct {
	digest  string // Want.Preferences
	voters  []zonedVoter
	partial bool // the zone of some voter is unknown
	need    MemoryNeed
	hosts   []MemberHost
}

type zonedVoter struct {
	board string
	zone  int
	alive bool
}

func rankingOf(s State) ranking {
	r := ranking{need: s.peakNeed(), hosts: s.MemberHosts}
	if s.Want.Zones == "" {
		return r
	}
	r.digest = s.Want.Preferences
	for _, m := range s.Cluster.Members {
		switch p := lastMetadata(s, m.ID); {
		case m.Learner:
		case p.Preferences == r.digest:
			r.voters = append(r.voters, zonedVoter{p.ID, p.Zone, p.Alive})
		default:
			r.partial = true
		}
	}
	return r
}

// lastMetadata returns a member's board as it was last seen, or the zero value.
func lastMetadata(s State, member string) Peer {
	if member == s.Disk.Member {
		return ownPeer(s)
	}
	return *cmp.Or(memberPeer(s, member), peerByID(s.Peers, boardOf(s, member)), &Peer{})
}

// vacated returns the ranking for the seats of the voters that are off, and for that of board.
func (r ranking) vacated(board string) ranking {
	r.voters = slices.DeleteFunc(slices.Clone(r.voters), func(v zonedVoter) bool { return !v.alive || v.board == board })
	return r
}

// amongVoters returns the ranking that chooses a voter to go. It counts zones only if all are known, or leaders with
// different profiles could pass leadership back and forth.
func (r ranking) amongVoters() ranking {
	if r.partial {
		return ranking{need: r.need, hosts: r.hosts}
	}
	return r
}

// sharing returns how many voters would share p's zone if p had a seat and other had none. An unknown zone is the
// worst.
func (r ranking) sharing(p, other Peer) (n int) {
	if r.digest != "" && p.Preferences != r.digest {
		return math.MaxInt
	}
	for _, v := range r.voters {
		if v.zone == p.Zone && v.board != p.ID && v.board != other.ID {
			n++
		}
	}
	return n
}

// spread is negative if a seat for a spreads the voters better than a seat for b.
func (r ranking) spread(a, b Peer) int { return cmp.Compare(r.sharing(a, b), r.sharing(b, a)) }

// interleave reorders sorted boards so that any number of first ones is spread best: the first board of each zone, then
// the second of each, and so on. Boards must agree on the result, so it does nothing while their profiles differ.
func interleave(s State, boards []Peer) {
	if s.Want.Zones == "" || len(preferOthers(s)) > 0 {
		return
	}
	round, taken := map[string]int{}, map[int]int{}
	for _, p := range boards {
		if round[p.ID] = taken[p.Zone]; p.Alive && !p.JoinOnly {
			taken[p.Zone]++
		}
	}
	slices.SortStableFunc(boards, func(a, b Peer) int {
		return cmp.Or(cmp.Compare(a.unfit(), b.unfit()), cmp.Compare(round[a.ID], round[b.ID]))
	})
}

const forSpread = "to spread the voters across zones"

// spreads reports whether a voter's seat goes to a board for the sake of spread.
func spreads(s State, to Peer, voter *Member) bool {
	from := lastMetadata(s, voter.ID)
	return from.unfit() == to.unfit() && rankingOf(s).spread(to, from) < 0
}
