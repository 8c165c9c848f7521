package bootstrap

import (
	"fmt"
	"time"

	"muster/internal/plain"
	"muster/internal/problem"
)

// Unready says that a board without data does not run the fleet's settings, and so may not take a seat yet.
type Unready struct {
	Why string `json:"Why"` // a clause about this board; "": it is ready
	// Declines asks the leader to offer no seat. The gossip metadata then shows VoteNever.
	Declines bool           `json:"Declines"`
	Remedy   problem.Remedy `json:"Remedy,omitzero"` // zero if the board gets ready by itself
}

// decideWithPlan handles an empty board that knows the chosen plan. It becomes an initial member, a learner or a
// standby.
func decideWithPlan(s State) Action {
	switch {
	case planNamesMe(s) && Deserted(s):
		a, ok := switchPlan(s)
		if !ok {
			a = Action{Do: Wait, Row: TwoClusters,
				Why: "this board was chosen as an initial member of a cluster, but the fleet now uses a different " +
					"cluster. This board will switch to it automatically",
				Again: time.Second}
		}
		return a
	case planNamesMe(s):
		return startFounder(s, FoundAgreed, agreedWhy)
	case !s.Disk.Watched && s.Etcd.Proc == ProcStopped:
		// Begin a new life, or an old image of this card could take the seat in which a newer one has started a member.
		// No witness is needed, because no seat was ever offered to a new life.
		return Action{Do: ArchiveData, Row: PlanKnowsMeNot, Cause: PlanKnowsMeNot,
			Why: "the cluster was created without this board, which is now preparing to join it"}
	case etcdCannotJoin(s):
		return holdEtcdCannotJoin(s)
	case offeredMember(s) != nil && s.Unready.Why != "":
		return Action{Do: Wait, Row: JoinSeated,
			Why:   "this board was added to the cluster but cannot start etcd yet: " + s.Unready.Why,
			Again: recheckInterval}.advise(s.Unready.Remedy.At(s.Self.ID).Else(problem.SeatAwaitsSettings.Remedy()))
	case offeredMember(s) != nil:
		return join(s, offeredMember(s), JoinSeated)
	case clusterSeen(s) && formerMemberListed(s) && s.duplicated(s.Self.ID):
		return Action{Do: Wait, Row: Reflashed, WaitsFor: []string{"the other board"},
			Why: "the cluster still has a member from another installation of this board. That member is not being " +
				"removed yet, because another board recently used the same board ID"}.
			advise(problem.SeatAwaitsTwin.Remedy(plain.Duration(duplicateWindow)))
	case clusterSeen(s) && formerMemberListed(s):
		return Action{Do: Wait, Row: Reflashed,
			Why: "this board came back with an empty disk. The cluster must remove its old member before this " +
				"board can rejoin",
			WaitsFor: []string{"leader"}}.advise(problem.SeatAwaitsRemoval.Remedy())
	case clusterSeen(s):
		return standby(s)
	}
	if a, ok := checkOtherPlan(s); ok {
		return a
	}
	if Deserted(s) {
		return Action{Do: Wait, Row: PlanKnowsMeNot, Again: time.Second,
			Why: "this board is a standby of a cluster that the fleet no longer uses. It will switch to the fleet's " +
				"cluster automatically"}
	}
	if a, ok := allDataLost(s); ok {
		return a
	}
	a := Action{Do: Wait, Row: PlanKnowsMeNot, Why: "this board is a standby (it has no etcd data). It is " +
		"waiting for the cluster to respond, which needs a quorum of the voters",
		WaitsFor: absentHosts(s)}
	if len(a.WaitsFor) > 0 {
		return a.advise(outOfReachOf(s).after(problem.HoldersOff.Remedy()))
	}
	if names, tooFew := restoredVoters(s); len(names) > 0 && tooFew {
		return a.advise(votersRestoredRemedy(s, names))
	}
	if m := Assess(s, RollCall{}).Margin; m.Halted() && m.lostForGood() {
		a.Why += ". Most voters have lost their data, so the cluster cannot regain quorum on its own"
		return a.advise(dataGoneRemedy(s, m.Wiped))
	}
	return a.advise(problem.HoldersSilent.Remedy())
}

func standby(s State) Action {
	a := Action{Do: Wait, Row: JoinStandby, Why: "this board is a standby. Another board reports that the " +
		"cluster has a leader, and this board is still trying to connect to the cluster"}
	if s.Cluster.known(s.Now) {
		a.Why = fmt.Sprintf("the cluster has %s, and this board is a standby", plain.Count(s.Cluster.voters(), "voter"))
		a.Unanswered = "this board is a standby, and has just lost contact with the voters"
	}
	if s.Unready.Declines {
		a.Why += ". It cannot become a voter for now, because " + s.Unready.Why
		a.Unanswered = ""
		return a.advise(s.Unready.Remedy.At(s.Self.ID))
	}
	return a
}

func formerMemberListed(s State) bool {
	id, ok := s.Plan.MemberID(s.Self.ID)
	return ok && wasFounder(s) && s.Cluster.known(s.Now) && s.Cluster.lists(FormatID(id))
}

// offeredMember returns the member that a leader added for this board's current incarnation, if a quorum lists it as
// not started.
func offeredMember(s State) *Member {
	if !s.Cluster.known(s.Now) || s.Self.Life == "" {
		return nil
	}
	for _, p := range s.Peers {
		m := findMember(s.Cluster.Members, p.Seat.Member)
		if m != nil && p.Alive && p.Seat.Life == s.Self.Life && m.PeerURL == s.Self.PeerURL && !m.Started {
			return m
		}
	}
	return nil
}

// join starts etcd as the member m, with exactly the member list of the quorum.
func join(s State, m *Member, row Row) Action {
	if s.Etcd.Proc == ProcStopped && s.Shadow != "" {
		return awaitDuplicateCheck(s, row)
	}
	if s.Etcd.Proc == ProcStopped {
		return Action{Do: Start, Row: row, Why: seatedWhy, Target: m.ID, Members: s.Cluster.Members}
	}
	return etcdStatus(s, startedAs(s, row), seatedWhy)
}

const seatedWhy = "this board was added to the cluster and is joining as a learner"

// checkOtherPlan handles a board without data whose cluster does not answer, while another cluster of the fleet works.
func checkOtherPlan(s State) (Action, bool) {
	if s.Plan == nil {
		return Action{}, false
	}
	if a, ok := switchPlan(s); ok {
		return a, true
	}
	if a, ok := checkSuccessor(s); ok {
		return a, true
	}
	return holdWhileFormerClusterWorks(s)
}
