package bootstrap

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// misplaced gives the members that the database lists where they are not: by the
// quorum's word if it answers, else by their own badges.
func misplaced(s State) map[string]string {
	if !answered(s) {
		return elsewhere(s)
	}
	urls := map[string]string{}
	for _, m := range s.Disk.Members {
		if now := listed(s.Cluster.Members, m.ID); now != nil && m.ID != s.Disk.Member && now.PeerURL != m.PeerURL {
			urls[m.ID] = now.PeerURL
		}
	}
	return urls
}

// elsewhere gives the members of this board's cluster that are alive at other
// addresses than listed, by the word of their own badges; this board included if
// there is any other.
func elsewhere(s State) map[string]string {
	urls := map[string]string{}
	for _, m := range s.Disk.Members {
		p := memberPeer(s, m.ID)
		if p != nil && p.Alive && p.PeerURL != "" && p.PeerURL != m.PeerURL {
			urls[m.ID] = p.PeerURL
		}
	}
	if me := listed(s.Disk.Members, s.Disk.Member); len(urls) > 0 && me != nil && s.Self.PeerURL != "" &&
		me.PeerURL != s.Self.PeerURL {
		urls[me.ID] = s.Self.PeerURL
	}
	return urls
}

// inPlace reports whether a quorum of the listed voters is where it is listed, as far
// as gossip shows.
func inPlace(s State) bool {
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

// unlisted reports whether the quorum does not list this board's member where it is,
// or may not: after a rewritten database only an update makes sure.
func unlisted(s State) bool {
	if s.Disk.Readdressed {
		return true
	}
	m := listed(s.Cluster.Members, s.Disk.Member)
	return s.Cluster.known(s.Now) && m != nil && m.PeerURL != s.Self.PeerURL
}

// updatePeerURL tells the quorum where this board's member is now.
func updatePeerURL(s State) Action {
	row := Moved
	if s.Disk.Readdressed {
		row = MovedAll
	}
	if !s.Cluster.known(s.Now) {
		return Action{Do: Wait, Row: row, Why: "this board moved; the member list is read before it is corrected",
			WaitsFor: []string{"cluster"}, Again: recheckInterval}
	}
	for i, m := range s.Cluster.Members {
		if m.ID != s.Disk.Member && m.PeerURL == s.Self.PeerURL {
			if vacated(s, m.ID) {
				return Action{Do: Update, Row: row, Target: m.ID, PeerURL: atPort(s.Self.PeerURL, vacatedPort),
					Members: s.Cluster.Members, Again: recheckInterval,
					Why: fmt.Sprintf("this board moved to %s; member %s is still listed there and its board is away, "+
						"so that entry is changed",
						s.Self.PeerURL, nameOf(s, &s.Cluster.Members[i]))}
			}
			// Boards that swapped addresses stand in each other's way: etcd wants peer
			// URLs to be unique. Each gives way for a moment.
			return Action{Do: Update, Row: row,
				Why: fmt.Sprintf("this board moved to %s; member %s is still listed there, so this one is listed at "+
					"another port for a moment", s.Self.PeerURL, m.ID),
				Target: s.Disk.Member, PeerURL: atPort(s.Self.PeerURL, parkedPort), Members: s.Cluster.Members,
				Again: recheckInterval}
		}
	}
	return Action{Do: Update, Row: row,
		Why:    fmt.Sprintf("this board moved; the quorum is told that its member is at %s", s.Self.PeerURL),
		Target: s.Disk.Member, PeerURL: s.Self.PeerURL, Members: s.Cluster.Members, Again: recheckInterval}
}

// Ports on which no member listens: that of a member that stepped aside, and that of one
// whose address another board has by now.
const (
	parkedPort  = ":1"
	vacatedPort = ":2"
)

// atPort is a peer URL at the same address and another port.
func atPort(peerURL, port string) string {
	if i := strings.LastIndexByte(peerURL, ':'); i >= 0 {
		return peerURL[:i] + port
	}
	return peerURL
}

// parked reports whether this board stepped aside and has to wait: another member is still
// listed where it is now, and its board will say by itself where it went.
func parked(s State) bool {
	me := listed(s.Cluster.Members, s.Disk.Member)
	return s.Cluster.known(s.Now) && me != nil && me.PeerURL == atPort(s.Self.PeerURL, parkedPort) &&
		slices.ContainsFunc(s.Cluster.Members, func(m Member) bool {
			return m.ID != me.ID && m.PeerURL == s.Self.PeerURL && !vacated(s, m.ID)
		})
}

// vacated reports whether the board of a member, at whose address this one is, has been
// away for so long that it cannot be asked to say where it is: it may be off for good, and
// its lease was given to this board. When it comes back it tells the quorum its place.
func vacated(s State, member string) bool {
	there := func(p *Peer) bool { return p != nil && (p.Alive || s.Now.Sub(p.Since) < lostAfter) }
	return lasts(s.Here, s.Now, lostAfter) && !there(memberPeer(s, member)) &&
		!there(peerByID(s.Peers, boardOf(s, member)))
}

// listedURL is where this board's member is listed: by the quorum, by its own
// database, which may not have taken in the list yet after a first start, else by
// the plan.
func listedURL(s State) string {
	if m := listed(s.Cluster.Members, s.Disk.Member); m != nil && s.Cluster.known(s.Now) {
		return m.PeerURL
	}
	if s.Disk.PeerURL != "" || s.Plan == nil {
		return s.Disk.PeerURL
	}
	f, _ := s.Plan.Founder(s.Self.ID)
	return f.PeerURL
}

// strayAfter is how long a healthy member is seen elsewhere than this board's etcd
// lists it before this board says so: one that moves tells the quorum within
// seconds.
const strayAfter = 10 * time.Second

// watchStray notes such a member, and since when.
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

// Mislisted is the member that this board asks to say again where it is; "" none.
func Mislisted(s State) string {
	if s.Stray.Member != "" && s.Now.Sub(s.Stray.Since) >= strayAfter {
		return s.Stray.Member
	}
	return ""
}

// reannounce tells the quorum where this board's member is although it is listed
// there: a peer's list has it elsewhere, and the entry in the log makes all lists
// the same.
func reannounce(s State) (Action, bool) {
	if s.Disk.Member == "" || !s.Cluster.known(s.Now) || s.Etcd.PeerURL != s.Self.PeerURL || parked(s) {
		return Action{}, false
	}
	for _, p := range s.Peers {
		if p.Alive && p.Healthy && p.Cluster == s.Disk.Cluster && p.Mislists == s.Disk.Member {
			return Action{Do: Update, Row: Moved,
				Why: fmt.Sprintf("%s lists this board elsewhere; the quorum is told again that its member is at %s",
					p.Name, s.Self.PeerURL),
				Target: s.Disk.Member, PeerURL: s.Self.PeerURL, Members: s.Cluster.Members, Again: time.Second}, true
		}
	}
	return Action{}, false
}
