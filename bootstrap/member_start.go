package bootstrap

import (
	"fmt"
	"time"

	"muster/internal/plain"
	"muster/internal/problem"
)

const (
	// readdressAfter is how long etcd may be leaderless before its stored addresses are compared with gossip.
	readdressAfter = 3 * time.Second
	// removalWait is how long etcd's own report that its member was removed delays a restart, while the quorum is
	// asked.
	removalWait = time.Minute
)

// decideStopped starts etcd from existing data, once the data is known to be valid and the stored peer addresses are
// current.
func decideStopped(s State) Action {
	row, say := Restart, "this board is using the data on its disk"
	if listedURL(s) != "" && listedURL(s) != s.Self.PeerURL {
		row, say = Moved, fmt.Sprintf("this board's member is registered at %s, but its address is now %s", listedURL(s),
			s.Self.PeerURL)
	}
	if s.Shadow != "" {
		return awaitDuplicateCheck(s, row)
	}
	if p := otherHost(s); p != nil {
		return awaitYield(s, Twin, fmt.Sprintf("%s at %s is running the same etcd member as this board, because the "+
			"data directory was copied. This board is not starting etcd", p.Name, p.Address),
			problem.MemberTwice.Remedy())
	}
	if a, ok := checkFork(s, row); ok {
		return a
	}
	if a, ok := checkOutdatedDisk(s, row); ok {
		return a
	}
	if urls := correctedURLs(s); len(urls) > 0 {
		row = Moved
		if !quorumInPlace(s) {
			row = MovedAll
		}
		return Action{Do: Readdress, Row: row,
			Why: fmt.Sprintf("the member list has an outdated address for %s. Updating the list before starting etcd",
				plain.Count(len(urls), "member")), URLs: urls}
	}
	if a, ask := awaitMemberList(s, row); ask {
		return a
	}
	if row == Moved && healthySeen(s) && !parked(s) {
		// Update the address first, so that the leader dials this board as soon as it listens. A member that starts
		// earlier may wait 7 s before it publishes itself again (etcd v3.7.5 server/etcdserver/server.go publishV3).
		if answered(s) {
			return updatePeerURL(s)
		}
		if waited := s.Now.Sub(later(s.Here, s.Etcd.Ended)); waited < readdressAfter {
			return Action{Do: Wait, Row: Moved, Why: say + ". Notifying the other members before starting etcd",
				WaitsFor: []string{"cluster"},
				Again:    recheckInterval}
		}
	}
	if s.Disk.Readdressed {
		row = MovedAll
	}
	return Action{Do: Start, Row: row, Why: say, Eras: erasOf(s), Preserve: dropsUnsureWrites(s),
		Defragment: s.Upkeep.Owed}
}

// awaitMemberList waits briefly for the quorum's member list, so that a member removed in the meantime is not started.
func awaitMemberList(s State, row Row) (Action, bool) {
	others, here := 0, 0
	for _, m := range storedMembers(s) {
		if m.ID == s.Disk.Member {
			continue
		}
		others++
		if p := memberPeer(s, m.ID); p != nil && p.Alive {
			here++
		}
	}
	waited := s.Now.Sub(s.Here)
	wait := Action{Do: Wait, Row: row, WaitsFor: []string{"cluster"}, Again: recheckInterval}
	switch {
	case s.Etcd.Fault == FaultRemoved && !s.Cluster.AsOf.After(s.Etcd.Ended) && s.Now.Sub(s.Etcd.Ended) < removalWait:
		wait.Why = "etcd reports that this board's member was removed. Asking the cluster to confirm"
		return wait, true
	case s.Cluster.known(s.Now), others == 0 && len(storedMembers(s)) > 0:
		return Action{}, false
	case others == here && quorumAwaitsStarts(s):
		// The survivors' gossip may still say that they are healthy.
		return Action{}, false
	case healthySeen(s):
		wait.Why = "asking the cluster whether this board is still a member"
		return wait, waited < quorumReadWait
	case others == here && others > 0:
		return Action{}, false
	}
	wait.Why = "this board has existing data, and is looking for the other members before it starts etcd"
	return wait, waited < discoveryWait
}

// quorumAwaitsStarts reports whether several voters have returned together, and no quorum can answer until one of them
// starts.
func quorumAwaitsStarts(s State) bool {
	members := storedMembers(s)
	stopped := 0
	for _, m := range members {
		if p := memberPeer(s, m.ID); !m.Learner && p != nil && p.Alive && !p.runs() {
			stopped++
		}
	}
	voters := voterCount(members)
	return stopped > 0 && 2*(stopped+1) >= voters && 2*len(runningVoters(s)) <= voters
}
