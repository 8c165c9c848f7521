package bootstrap

import (
	"fmt"
	"slices"
	"time"
)

// twinLately is how long nothing irreversible rests on what is seen of a board ID that
// two boards showed: one of the two may only be restarting.
const twinLately = 10 * time.Minute

// otherCluster is a living peer that holds data of another cluster than id.
func otherCluster(s State, id string) *Peer {
	for i, p := range s.Peers {
		if p.Alive && p.Cluster != "" && p.Cluster != id {
			return &s.Peers[i]
		}
	}
	return nil
}

// rival is a living peer that works in another cluster. An old card that only
// holds data of one is not a rival.
func rival(s State) *Peer {
	for i, p := range s.Peers {
		if p.Alive && p.Healthy && p.Cluster != "" && s.Disk.Cluster != "" && p.Cluster != s.Disk.Cluster {
			return &s.Peers[i]
		}
	}
	return nil
}

// namesake is another living board that shows the ID on this board's disk, seen by one that
// gossips under the ID of its hardware; nil: none does.
func namesake(s State) *Peer {
	if p := peerByID(s.Peers, s.Self.ID); p != nil && p.Alive {
		return p
	}
	return nil
}

// bearer is another living board that shows the member on this board's disk as its own; nil: none does.
func bearer(s State) *Peer {
	for i, p := range s.Peers {
		if p.Alive && p.Member != "" && p.Member == s.Disk.Member {
			return &s.Peers[i]
		}
	}
	return nil
}

// livesElsewhere names the living board that has the ID or runs the member on this disk; "" none is
// seen.
func livesElsewhere(s State) string {
	if s.Shadow != "" {
		return "another living board at " + s.Shadow + " has the board ID of this data"
	}
	if s.unheard() {
		return "another board was just seen with the board ID of this data, and may only use another secret by now"
	}
	if p := namesake(s); p != nil {
		return fmt.Sprintf("%s at %s lives, and has the board ID of this data", p.Name, p.Address)
	}
	if p := bearer(s); p != nil {
		return fmt.Sprintf("%s at %s lives, and has the member of this data", p.Name, p.Address)
	}
	if s.Cluster.known(s.Now) && s.Cluster.ID == s.Disk.Cluster && !s.Cluster.lists(s.Disk.Member) {
		return "the quorum does not list the member of this data any more"
	}
	return ""
}

// unheard reports whether another board with this one's ID may be there still, though it is not seen any more: it may
// use a secret already that this board does not understand yet.
func (s State) unheard() bool {
	return s.Secret.Epoch.Open() && !s.Parted.IsZero() && s.Now.Sub(s.Parted) < lent
}

// doubled reports whether two boards show, or lately showed, a board's ID, or that one of them
// says so: which of them is seen at an instant says nothing of the other.
func (s State) doubled(board string) bool {
	if p := peerByID(s.Peers, board); p != nil {
		return s.shownTwice(*p)
	}
	return s.shownTwice(Peer{ID: board})
}

// shownTwice is doubled for a peer that is at hand.
func (s State) shownTwice(p Peer) bool {
	at := s.Twins[p.ID]
	return !at.IsZero() && s.Now.Sub(at) < twinLately || p.Alive && p.Twin
}

// memberPeer is the board that runs a member, by its own badge.
func memberPeer(s State, member string) *Peer {
	for i, p := range s.Peers {
		if p.Member == member && p.Cluster == s.Disk.Cluster && member != "" {
			return &s.Peers[i]
		}
	}
	return nil
}

// Healthy reports whether clients can use this board's member.
func Healthy(s State) bool {
	return s.Etcd.Proc == ProcRunning && s.Etcd.Quorum == QuorumHeld && !s.Etcd.Learner
}

func living(peers []Peer) []string {
	var ids []string
	for _, p := range peers {
		if p.Alive {
			ids = append(ids, p.ID+p.Life)
		}
	}
	return ids
}

// calm reports whether not many boards came or went lately, the given one left out.
// After a mains cut nothing is replaced before everybody had the time to be back.
func calm(s State, but string) bool {
	boards := map[string]bool{}
	for _, m := range s.Moves {
		if m.Board != but && s.Now.Sub(m.At) < steady {
			boards[m.Board] = true
		}
	}
	return len(boards) < max(2, (len(s.Peers)+1)/4)
}

// Founders is how many boards were seen that may promise, this one included; those
// that are gone count too.
func Founders(o Observation) int {
	n := 1
	for _, p := range o.Peers {
		if !p.JoinOnly {
			n++
		}
	}
	return n
}

// acceptors are the living peers that can take part in founding: same terms,
// no data.
func acceptors(o Observation) []Peer {
	var out []Peer
	for _, p := range o.Peers {
		if p.Alive && !p.Data && !p.JoinOnly && p.Boards == o.Want.Boards && p.Voters == o.Want.Voters {
			out = append(out, p)
		}
	}
	return out
}

// lostDisk reports whether the board that started a member lives on without that member's data: in another life,
// or under another ID. What two boards show under one ID says nothing.
func lostDisk(s State, o Bearer) bool {
	if o.Board == s.Self.ID {
		return o.Life != s.Self.Life && !s.doubled(o.Board)
	}
	if slices.Contains(s.Self.Was, o.Board) {
		return true
	}
	return slices.ContainsFunc(s.Peers, func(p Peer) bool {
		return p.Alive && (p.Was == o.Board || p.ID == o.Board && p.Life != "" && p.Life != o.Life && !s.doubled(p.ID))
	})
}

// namesMe reports whether the plan names this board in this life. A founder that
// lost its disk is not the founder that was named.
func namesMe(s State) bool {
	f, ok := s.Plan.Founder(s.Self.ID)
	return ok && f.Life == s.Self.Life
}

func wasFounder(s State) bool {
	f, ok := s.Plan.Founder(s.Self.ID)
	return ok && f.Life != s.Self.Life
}

// bearerOf says which board started a member, in which life, or for whom it was
// added.
func bearerOf(s State, member string) (Bearer, bool) {
	if s.Disk.Member == member && member != "" {
		return Bearer{Member: member, Board: s.Self.ID, Life: s.Self.Life}, true
	}
	for _, o := range s.Bearers {
		if o.Member == member {
			return o, true
		}
	}
	for _, p := range s.Peers {
		if p.Member == member && member != "" && p.Life != "" {
			return Bearer{Member: member, Board: p.ID, Life: p.Life}, true
		}
	}
	if s.Seat.Member == member && member != "" {
		return Bearer{Member: s.Seat.Member, Board: s.Seat.Board, Life: s.Seat.Life}, true
	}
	if s.Plan != nil {
		for _, f := range s.Plan.Founders {
			if id, _ := s.Plan.MemberID(f.Board); FormatID(id) == member {
				return Bearer{Member: member, Board: f.Board, Life: f.Life}, true
			}
		}
	}
	return Bearer{}, false
}

func boardOf(s State, member string) string {
	o, _ := bearerOf(s, member)
	return o.Board
}

// nameOf is what an owner calls a member: its own name, else its board's.
func nameOf(s State, m *Member) string {
	if m.Name != "" {
		return m.Name
	}
	board := boardOf(s, m.ID)
	if board == "" {
		board = seatedIn(s, m.ID)
	}
	if board == s.Self.ID && s.Self.Name != "" {
		return s.Self.Name
	}
	if p := peerByID(s.Peers, board); p != nil && p.Name != "" {
		return p.Name
	}
	return m.ID
}

// seatedIn is the board for which another one, as steward, added a member that nobody has started yet; "" if nobody
// says.
func seatedIn(s State, member string) string {
	for _, steward := range s.Peers {
		life := steward.Seat.Life
		if steward.Seat.Member != member || life == "" {
			continue
		}
		if life == s.Self.Life {
			return s.Self.ID
		}
		for _, p := range s.Peers {
			if p.Life == life {
				return p.ID
			}
		}
	}
	return ""
}

func peerByID(peers []Peer, id string) *Peer {
	for i := range peers {
		if peers[i].ID == id {
			return &peers[i]
		}
	}
	return nil
}

// FormatID prints a member or cluster ID the way etcdctl does: hexadecimal,
// without leading zeros.
func FormatID(id uint64) string { return fmt.Sprintf("%x", id) }
