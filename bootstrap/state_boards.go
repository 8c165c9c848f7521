package bootstrap

import (
	"fmt"
	"slices"
)

// memberPeer returns the peer whose gossip metadata shows the member, or nil.
func memberPeer(s State, member string) *Peer {
	for i, p := range s.Peers {
		if p.Member == member && p.Cluster == s.Disk.Cluster && member != "" {
			return &s.Peers[i]
		}
	}
	return nil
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

// lowChurn reports whether few boards, not counting but, have come or gone within churnWindow. After a mains cut
// nothing is replaced until all boards have had time to return.
func lowChurn(s State, but string) bool {
	boards := map[string]bool{}
	for _, m := range s.Moves {
		if m.Board != but && s.Now.Sub(m.At) < churnWindow {
			boards[m.Board] = true
		}
	}
	return len(boards) < max(2, (len(s.Peers)+1)/4)
}

// lostDisk reports whether a member's host is alive without the member's data: in another life or under another ID. It
// concludes nothing from an ID that two boards show.
func lostDisk(s State, o MemberHost) bool {
	if o.Board == s.Self.ID {
		return o.Life != s.Self.Life && s.Shadow == "" && !s.duplicated(o.Board)
	}
	if slices.Contains(s.Self.Was, o.Board) {
		return true
	}
	return slices.ContainsFunc(s.Peers, func(p Peer) bool {
		if !p.Alive {
			return false
		}
		if p.Was == o.Board {
			// The machine now runs under another ID, so the board that had the member will not return.
			return true
		}
		if p.ID != o.Board {
			return false
		}
		if p.Life == "" || p.Life == o.Life {
			// Only a different incarnation shows that the board has started over, and an unknown one shows nothing.
			return false
		}
		// The other incarnation may belong to a second board with the same ID.
		return !s.duplicated(p.ID)
	})
}

// hostOf returns the board and life that started a member, or that the member was added for.
func hostOf(s State, member string) (MemberHost, bool) {
	if s.Disk.Member == member && member != "" {
		return MemberHost{Member: member, Board: s.Self.ID, Life: s.Self.Life}, true
	}
	for _, o := range s.MemberHosts {
		if o.Member == member {
			return o, true
		}
	}
	for _, p := range s.Peers {
		if p.Member == member && member != "" && p.Life != "" {
			return MemberHost{Member: member, Board: p.ID, Life: p.Life}, true
		}
	}
	if s.Seat.Member == member && member != "" {
		return MemberHost{Member: s.Seat.Member, Board: s.Seat.Board, Life: s.Seat.Life}, true
	}
	if s.Plan != nil {
		for _, f := range s.Plan.Founders {
			if id, _ := s.Plan.MemberID(f.Board); FormatID(id) == member {
				return MemberHost{Member: member, Board: f.Board, Life: f.Life}, true
			}
		}
	}
	return MemberHost{}, false
}

func boardOf(s State, member string) string {
	o, _ := hostOf(s, member)
	return o.Board
}

// offeredTo returns the board for which another leader added a member that has not started yet, or "".
func offeredTo(s State, member string) string {
	for _, leader := range s.Peers {
		life := leader.Seat.Life
		if leader.Seat.Member != member || life == "" {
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

// Present drops the dead peers whose machines are alive under another ID, so that nobody waits for them.
func Present(peers []Peer) []Peer {
	return slices.DeleteFunc(slices.Clone(peers), func(gone Peer) bool {
		return !gone.Alive && slices.ContainsFunc(peers, func(p Peer) bool { return p.Alive && p.Was == gone.ID })
	})
}
