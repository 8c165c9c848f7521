package bootstrap

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"muster/internal/problem"
)

// unverifiedFor is how long a member waits to learn the history of a leader that it has refused to follow.
const unverifiedFor = 10 * time.Second

func serves(h logHolder) bool { return h.Healthy }

func holderNames(all []logHolder) string {
	var names []string
	for _, h := range all {
		names = append(names, h.Name)
	}
	return someOf(names)
}

// winningFork returns the boards on the other side of a fork if their history wins. This member's side wins if it can
// form a quorum and the other side has none. serving reports whether the other side has a quorum.
func winningFork(s State) (by []logHolder, serving bool) {
	same, forked, unknown := byHistory(s)
	if s.Etcd.Fault == FaultUnverified && s.Now.Sub(s.Etcd.Ended) >= unverifiedFor {
		// The start of the leader's era is unknown. Archiving this data and rejoining is safe either way.
		forked = append(forked, slices.DeleteFunc(unknown, func(h logHolder) bool { return !h.Healthy })...)
	}
	if len(forked) == 0 || slices.ContainsFunc(same, serves) && !slices.ContainsFunc(forked, serves) {
		return nil, false
	}
	if slices.ContainsFunc(forked, serves) {
		return forked, true
	}
	members, votes := storedMembers(s), 1
	for _, h := range same {
		if m := findMember(members, h.Member); m != nil && !m.Learner {
			votes++
		}
	}
	if votes > voterCount(members)/2 {
		return nil, false
	}
	return forked, false
}

func forkWhy(s State, by []logHolder) string {
	return fmt.Sprintf("this board's raft log has diverged: it has committed entries (up to term/index %s) that were "+
		"not found on %s. A voter may have started from an outdated disk while this board was offline",
		s.Disk.History.Commit, holderNames(by))
}

// checkFork checks a stopped member's log against the history of the other members. It returns false if the member can
// start.
func checkFork(s State, row Row) (Action, bool) {
	if by, serving := winningFork(s); len(by) > 0 {
		return archiveIf(s, Forked, serving && quorumWithoutMe(s), forkWhy(s, by),
			orYield(byVoters(s, problem.LogForked.Remedy(), problem.LogForkedVotersOn.Remedy()))), true
	}
	if a, ok := deferToHolder(s, row); ok {
		return a, true
	}
	if s.Etcd.Fault != FaultUnverified || s.Now.Sub(s.Etcd.Ended) >= unverifiedFor {
		return Action{}, false
	}
	own := Era(s.Disk.History.Commit.Term)
	if slices.ContainsFunc(logHolders(s), func(h logHolder) bool {
		return h.at.After(s.Etcd.Ended) && Era(h.history.Last.Term) != own && h.continues(s)
	}) || eraUnopened(s) {
		return Action{}, false
	}
	return Action{Do: Wait, Row: row, WaitsFor: []string{"cluster"}, Again: recheckInterval,
		Why: "a voter started on its own, possibly from an outdated disk. Checking that the other members have all " +
			"of this board's writes before starting etcd. The check is automatic"}, true
}

// eraUnopened reports whether this member's term is of a later era than any log, by the answers of all living members
// since its exit. The era's first election has failed then, and there is no history to wait for.
func eraUnopened(s State) bool {
	era, holders := Era(s.Disk.Log.Term), logHolders(s)
	return era > Era(s.Disk.History.Last.Term) && len(holders) > 0 && !slices.ContainsFunc(holders, func(h logHolder) bool {
		return !h.at.After(s.Etcd.Ended) || h.Healthy || Era(h.history.Last.Term) >= era
	})
}

// deferToHolder prevents a fork when a majority lacks entries that may have been acknowledged, and a member that has
// them is on. The lagging members could elect each other, so fewer than a majority of them start until that member leads.
func deferToHolder(s State, row Row) (Action, bool) {
	same, _, _ := byHistory(s)
	if len(same) == 0 || quorumWithoutMe(s) || slices.ContainsFunc(same, serves) {
		return Action{}, false
	}
	members := knownMembers(s)
	holder := slices.MaxFunc(same, func(a, b logHolder) int {
		x, y := a.protects(s, members), b.protects(s, members)
		return cmp.Or(cmp.Compare(x.Term, y.Term), cmp.Compare(x.Index, y.Index))
	})
	top, ahead := holder.protects(s, members), 0
	for _, h := range same {
		if m := findMember(members, h.Member); m != nil && !m.Learner && top.Newer(h.history.Last) &&
			(h.runs() || h.Member < s.Disk.Member && StandingOf(h.Peer) != Wrong) {
			ahead++
		}
	}
	waited := s.Now.Sub(later(later(holder.Since, s.Inquiring), s.Etcd.Ended)) >= witnessWait
	if !top.Newer(s.Disk.History.Last) || ahead < voterCount(members)/2 || waited && !s.Want.WitnessRequired {
		return Action{}, false
	}
	return Action{Do: Wait, Row: row, WaitsFor: []string{holder.Name}, Again: recheckInterval,
		Why: fmt.Sprintf("%s has writes (up to term/index %s) that most voters are missing. To protect "+
			"them, this board waits to start etcd until %[1]s is the leader", holder.Name, top)}.
		advise(problem.LogLongerElsewhere.Remedy(holder.Name).At(holder.ID)), true
}

// protects returns the last entry of h's log that is worth waiting for. That includes writes which are not known to be
// committed: a follower may have confirmed them, and its disk may have dropped them in the same power cut. But any power
// cut under load leaves such writes, so they count only if h can win the election at once.
func (h logHolder) protects(s State, members []Member) LogPosition {
	unsure, commit := h.history.Unsure, h.history.Commit
	if m := findMember(members, h.Member); m == nil || m.Learner || StandingOf(h.Peer) == Wrong {
		return commit
	}
	if !unsure.Newer(commit) || Era(unsure.Term) != Era(s.Disk.Log.Term) {
		return commit
	}
	return unsure
}

// forkedRunning stops a leaderless member whose history the others do not share. It would keep winning or disrupting
// their elections.
func forkedRunning(s State) (Action, bool) {
	if s.Etcd.Quorum != QuorumLost {
		return Action{}, false
	}
	by, _ := winningFork(s)
	if len(by) == 0 {
		return Action{}, false
	}
	return Action{Do: Stop, Row: Forked, Why: forkWhy(s, by)}, true
}

// sameHistory reports whether a remembered log position may belong to the history on this disk. A position across a
// fork says nothing about a rollback.
func sameHistory(s State, remembered LogPosition) bool {
	own := s.Disk.History.Commit
	if Era(remembered.Term) < Era(own.Term) {
		return false
	}
	forked, _ := lineageOf(s.Disk.Cluster, s.Disk.History.Branches, s.Ledger.Branches).forked(remembered, own)
	return !forked
}

// historyFresh is how long a peer's reported history is used before the peer is asked again.
const historyFresh = 2 * time.Second

// OwnHistory returns this board's reply to a peer that asks for its log position.
func OwnHistory(d Disk) *History {
	if d.State != DiskMember || d.Signature != MatchSame || d.Hardware != MatchSame {
		return &History{}
	}
	h := d.History
	h.Cluster, h.Member = d.Cluster, d.Member
	return &h
}

// logHolder is a living board that holds another member of this board's cluster.
type logHolder struct {
	Peer
	history History
	at      time.Time // when it reported its history; zero: only its gossip metadata is known
}

// logHolders lists the living boards with another member of this cluster. For a board that has not reported its
// history, the gossip metadata is used instead.
func logHolders(s State) []logHolder {
	var all []logHolder
	for _, p := range s.Peers {
		if !p.Alive || p.Member == "" || p.Member == s.Disk.Member || p.Cluster != s.Disk.Cluster {
			continue
		}
		h := logHolder{Peer: p}
		if r := answerOf(s, p.ID); r != nil && r.History != nil && r.History.Member == p.Member {
			h.history, h.at = *r.History, r.At
		}
		if p.Log.known() {
			h.history = h.history.Applied(p.Log)
		}
		all = append(all, h)
	}
	return all
}

func answerOf(s State, board string) *WitnessAnswer {
	if i := slices.IndexFunc(s.WitnessAnswers, func(r WitnessAnswer) bool { return r.Board == board }); i >= 0 {
		return &s.WitnessAnswers[i]
	}
	return nil
}

// lineage combines the branches known to this board and to h.
func (h logHolder) lineage(s State) Lineage {
	return lineageOf(s.Disk.Cluster, h.history.Branches, s.Disk.History.Branches, s.Ledger.Branches)
}

// byHistory groups the other members by whether their committed entries share one history with this board's.
func byHistory(s State) (same, forked, unknown []logHolder) {
	for _, h := range logHolders(s) {
		switch yes, known := h.lineage(s).forked(h.history.Commit, s.Disk.History.Commit); {
		case yes:
			forked = append(forked, h)
		case known:
			same = append(same, h)
		case h.history.Commit.known() && s.Disk.History.Commit.known():
			unknown = append(unknown, h)
		}
	}
	return same, forked, unknown
}

// historyUnasked lists the boards whose current history a leaderless member has yet to fetch.
func historyUnasked(s State) []string {
	if s.Disk.State != DiskMember || s.Etcd.Quorum == QuorumHeld || s.Etcd.Proc == ProcBackoff {
		return nil
	}
	_, defers := deferToHolder(s, s.Row)
	if !defers && s.Etcd.Fault != FaultUnverified && s.Row != Forked && !lasts(s.Leaderless, s.Now, readdressAfter) {
		return nil
	}
	var boards []string
	for _, h := range logHolders(s) {
		r := answerOf(s, h.ID)
		if r == nil || !r.At.After(s.Etcd.Ended) || s.Now.Sub(r.At) >= historyFresh {
			boards = append(boards, h.ID)
		}
	}
	return boards
}

// Eras lists the eras whose leaders a member may follow: those whose history contains all its committed entries.
type Eras struct {
	// Trusted is empty if the member has nothing to lose, and may follow any leader.
	Trusted []uint64
	// Skip says that the member starts without witnesses, and must begin a new era first.
	Skip bool
}

// continues reports whether h's log is known to contain every entry that is committed on this board.
func (h logHolder) continues(s State) bool {
	yes, _ := h.lineage(s).contains(h.history.Last, s.Disk.History.Commit)
	return yes && h.history.Last.known()
}

// erasOf computes Action.Eras for a start from existing data.
func erasOf(s State) Eras {
	e := Eras{Skip: s.mayBeOutdated() && unwitnessed(s)}
	if !s.Disk.History.Commit.known() {
		return e
	}
	e.Trusted = []uint64{Era(s.Disk.History.Commit.Term)}
	for _, h := range logHolders(s) {
		if h.continues(s) {
			e.Trusted = append(e.Trusted, Era(h.history.Last.Term))
		}
	}
	slices.Sort(e.Trusted)
	e.Trusted = slices.Compact(e.Trusted)
	// A member that could not lead in a foreign era needs one of its own, or every election would end the same way.
	e.Skip = e.Skip || s.Etcd.Fault == FaultUnverified && !quorumWithoutMe(s) &&
		!slices.Contains(e.Trusted, Era(s.Disk.Log.Term))
	return e
}

// dropsUnsureWrites reports whether a start would let a leader truncate writes that may have been acknowledged. That
// leader was elected without witnesses, so raft's proof that it has all committed entries does not hold.
func dropsUnsureWrites(s State) bool {
	return slices.ContainsFunc(logHolders(s), func(h logHolder) bool {
		return h.continues(s) && h.lineage(s).drops(h.history.Last, s.Disk.History.Unsure)
	})
}

// unwitnessed reports whether this member, if its disk was rolled back, could join a majority that lacks committed
// entries. That is so if a voter has not reported its log, or has committed entries that a majority lacks.
func unwitnessed(s State) bool {
	if quorumWithoutMe(s) {
		return false
	}
	members := knownMembers(s)
	if voterCount(members) < 2 {
		return s.Want.Voters > 1 // the cluster may have grown since
	}
	logs, top := []LogPosition{s.Disk.History.Last}, LogPosition{}
	for _, m := range members {
		if m.Learner || m.ID == s.Disk.Member {
			continue
		}
		switch r := answerOf(s, boardOf(s, m.ID)); {
		case r == nil || r.History != nil && r.History.Member != m.ID:
			return true
		case r.History != nil:
			logs, top = append(logs, r.History.Last), top.Max(r.History.Commit)
		}
	}
	lacking := len(slices.DeleteFunc(logs, func(last LogPosition) bool { return last.Index >= top.Index }))
	return s.Disk.History.Last.Index < top.Index && lacking > voterCount(members)/2
}
