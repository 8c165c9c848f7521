package bootstrap

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// correctedURLs returns the current peer URLs of the members whose stored URL is stale, by member ID. It trusts the
// quorum if one answers, and otherwise gossip.
func correctedURLs(s State) map[string]string {
	if !answered(s) {
		return movedMembers(s)
	}
	urls := map[string]string{}
	for _, m := range s.Disk.Members {
		if now := findMember(s.Cluster.Members, m.ID); now != nil && m.ID != s.Disk.Member && now.PeerURL != m.PeerURL {
			urls[m.ID] = now.PeerURL
		}
	}
	return urls
}

// movedMembers returns the peer URLs in gossip that differ from the stored member list. This board's own move is
// included only if another member has moved too.
func movedMembers(s State) map[string]string {
	urls := map[string]string{}
	for _, m := range s.Disk.Members {
		p := memberPeer(s, m.ID)
		if p != nil && p.Alive && p.PeerURL != "" && p.PeerURL != m.PeerURL {
			urls[m.ID] = p.PeerURL
		}
	}
	if me := findMember(s.Disk.Members, s.Disk.Member); len(urls) > 0 && me != nil && s.Self.PeerURL != "" &&
		me.PeerURL != s.Self.PeerURL {
		urls[me.ID] = s.Self.PeerURL
	}
	return urls
}

// quorumInPlace reports whether gossip shows a quorum of voters at their stored addresses.
func quorumInPlace(s State) bool {
	voters, there := 0, 0
	for _, m := range s.Disk.Members {
		if m.Learner {
			continue
		}
		voters++
		p := memberPeer(s, m.ID)
		if m.ID == s.Disk.Member && m.PeerURL == s.Self.PeerURL || p != nil && p.Alive && p.PeerURL == m.PeerURL {
			there++
		}
	}
	return there > voters/2
}

// ownURLStale reports whether the quorum may have a stale peer URL for this board's member. After an offline rewrite of
// the database, only a member update settles that.
func ownURLStale(s State) bool {
	if s.Disk.Readdressed {
		return true
	}
	m := findMember(s.Cluster.Members, s.Disk.Member)
	return s.Cluster.known(s.Now) && m != nil && m.PeerURL != s.Self.PeerURL
}

// updatePeerURL registers this board's present peer URL with the quorum.
func updatePeerURL(s State) Action {
	row := Moved
	if s.Disk.Readdressed {
		row = MovedAll
	}
	if !s.Cluster.known(s.Now) {
		return Action{Do: Wait, Row: row, Why: "this board has a new address, and is reading the member list before " +
			"it updates its peer URL",
			WaitsFor: []string{"cluster"}, Again: recheckInterval}
	}
	for i, m := range s.Cluster.Members {
		if m.ID != s.Disk.Member && m.PeerURL == s.Self.PeerURL {
			if addressVacated(s, m.ID) {
				return Action{Do: Update, Row: row, Target: m.ID, PeerURL: atPort(s.Self.PeerURL, vacatedPort),
					Members: s.Cluster.Members, Again: recheckInterval,
					Why: fmt.Sprintf("this board moved to %s, but offline member %s is still registered at that "+
						"address. Updating that member's peer URL first",
						s.Self.PeerURL, nameOf(s, &s.Cluster.Members[i]))}
			}
			// etcd requires unique peer URLs, so boards that swapped addresses block each other. Each parks its entry
			// on an unused port first.
			return Action{Do: Update, Row: row,
				Why: fmt.Sprintf("this board moved to %s, but member %s is still registered at that address. "+
					"Registering this board on a temporary port until the address is free", s.Self.PeerURL, m.ID),
				Target: s.Disk.Member, PeerURL: atPort(s.Self.PeerURL, parkedPort), Members: s.Cluster.Members,
				Again: recheckInterval}
		}
	}
	return Action{Do: Update, Row: row,
		Why: fmt.Sprintf("this board has a new address, and is updating its peer URL in the member list to %s",
			s.Self.PeerURL),
		Target: s.Disk.Member, PeerURL: s.Self.PeerURL, Members: s.Cluster.Members, Again: recheckInterval}
}

// Unused ports that free a peer URL. A member parks its own entry on parkedPort. The entry of an absent member whose
// address was reassigned moves to vacatedPort.
const (
	parkedPort  = ":1"
	vacatedPort = ":2"
)

// atPort returns peerURL with its port replaced.
func atPort(peerURL, port string) string {
	if host, _, ok := strings.CutLast(peerURL, ":"); ok {
		return host + port
	}
	return peerURL
}

// parked reports whether this board has parked its entry and must wait for another member, still listed at this
// address, to update its own.
func parked(s State) bool {
	me := findMember(s.Cluster.Members, s.Disk.Member)
	return s.Cluster.known(s.Now) && me != nil && me.PeerURL == atPort(s.Self.PeerURL, parkedPort) &&
		slices.ContainsFunc(s.Cluster.Members, func(m Member) bool {
			return m.ID != me.ID && m.PeerURL == s.Self.PeerURL && !addressVacated(s, m.ID)
		})
}

// addressVacated reports whether a member that is listed at this board's address has been away too long to wait for.
// Its board may be off for good and its DHCP lease reassigned. If the board returns, it registers its new address.
func addressVacated(s State, member string) bool {
	there := func(p *Peer) bool { return p != nil && (p.Alive || s.Now.Sub(p.Since) < lostAfter) }
	return lasts(s.Here, s.Now, lostAfter) && !sharesAddress(s) && !there(memberPeer(s, member)) &&
		!there(peerByID(s.Peers, boardOf(s, member)))
}

// listedURL returns the registered peer URL of this board's member: from the quorum, else from the database, else from
// the plan. After a first start the database may not have the member list yet.
func listedURL(s State) string {
	if m := findMember(s.Cluster.Members, s.Disk.Member); m != nil && s.Cluster.known(s.Now) {
		return m.PeerURL
	}
	if s.Disk.PeerURL != "" || s.Plan == nil {
		return s.Disk.PeerURL
	}
	f, _ := s.Plan.Founder(s.Self.ID)
	return f.PeerURL
}

// strayAfter is how long a healthy member's gossip metadata must differ from the local member list before this board
// reports the difference. A member that moves updates the quorum within seconds.
const strayAfter = 10 * time.Second

// watchStray tracks one healthy member whose gossip metadata differs from the local member list.
func (s State) watchStray(prev State) State {
	s.Stray = Stray{}
	if s.Etcd.Proc != ProcRunning || s.Etcd.Quorum != QuorumHeld {
		return s
	}
	for _, m := range s.Disk.Members {
		p := memberPeer(s, m.ID)
		if m.ID == s.Disk.Member || p == nil || !p.Alive || !p.Healthy || p.PeerURL == "" || p.PeerURL == m.PeerURL {
			continue
		}
		if m.ID == prev.Stray.Member {
			s.Stray = prev.Stray
			return s
		}
		if s.Stray.Member == "" {
			s.Stray = Stray{m.ID, s.Now}
		}
	}
	return s
}

// Mislisted returns the member that this board asks to register its address again, or "".
func Mislisted(s State) string {
	if s.Stray.Member != "" && s.Now.Sub(s.Stray.Since) >= strayAfter {
		return s.Stray.Member
	}
	return ""
}

// reannounce repeats this board's member update because a peer's local list has a stale URL. The new log entry makes
// all lists equal.
func reannounce(s State) (Action, bool) {
	if s.Disk.Member == "" || !s.Cluster.known(s.Now) || s.Etcd.PeerURL != s.Self.PeerURL || parked(s) {
		return Action{}, false
	}
	for _, p := range s.Peers {
		if p.Alive && p.Healthy && p.Cluster == s.Disk.Cluster && p.Mislists == s.Disk.Member {
			return Action{Do: Update, Row: Moved,
				Why: fmt.Sprintf("%s has an outdated address for this board, so this board is setting its peer URL "+
					"to %s again",
					p.Name, s.Self.PeerURL),
				Target: s.Disk.Member, PeerURL: s.Self.PeerURL, Members: s.Cluster.Members, Again: time.Second}, true
		}
	}
	return Action{}, false
}
