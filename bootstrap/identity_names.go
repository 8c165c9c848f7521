package bootstrap

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// BoardNames returns a unique name for each board, by ID. The name is the host name, plus a prefix of the board ID
// where two boards share one (every Raspberry Pi is called raspberrypi). A founder keeps its name from the plan until
// its host is renamed, and no other board gets that name.
func BoardNames(s State) map[string]string {
	hosts := map[string]string{s.Self.ID: s.Self.Name}
	for _, p := range s.Peers {
		hosts[p.ID] = p.Name
	}
	out := map[string]string{}
	taken := map[string]bool{}
	if s.Plan != nil {
		for _, f := range s.Plan.Founders {
			if taken[f.Name] = true; derivedFrom(f.Name, hosts[f.Board], f.Board) {
				out[f.Board] = f.Name
			}
		}
	}
	shared := map[string]int{}
	for _, host := range hosts {
		shared[host]++
	}
	for id, host := range hosts {
		if out[id] != "" {
			continue
		}
		if host == "" || shared[host] > 1 || taken[host] {
			host = suffixed(host, id)
		}
		out[id] = host
	}
	return out
}

// derivedFrom reports whether a name in a plan is the host name, with or without a prefix of the board ID. An unknown
// host name counts as unchanged.
func derivedFrom(name, host, board string) bool {
	piece, suffixed := strings.CutPrefix(name, host+"-")
	return host == "" || name == host || name == board || suffixed && strings.HasPrefix(board, piece)
}

func suffixed(host, id string) string {
	if host == "" {
		host = "board"
	}
	return fmt.Sprintf("%s-%.6s", host, id)
}

// nameOf returns a member's display name: its board's present one, else its own, else its ID. A member keeps the name
// with which it first started, also when it is adopted or its host is renamed.
func nameOf(s State, m *Member) string {
	board := boardOf(s, m.ID)
	if board == "" {
		board = offeredTo(s, m.ID)
	}
	if board == "" && m.Name == "" {
		board = boardAt(s, m.PeerURL) // the leader's offer reaches gossip later than the member list
	}
	host := ""
	if board == s.Self.ID {
		host = s.Self.Name
	} else if p := peerByID(s.Peers, board); p != nil {
		host = p.Name
	}
	if m.Name == "" || derivedFrom(m.Name, host, board) {
		return cmp.Or(m.Name, host, m.ID)
	}
	return BoardNames(s)[board]
}

// boardAt returns the ID of the online board with a peer URL, or "".
func boardAt(s State, url string) string {
	switch i := slices.IndexFunc(s.Peers, func(p Peer) bool { return p.Alive && p.PeerURL == url }); {
	case url == "":
	case url == s.Self.PeerURL:
		return s.Self.ID
	case i >= 0:
		return s.Peers[i].ID
	}
	return ""
}

// NameOf returns the name by which messages call a member.
func NameOf(s State, m Member) string { return nameOf(s, &m) }

// memberName is nameOf for a member ID.
func memberName(s State, id string) string {
	if id == s.Disk.Member {
		return s.Self.Name
	}
	m := Member{ID: id}
	if known := findMember(s.Cluster.Members, id); known != nil {
		m = *known
	}
	return nameOf(s, &m)
}

// peerName returns a peer's display name, with an ID prefix if another board has the same name.
func peerName(s State, p Peer) string {
	shared := p.Name == "" || p.Name == s.Self.Name
	for _, o := range s.Peers {
		shared = shared || o.ID != p.ID && o.Name == p.Name
	}
	if shared {
		return fmt.Sprintf("%s-%.6s", cmp.Or(p.Name, "board"), p.ID)
	}
	return p.Name
}

// nameByID returns a board's name from its gossip metadata, else from the plan, else its ID.
func (s State) nameByID(board string) string {
	if p := peerByID(s.Peers, board); p != nil && p.Name != "" {
		return p.Name
	}
	if s.Plan != nil {
		if f, ok := s.Plan.Founder(board); ok {
			return f.Name
		}
	}
	if board == s.Self.ID {
		return cmp.Or(s.Self.Name, board)
	}
	return board
}

// idsOf returns the IDs of the boards with these names. It returns none unless it knows them all.
func (s State) idsOf(names ...string) (ids []string) {
	for id, name := range BoardNames(s) {
		if slices.Contains(names, name) {
			ids = append(ids, id)
		}
	}
	if slices.Sort(ids); len(ids) < len(names) {
		return nil
	}
	return ids
}
