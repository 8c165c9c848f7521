package bootstrap

import "time"

// leaveNotice is how long a board shows that it leaves before its member goes. Gossip takes some tenths of a second to tell
// all boards, and their local endpoints as long to move the clients.
const leaveNotice = time.Second

// leave carries out the order beside a member that works and that the others can
// do without: leadership first, then the seat. That it is not listed any more, and
// what follows, is found by the row removed.
func leave(s State) Action {
	if s.Etcd.Leader {
		if m, ok := successor(s); ok {
			return Action{Do: Transfer, Row: Leave, Why: "this board leaves; leadership goes to " + nameOf(s, &m),
				Target: m.ID, Members: s.Cluster.Members, Again: recheckInterval}
		}
		if s.Cluster.voters() > 1 {
			// Without this board the others might not reach each other.
			return Action{Do: Wait, Row: Leave,
				Why:      "this board was asked to leave and leads, and no other voter can take over",
				WaitsFor: []string{"leader"}, Again: recheckInterval}
		}
	}
	if told := s.Now.Sub(s.Since); s.Row != Leave || told < leaveNotice {
		return Action{Do: Wait, Row: Leave, Why: "this board leaves; its clients change to other members first",
			WaitsFor: []string{"clients"}, Again: leaveNotice}
	}
	return Action{Do: Remove, Row: Leave, Why: "this board leaves; its member is removed", Target: s.Disk.Member,
		Members: s.Cluster.Members, Again: recheckInterval}
}

// left stays out until `agent join` is run again, however often the service starts until then. With --foreground every
// start is such a run (newAgent in agent/run.go).
func left(State) Action {
	return Action{Do: Wait, Row: Leave, Why: "this board has left the cluster as it was asked to, and takes no seat",
		Hint: "to have it back, run `agent join` with the profile", WaitsFor: []string{"agent join"}}
}
