package bootstrap

import (
	"slices"
	"time"
)

// Answer is a member's reply to a request for its status.
type Answer int

// The answers. The zero value means that the member was not asked.
const (
	NotAsked Answer = iota
	NoAnswer
	AnswersNoLeader
	AnswersAlarm // it has a leader, and an alarm refuses writes
	AnswersWell
)

// RollCall holds what the cluster answered just now, which is fresher than gossip metadata. The zero value means that
// it was not asked.
type RollCall struct {
	Asked   bool
	Members []Reply // nil: no quorum answered
}

// Reply is one member of a RollCall.
type Reply struct {
	Member
	Board  string // ID; "": unknown
	Answer Answer
}

// Verdict is a board's health.
type Verdict struct {
	Standing Standing
	Trouble  string // what is amiss though the board's state does not show it, in a few words; else ""
}

// Assessment is the health of the cluster, its members and its boards as one board sees it. It becomes part of the
// status, from which package doctor decides what is wrong with the fleet.
type Assessment struct {
	Margin Margin
	Outage Outage

	healthy  map[string]bool    // by member ID
	troubles map[string]Verdict // by board ID
}

// Healthy reports whether clients and the other members can use a member.
func (a Assessment) Healthy(member string) bool { return a.healthy[member] }

// Verdict returns the health of a board whose state alone gives it that standing. The board of an unhealthy member is
// never well.
func (a Assessment) Verdict(board string, byState Standing) Verdict {
	found, troubled := a.troubles[board]
	if troubled && (byState == Well || byState == Busy && found.Standing == Wrong) {
		return found
	}
	return Verdict{Standing: byState}
}

// note records a board's trouble, unless a graver or equal one is known.
func (a Assessment) note(board string, v Verdict) {
	if old, known := a.troubles[board]; v.Trouble != "" && (!known || old.Standing == Busy && v.Standing == Wrong) {
		a.troubles[board] = v
	}
}

// Assess combines gossip metadata, raft, port probes and a roll call. It serves display only: no decision rests on it.
func Assess(s State, call RollCall) Assessment {
	a := Assessment{healthy: map[string]bool{}, troubles: map[string]Verdict{}}
	c := leaderViewOf(s, call)
	unreachable := map[string]bool{}
	for _, f := range portFaults(s) {
		a.note(f.board, Verdict{Wrong, f.trouble})
		unreachable[f.board] = unreachable[f.board] || f.member
	}
	for _, board := range s.Flapping {
		a.note(board, Verdict{Wrong, "keeps dropping out"})
	}
	members, current := membersToAssess(s, call)
	var m Margin
	var working, silent []string
	unseen := 0
	for _, r := range members {
		works, known, trouble := memberWorks(s, r, c)
		works, known = works && !unreachable[r.Board], known || unreachable[r.Board]
		a.healthy[r.ID] = works && trouble.Trouble == ""
		a.note(r.Board, trouble)
		if r.Learner {
			continue
		}
		m.Voters++
		if mayRunUnseen(s, r) {
			unseen++
		}
		name := nameOf(s, &r.Member)
		if r.ID == s.Disk.Member && fromAnotherBoard(s.Disk) && r.Name != "" {
			name = r.Name // this board has only a copy of that member's data
		}
		switch {
		case works:
			m.Spare++
			working = append(working, r.ID)
		case surelyLost(s, r.ID) && memberAwaitsClaim(s, r.ID):
			m.Down = append(m.Down, name)
		case surelyLost(s, r.ID):
			m.Down, m.Wiped = append(m.Down, name), append(m.Wiped, name)
			if p := peerByID(s.Peers, r.Board); p != nil && showsLeft(*p) && call.Members == nil {
				current = false // a board gives its data up only once the cluster has removed its member
			}
		case known, current && c.leaderless && seesMember(s):
			// Where members find no leader, a voter that has never shown up is one of those that they lack.
			m.Down = append(m.Down, name)
			if p := peerByID(s.Peers, r.Board); trouble.Standing == Busy && !unreachable[r.Board] &&
				(r.Board == s.Self.ID || p != nil && p.Alive) {
				silent = append(silent, name)
			}
		default:
			m.Unsure = append(m.Unsure, name)
		}
	}
	for _, board := range failingBoards(s) {
		a.note(board, Verdict{Wrong, "application check fails"})
	}
	// While the first election is due, or without the right to ask etcd, a missing leader means nothing.
	if m.Voters == 0 && s.Plan == nil || !c.led && (beingFounded(s) || s.Warns("access") || outOfFleet(s)) {
		return a
	}
	m.Spare -= m.Voters/2 + 1
	m.quorumUnseen = !c.answers && MayBeQuorum(unseen, m.Voters)
	if m.Voters == 0 || !current && len(m.Wiped) > 0 {
		// The boards without data may have handed their seats on, so the margin is unknown.
		unknown := Margin{quorumUnseen: !c.answers}
		if c.leaderless && seesMember(s) {
			unknown.stoppedBy(CauseLeader)
		}
		a.Outage = outageOf(s, unknown, c)
		return a
	}
	if call.Members != nil && m.Spare+len(m.Unsure) < 0 {
		// A quorum answered a moment before, so these cannot all be down. An election may have begun in between.
		m.Down = slices.DeleteFunc(m.Down, func(name string) bool { return slices.Contains(silent, name) })
		m.Unsure = append(m.Unsure, silent...)
	}
	if c.led && m.Spare+len(m.Unsure) < 0 {
		m.Spare = 0 // a leader has a quorum, whomever this board fails to reach
	}
	switch {
	case c.leaderless && (m.Spare >= 0 || len(m.Unsure) > 0 && seesMember(s)):
		m.stoppedBy(CauseLeader)
	case writeRefusal(s) != "", slices.ContainsFunc(call.Members, func(r Reply) bool { return r.Answer == AnswersAlarm }):
		m.stoppedBy(CauseAlarm)
	}
	m.Spare = spareOverPaths(s, working, m.Spare)
	m.CriticalZones = criticalZones(s, working, m.Spare)
	a.Margin, a.Outage = m, outageOf(s, m, c)
	if s.Self.Lacks != "" && a.Outage.Cause == CauseUnanswered {
		a.Margin = Margin{} // off the network, every other voter seems down
	}
	return a
}

// fromAnotherBoard reports whether the data directory was created by another board.
func fromAnotherBoard(d Disk) bool { return d.Signature == MatchOther && !d.OtherLife }

// mayRunUnseen reports whether a member may run on a board that this one does not see. Data that may be a copy
// says nothing of the original.
func mayRunUnseen(s State, r Reply) bool {
	if r.ID == s.Disk.Member {
		return s.Copied || s.Disk.Hardware != MatchSame || s.Disk.Signature == MatchOther
	}
	p := peerByID(s.Peers, r.Board)
	// Gossip metadata is seconds old when the network splits. Only a fault outlasts that.
	out := p != nil && StandingOf(*p) == Wrong && p.State != Clone && p.State != Twin
	return !out && !surelyLost(s, r.ID)
}

// MayBeQuorum reports whether some of the listed voters may work without the others. Half of them may: a cluster with
// an even count is about to grow, and the list may have missed that.
func MayBeQuorum(some, voters int) bool { return 2*some >= voters }

// leaderView is what a board knows of its cluster's leader. If neither led nor leaderless holds, that is unknown.
type leaderView struct {
	answers    bool // a quorum answers this board
	led        bool // some member has a leader
	leaderless bool
}

func leaderViewOf(s State, call RollCall) leaderView {
	c := leaderView{answers: call.Members != nil}
	if !call.Asked {
		c.answers = QuorumAnswers(s) && s.Cluster.AsOf.After(s.Leaderless) && !s.Warns("quorum")
	}
	runs := s.Etcd.Proc == ProcRunning
	// A board with this board's ID is not among the peers.
	original := s.Shadow != "" && s.ShadowSays.Healthy && s.ShadowSays.Cluster == ownCluster(s)
	c.led = c.answers || runs && s.Etcd.Quorum == QuorumHeld || original ||
		slices.ContainsFunc(s.Peers, func(p Peer) bool { return s.runsInCluster(p) && p.Healthy })
	c.leaderless = !c.led && !(runs && s.Etcd.Quorum == QuorumUnknown)
	return c
}

// runsInCluster reports whether a board runs a member of this board's cluster.
func (s State) runsInCluster(p Peer) bool { return p.runs() && p.Cluster == ownCluster(s) }

// seesMember reports whether a member runs on this board or on a peer. Peers count only once this board has had
// time to meet them all, because the first one may be the only member without a leader.
func seesMember(s State) bool {
	return s.Etcd.Proc == ProcRunning || !StillLooks(s) && slices.ContainsFunc(s.Peers, s.runsInCluster)
}

// membersToAssess returns the members that have just answered, else those of reportedMembers.
func membersToAssess(s State, call RollCall) (members []Reply, current bool) {
	if call.Members != nil {
		return call.Members, true
	}
	list, current := reportedMembers(s)
	for _, m := range list {
		members = append(members, Reply{Member: m, Board: boardOf(s, m.ID)})
	}
	return members, current
}

// memberWorks reports whether a member takes part in raft, and its trouble. Without a leader no etcd is healthy, so
// running is then enough.
func memberWorks(s State, r Reply, c leaderView) (works, known bool, trouble Verdict) {
	switch silence, unheard := unheardFor(s, r.ID); {
	case unheard && silence >= time.Minute:
		return false, true, Verdict{Wrong, "not heard by the leader"}
	case r.Answer == NoAnswer:
		return false, true, Verdict{Busy, "etcd does not answer"}
	case r.Answer == AnswersNoLeader:
		return false, true, Verdict{Busy, "has no leader"}
	case s.Etcd.Leader && r.ID != s.Disk.Member && hasProgress(s, r.ID) && !progress(s, r.ID).Active:
		return false, true, Verdict{Busy, "not heard by the leader"}
	case r.Answer == AnswersAlarm, r.Answer == NotAsked && writeRefusal(s) != "":
		trouble = Verdict{Busy, "refuses writes"}
	}
	if r.Answer != NotAsked {
		return true, true, trouble
	}
	originalKnown := s.Copied || fromAnotherBoard(s.Disk) && memberPeer(s, r.ID) != nil
	if r.ID == s.Disk.Member && !originalKnown {
		cutOff := c.led && s.Etcd.Quorum == QuorumLost
		return s.Etcd.Proc == ProcRunning && !s.Disk.Hangs && !cutOff, true, trouble
	}
	if s.Etcd.Leader && hasProgress(s, r.ID) {
		return true, true, trouble
	}
	for _, p := range s.Peers {
		if p.Member == r.ID && p.Cluster == ownCluster(s) {
			works = p.runs() && p.State != DiskHangs && (p.Healthy || !c.led)
			// Of two boards with one ID, gossip may show the copy, which runs nothing. At first it seems to have moved,
			// or cannot tell whether the disk is its own.
			return works, works || p.State != Moved && p.State != Clone && !s.shownTwice(p), trouble
		}
	}
	_, missed := s.Heard[r.ID]
	return false, missed, trouble
}

// unheardFor returns for how long the leader has not heard a voter whose board is on. Its gossip metadata may still say
// healthy: a member keeps its leader while only its replies get lost.
func unheardFor(s State, member string) (time.Duration, bool) {
	if at := s.Silent[member]; !at.IsZero() {
		return s.Now.Sub(at), true
	}
	for _, m := range missedByLeaders(s) {
		if m.Member == member && m.Silent && !s.Etcd.Leader {
			return m.duration(), true
		}
	}
	return 0, false
}

// lostMember reports whether a member's host is alive without the member's data.
func lostMember(s State, member string) bool {
	host, known := hostOf(s, member)
	return known && lostDisk(s, host)
}

// surelyLost is lostMember for conclusions that no quorum confirms. A board that is still looking for its peers may
// have met an empty board with the host's ID, and not yet the host itself.
func surelyLost(s State, member string) bool { return lostMember(s, member) && !StillLooks(s) }

// beingFounded reports whether the cluster is new and has not had the time to elect its first leader.
func beingFounded(s State) bool {
	founds := func(r Row) bool { return r == FoundWaiting || r == FoundAgreeing || r == FoundAgreed }
	return s.Cluster.AsOf.IsZero() && s.Row != LostQuorum && !s.Warns("quorum") &&
		(founds(s.Row) || slices.ContainsFunc(s.Peers, func(p Peer) bool { return p.Alive && founds(p.State) }))
}

// outOfFleet reports whether this board has left, was expelled or has lost its profile, and so cannot judge the cluster.
func outOfFleet(s State) bool {
	return s.Disk.Intent.Do == IntentLeft || s.Secret.Left || s.Row == NoProfile
}
