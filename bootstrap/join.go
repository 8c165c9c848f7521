package bootstrap

import (
	"fmt"
	"time"
)

// planned handles an empty board that knows the chosen plan: it founds, joins or stands by.
func planned(s State) Action {
	switch {
	case namesMe(s) && Deserted(s):
		a, ok := switchPlan(s)
		if !ok {
			a = Action{Do: Wait, Row: TwoClusters,
				Why: "the plan names this board, and most others of it are gone for good", Again: time.Second}
		}
		return a
	case namesMe(s):
		return start(s, FoundAgreed, agreedWhy)
	case !s.Disk.Watched && s.Etcd.Proc == ProcStopped:
		// Begin a new life, or an old image of this card could take the seat in which a newer one has started a member.
		// No witness is needed, because no seat was ever offered to a new life.
		return Action{Do: SetAside, Row: PlanKnowsMeNot, Cause: PlanKnowsMeNot,
			Why: "a plan was chosen without this board; it prepares to join that cluster"}
	case unfitSpare(s):
		return noSpare(s)
	case seat(s) != nil:
		return join(s, seat(s), JoinSeated)
	case clusterSeen(s) && formerMemberListed(s) && s.doubled(s.Self.ID):
		return Action{Do: Wait, Row: Reflashed, WaitsFor: []string{"the other board"},
			Why: "the cluster lists this board's ID under another life; the old member stays for now, because " +
				"another board recently showed the same ID",
			Hint: fmt.Sprintf("%s; an earlier member of this board is removed %s after the other was last seen",
				anotherIdentity, twinWindow)}
	case clusterSeen(s) && formerMemberListed(s):
		return Action{Do: Wait, Row: Reflashed,
			Why: "the cluster lists this board under an earlier life, whose disk is gone; its old member is " +
				"removed first",
			WaitsFor: []string{"leader"}, Hint: "the leader's board does it, once all other voters answer and a " +
				"replacement may be added; `agent status` there says what is missing"}
	case clusterSeen(s):
		return standby(s)
	}
	if a, ok := switchPlan(s); ok {
		return a
	}
	if a, ok := allDataLost(s); ok {
		return a
	}
	a := Action{Do: Wait, Row: PlanKnowsMeNot, Why: "a plan was chosen without this board; it waits for the cluster",
		Hint:     "switch on the boards that hold the data; the boards never found a second cluster on their own",
		WaitsFor: absentHosts(s)}
	if wasFounder(s) {
		a.Why = "the plan names an earlier life of this board, whose disk is gone; it waits for the cluster"
	}
	if len(a.WaitsFor) == 0 {
		a.Hint = "the boards of the plan are here; their cluster has not answered yet"
		if gone := wipedVoters(s); quorumGone(planMembers(s.Plan), len(gone)) {
			a.Hint = quorumGoneHint(gone)
		}
	}
	return a
}

func standby(s State) Action {
	a := Action{Do: Wait, Row: JoinStandby, Why: "the cluster runs without this board; it stands by"}
	if s.Cluster.known(s.Now) {
		a.Why = fmt.Sprintf("the cluster has %s; this board stands by", count(s.Cluster.voters(), "voter"))
	}
	return a
}

func formerMemberListed(s State) bool {
	id, ok := s.Plan.MemberID(s.Self.ID)
	return ok && wasFounder(s) && s.Cluster.known(s.Now) && s.Cluster.lists(FormatID(id))
}

// seat returns the member that a leader added for this board's present life, if a quorum lists it as not started.
func seat(s State) *Member {
	if !s.Cluster.known(s.Now) || s.Self.Life == "" {
		return nil
	}
	for _, p := range s.Peers {
		m := listed(s.Cluster.Members, p.Seat.Member)
		if m != nil && p.Alive && p.Seat.Life == s.Self.Life && m.PeerURL == s.Self.PeerURL && !m.Started {
			return m
		}
	}
	return nil
}

// join starts etcd as the member m, with exactly the member list of the quorum.
func join(s State, m *Member, row Row) Action {
	if s.Etcd.Proc == ProcStopped && s.Shadow != "" {
		return besideShadow(s, row)
	}
	if s.Etcd.Proc == ProcStopped {
		return Action{Do: Start, Row: row, Why: seatedWhy, Target: m.ID, Members: s.Cluster.Members}
	}
	return etcdStatus(s, startedAs(s, row), seatedWhy)
}

const seatedWhy = "the quorum lists this board as a learner, added for its present life"
