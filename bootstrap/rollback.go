package bootstrap

import (
	"fmt"
	"slices"
	"time"
)

// A disk that is older than its member has lost what the member acknowledged, and
// perhaps a vote: an image was put back, a disk lied about fsync, a virtual machine went
// back to a snapshot. Nothing on it says so. The other boards can tell: they keep how far
// the log of each member was last shown to be (Owner.Log), and an agent that has just
// started asks them before it lets its member vote again.

const (
	// witnessWait is how long a board waits for boards that may remember more than its
	// disk has. After a mains cut identical boards come back within seconds of each
	// other. A member whose partner is gone for good waits that long at each start, so
	// it is no longer.
	witnessWait = time.Minute
	// maxAsked bounds how many boards are asked at a time, the holders of data first.
	maxAsked = 8
)

// mayBeOlder reports whether the disk may be older than what was told of it: this agent has
// neither drawn the board's life nor run its member. A board without data that is not in the
// plan begins a new life instead of asking.
func (s State) mayBeOlder() bool {
	return !s.Disk.Watched && s.Self.Life != "" && s.Self.PeerURL != "" && s.Disk.Hardware == MatchSame &&
		(s.Disk.State == DiskMember || s.Plan != nil && namesMe(s))
}

// Unasked lists the boards that are to be asked what they remember of this one, and
// have not answered yet.
func Unasked(s State) []string {
	if boards := historyUnasked(s); len(boards) > 0 || !s.mayBeOlder() {
		return boards
	}
	answered := make(map[string]bool, len(s.Recalled))
	for _, r := range s.Recalled {
		answered[r.Board] = true
	}
	var first, then []string
	for _, p := range s.Peers {
		switch {
		case !p.Alive, answered[p.ID]:
		case p.Data || p.Member != "":
			first = append(first, p.ID)
		default:
			then = append(then, p.ID)
		}
	}
	all := append(first, then...)
	return all[:min(len(all), maxAsked)]
}

// checkRollback decides for data of which other boards may remember more than is on the disk.
// It is false where the data can be trusted.
func checkRollback(s State, row Row) (Action, bool) {
	if !s.mayBeOlder() {
		return Action{}, false
	}
	members := knownMembers(s)
	if o, by := furthest(s); o.Log.Beyond(s.Disk.Log) && !singleVoter(s) {
		if s.doubled(s.Self.ID) {
			return awaitTwinGone(s, behindMember(s, o, by)), true
		}
		return archiveIf(s, DiskOlder, withoutMe(s), behindMember(s, o, by),
			"it is never started, because acknowledged writes would be lost; "+
				"switch on the other voters: a quorum of them replaces it; "+yieldHint), true
	}
	if s.Want.WitnessRequired && !witnessed(s, members) {
		return awaitWitness(s, row, members), true
	}
	if patienceLeft(s) <= 0 {
		return Action{}, false
	}
	if superseded(s) {
		// Two boards with old data could form a quorum and revive the old cluster.
		return Action{Do: Wait, Row: StaleData, WaitsFor: []string{"cluster"}, Again: recheckInterval,
			Why: "the data here belongs to an earlier generation of the cluster; this board waits for the present " +
				"one to answer",
			Hint: fmt.Sprintf("switch on the boards of the new cluster; otherwise this board starts etcd with its "+
				"old data in %s",
				patienceLeft(s).Round(time.Second))}, true
	}
	if vouched(s, members) && allHeard(s) {
		return Action{}, false
	}
	return askOthers(s, row, members), true
}

// knownMembers is the member list on disk and whoever shows itself as a member besides. An
// image may be of a time when there were fewer voters, and the word of fewer was enough.
func knownMembers(s State) []Member {
	members := slices.Clone(storedMembers(s))
	for _, p := range s.Peers {
		if p.Member != "" && p.Cluster == s.Disk.Cluster && listed(members, p.Member) == nil {
			members = append(members, Member{ID: p.Member, Name: p.Name})
		}
	}
	return members
}

// patienceLeft is how long this board still waits for answers.
func patienceLeft(s State) time.Duration {
	if s.Inquiring.IsZero() {
		return witnessWait
	}
	return witnessWait - s.Now.Sub(s.Inquiring)
}

// singleVoterRollback says what is lost of a single voter whose disk is older than its member.
func singleVoterRollback(s State) []Warning {
	o, by := furthest(s)
	if !s.Disk.Log.known() || !o.Log.Beyond(s.Disk.Log) || !singleVoter(s) {
		return nil
	}
	return []Warning{{"disk/older", "acknowledged writes are lost", behindMember(s, o, by) +
		"; no other board holds its data, so what was written since is lost unless the newer disk is put back"}}
}

// allHeard reports whether every living board that was asked has answered, or has had
// the time to: one of them may know more than those whose word is enough.
func allHeard(s State) bool {
	return !slices.ContainsFunc(Unasked(s), func(board string) bool {
		p := peerByID(s.Peers, board)
		return recallOf(s, board) == nil && s.Now.Sub(later(p.Since, s.Inquiring)) < discoveryWait
	})
}

// behindMember says what another board remembers, and what is here.
func behindMember(s State, o Bearer, by string) string {
	return fmt.Sprintf("this disk is older than its member: %s remembers entry %d of term %d, "+
		"and the log here ends at entry %d of term %d; an old image of it was put back, or the disk lost what it had "+
		"confirmed",
		by, o.Log.Index, o.Log.Term, s.Disk.Log.Index, s.Disk.Log.Term)
}

// askOthers waits for boards that may know more than this disk.
func askOthers(s State, row Row, members []Member) Action {
	a := Action{Do: Wait, Row: row, WaitsFor: silentVoters(s, members), Again: recheckInterval,
		Why: "before etcd starts, the other boards are asked whether this disk is out of date"}
	missing := "the other boards"
	if len(a.WaitsFor) > 0 {
		missing = someOf(a.WaitsFor)
	} else {
		a.WaitsFor = []string{"boards"}
	}
	a.Hint = fmt.Sprintf("switch on %s; without an answer etcd starts here in %s", missing,
		patienceLeft(s).Round(time.Second))
	return a
}

// witnessed is vouched for `heal.witness: required`. Only voters count, because a standby that was off vouches in good
// faith. A majority of voters besides this one has every committed entry.
func witnessed(s State, members []Member) bool {
	voters := voterCount(members)
	if voters < 2 {
		return vouched(s, members)
	}
	return withoutMe(s) || voters-1-len(silentVoters(s, members)) >= min(voters/2+1, voters-1)
}

// awaitWitness is askOthers without a time limit.
func awaitWitness(s State, row Row, members []Member) Action {
	a := askOthers(s, row, members)
	a.Hint = fmt.Sprintf("switch on %s; `heal.witness: required` keeps etcd from starting without an answer; if that "+
		"board is gone for good, set `heal.witness: optional` in the profile here and run `agent service restart`",
		someOf(a.WaitsFor))
	if patienceLeft(s) <= 0 {
		a.Do = Hold
	}
	return a
}

// furthest is what is remembered of this board's member, and by whom.
func furthest(s State) (most Bearer, by string) {
	for _, r := range s.Recalled {
		for _, o := range r.Bearers {
			if o.Member == s.Disk.Member && o.Member != "" && sameHistory(s, o.Log) &&
				(by == "" || o.Log.Beyond(most.Log)) {
				most, by = Bearer{Member: o.Member, Log: most.Log.Max(o.Log)}, boardName(s, r.Board)
			}
		}
	}
	return most, by
}

// vouched reports whether enough boards have answered for a member to start: one that has seen it run in the time of
// its present agent, and so until it ended; else so many voters' worth of boards that remember it that nothing can have
// been committed by this board and boards that are all silent now; or a quorum that needs it not. Once the boards of
// all voters have answered, nobody is left to wait for: one may have lost its disk, and after a power cut in the middle
// of the founding none has seen another run.
func vouched(s State, members []Member) bool {
	if withoutMe(s) {
		return true
	}
	remember := 0
	for _, r := range s.Recalled {
		if slices.Contains(r.Saw, s.Disk.Member) {
			return true
		}
		if slices.ContainsFunc(r.Bearers, func(o Bearer) bool { return o.Member == s.Disk.Member }) {
			remember++
		}
	}
	if voterCount(members) > 1 && len(silentVoters(s, members)) == 0 {
		return true
	}
	others := 0
	if voterCount(members) < 2 && s.Want.Voters > 1 {
		others = 1 // there may be more voters by now
	}
	for _, m := range members {
		if !m.Learner && m.ID != s.Disk.Member {
			others++
		}
	}
	return remember >= min(voterCount(members)/2+1, others)
}

// silentVoters names the voters whose boards have not said what they remember.
func silentVoters(s State, members []Member) []string {
	var names []string
	for i, m := range members {
		answered := slices.ContainsFunc(s.Recalled, func(r Recall) bool { return r.Board == boardOf(s, m.ID) })
		if !m.Learner && m.ID != s.Disk.Member && !answered {
			names = append(names, nameOf(s, &members[i]))
		}
	}
	return names
}

// earlierMember is the member that another board has seen this board start in its present life,
// although there is no trace of one on this disk.
func earlierMember(s State) (o Bearer, by string) {
	for _, r := range s.Recalled {
		for _, o := range r.Bearers {
			if o.Life == s.Self.Life {
				return o, boardName(s, r.Board)
			}
		}
	}
	return Bearer{}, ""
}

// blankRollback decides for a board without data whose disk is older than what the others
// know of it: it begins a new life, in which it has promised and started nothing.
func blankRollback(s State) (Action, bool) {
	if s.Disk.Watched || s.Disk.State == DiskMember || s.Disk.Born {
		return Action{}, false
	}
	say := ""
	switch o, by := earlierMember(s); {
	case o.Member != "":
		say = fmt.Sprintf("this disk is older than its member: %s has seen this board run member %s in its "+
			"present life, and there is no trace of it here", by, o.Member)
	case s.Founding.Forgot && s.Disk.State == DiskEmpty:
		say = "this disk is older than the founding plan: the plan rests on a promise of this board, which is not " +
			"on its disk"
	default:
		return Action{}, false
	}
	switch {
	case s.Shadow != "":
		return besideShadow(s, DiskOlder), true
	case s.doubled(s.Self.ID):
		return awaitTwinGone(s, say), true
	}
	return archiveData(s, DiskOlder, say), true
}

// awaitTwinGone waits until it is long ago that another board showed this one's ID: what others
// remember of it may be of that one.
func awaitTwinGone(s State, say string) Action {
	return Action{Do: Wait, Row: DiskOlder, WaitsFor: []string{"the other board"},
		Why:  say + "; but another board lately showed the same board ID, and may be the one that is meant",
		Hint: fmt.Sprintf("%s; this board goes on %s after the other was last seen", anotherIdentity, twinWindow)}
}

// askFounders waits, before the first start from a plan, for the founders that may have
// seen it before: only an agent that has drawn the board's life itself needs nobody.
func askFounders(s State, row Row) (Action, bool) {
	if !s.mayBeOlder() {
		return Action{}, false
	}
	answered := 0
	for _, f := range s.Plan.Founders {
		if slices.ContainsFunc(s.Recalled, func(r Recall) bool { return r.Board == f.Board }) {
			answered++
		}
	}
	members := planMembers(s.Plan)
	// A quorum lists a member as started only some time after others have seen it run.
	enough := s.Cluster.known(s.Now) || answered >= min(len(members)/2+1, len(members)-1)
	if enough && allHeard(s) || patienceLeft(s) <= 0 && !s.Want.WitnessRequired {
		return Action{}, false
	}
	a := askOthers(s, row, members)
	if s.Want.WitnessRequired {
		a = awaitWitness(s, row, members)
	}
	a.Why = agreedWhy + "; the other founders are asked whether they have seen it start before"
	return a, true
}
