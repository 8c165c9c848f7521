package bootstrap

import (
	"slices"
	"time"
)

const (
	// servedAfter is how long a member must have had a leader to be over a kill. It may have one while it replays the
	// entry that kills it.
	servedAfter = 30 * time.Second
	// starvedFor is how long a kill explains a missing quorum. A board near its limit crawls for minutes before the
	// next.
	starvedFor = 10 * time.Minute
)

// Starvation tracks a member from a kill for lack of memory until it serves again.
type Starvation struct {
	Lasts bool      `json:"Lasts"`
	Led   time.Time `json:"Led"` // since when it has had a leader again
}

func (s State) watchStarvation(prev State) State {
	killed := s.Etcd.OutOfMemory
	if killed.After(prev.Etcd.OutOfMemory) {
		s.Starvation = Starvation{Lasts: true}
	}
	s.Starvation.Led = since(s.Starvation.Led, s.Now, s.Starvation.Lasts && s.Etcd.Quorum == QuorumHeld)
	if lasts(s.Starvation.Led, s.Now, servedAfter) || lasts(killed, s.Now, starvedFor) || !s.Etcd.Ended.Equal(killed) {
		s.Starvation = Starvation{}
	}
	return s
}

// starvedQuorum names the starving voters, if enough voters are on for a quorum, but too few without them.
func starvedQuorum(s State) (names []string) {
	if !s.Starvation.Lasts && !slices.ContainsFunc(s.Peers, func(p Peer) bool { return p.Starved }) {
		return nil
	}
	members, others, named := latestMembers(s), 0, BoardNames(s)
	for _, m := range members {
		board := boardOf(s, m.ID)
		switch p, own := peerByID(s.Peers, board), m.ID == s.Disk.Member; {
		case m.Learner, !own && (p == nil || !p.Alive || p.Member != m.ID):
		case own && s.Starvation.Lasts, !own && p.Starved:
			names = append(names, named[board])
		default:
			others++
		}
	}
	if half := voterCount(members) / 2; others > half || others+len(names) <= half {
		return nil
	}
	slices.Sort(names)
	return names
}
