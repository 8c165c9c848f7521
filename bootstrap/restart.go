package bootstrap

import (
	"fmt"
	"time"
)

const (
	// stranded is how long etcd may be without a leader before the addresses in
	// its database are compared with those in gossip.
	stranded = 3 * time.Second
	// rumoured is how long the word of a server that stopped by itself stands
	// against starting it again.
	rumoured = time.Minute
)

// restart starts etcd from its data, once it is clear that the data is of use,
// and with the addresses where the other members are now.
func restart(s State) Action {
	row, say := Restart, "this board's own data is on its disk"
	if listedURL(s) != "" && listedURL(s) != s.Self.PeerURL {
		row, say = Moved, fmt.Sprintf("the member is listed at %s, this board is at %s now", listedURL(s),
			s.Self.PeerURL)
	}
	if s.Shadow != "" {
		return besideShadow(s, row)
	}
	if p := bearer(s); p != nil {
		return byOrderOnly(s, Twin, fmt.Sprintf("%s at %s has the member of the data here too: its data directory "+
			"was copied", p.Name, p.Address),
			"a member never runs on two boards; switch the other one off if this is the right one, else "+byOrder)
	}
	if a, ok := fork(s, row); ok {
		return a
	}
	if a, ok := older(s, row); ok {
		return a
	}
	if urls := misplaced(s); len(urls) > 0 {
		row = Moved
		if !inPlace(s) {
			row = MovedAll
		}
		return Action{Do: Readdress, Row: row,
			Why: fmt.Sprintf("%s elsewhere than listed; the list is corrected before etcd starts",
				count(len(urls), "member")), URLs: urls}
	}
	if a, ask := askFirst(s, row); ask {
		return a
	}
	if row == Moved && healthySeen(s) && !parked(s) {
		// The leader dials this board as soon as it listens if it knows where. A
		// member that starts before that may wait 7 s until it publishes itself again
		// (etcd v3.7.3 server/etcdserver/server.go publishV3).
		if answered(s) {
			return follow(s)
		}
		if waited := s.Now.Sub(later(s.Here, s.Etcd.Ended)); waited < stranded {
			return Action{Do: Wait, Row: Moved, Why: say + "; the others are told first", WaitsFor: []string{"cluster"},
				Again: tend}
		}
	}
	if s.Disk.Readdressed {
		row = MovedAll
	}
	return Action{Do: Start, Row: row, Why: say, Eras: erasOf(s)}
}

// askFirst waits for a member list where there may be one: a member that was
// removed meanwhile is never started.
func askFirst(s State, row Row) (Action, bool) {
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
	wait := Action{Do: Wait, Row: row, WaitsFor: []string{"cluster"}, Again: tend}
	switch {
	case s.Etcd.Fault == FaultRemoved && !s.Cluster.AsOf.After(s.Etcd.Ended) && s.Now.Sub(s.Etcd.Ended) < rumoured:
		wait.Why = "etcd says that its member was removed; the quorum is asked"
		return wait, true
	case s.Cluster.known(s.Now), others == 0 && len(storedMembers(s)) > 0:
		return Action{}, false
	case healthySeen(s):
		wait.Why = "the quorum is asked whether it still lists this board's member"
		return wait, waited < asking
	case others == here && others > 0:
		return Action{}, false
	}
	wait.Why = "this board's own data is on its disk; the other members get a moment to be seen"
	return wait, waited < looking
}
