package bootstrap

import (
	"fmt"
	"time"

	"muster/bootstrap/founding"
)

const (
	// rivalAfter is how long a second cluster is seen before anything is done about
	// it: a board that has just been set aside shows its past badge for a moment.
	rivalAfter = 5 * time.Second
	// yieldGrace is how long a board that gives way waits for the others of its
	// cluster, so that each of them can still ask their quorum.
	yieldGrace = 15 * time.Second
)

// ClusterOf is the ID of the cluster that this board is of: the plan's, else the one of its data; "" while it knows
// neither. Where its own is deserted it is the other one. disk and plan may be newer than the state.
func ClusterOf(s State, disk Disk, plan *founding.Plan) string {
	switch {
	case Deserted(s):
		return clusterID(s.Founding.Rival)
	case plan != nil:
		return clusterID(plan)
	}
	return disk.Cluster
}

// OthersSeen reports whether a living board holds data of another cluster than this
// board's: then whether users ever wrote to this one decides.
func OthersSeen(s State) bool {
	return s.Disk.Cluster != "" && otherCluster(s, s.Disk.Cluster) != nil
}

// besideRival decides for a member that works while another cluster of this
// fleet works too. The cluster that no user ever wrote to gives way: behind a
// fence, so that nobody writes to it any more once that was read.
func besideRival(s State) Action {
	p := rival(s)
	say := fmt.Sprintf("etcd runs here in cluster %s, and %s holds cluster %s", s.Disk.Cluster, p.Name, p.Cluster)
	switch {
	case s.Order == OrderYield:
		return yield(s, say)
	case !givesWay(s, p):
		if a, ok := unfence(s); ok {
			return a
		}
		if s.Etcd.Leader && s.Cluster.known(s.Now) {
			// Its seats are kept all the same.
			if a, open := reconcileSeats(s); open {
				return a
			}
		}
		if displaces(s.Plan, p.Cluster) {
			return besideDisplaced(s, p)
		}
		if s.Founding.Rival == nil && p.Plan != "" && s.Now.Sub(s.Rivaled) < rivalAfter {
			// A badge is faster than its plan, which may say that this cluster was replaced.
			return Action{Do: Wait, Row: TwoClusters, Why: say + "; this board waits for that cluster's plan",
				WaitsFor: []string{"plan"}, Again: recheckInterval}
		}
		return hold(TwoClusters, say,
			fmt.Sprintf("run `agent status` on %s; if it names the same two clusters, decide which one stays, "+
				"and run `agent yield` on each board of the other", p.Name))
	case s.Now.Sub(s.Rivaled) < rivalAfter:
		return Action{Do: Wait, Row: TwoClusters, Why: say + "; this one has no keys and is about to give way",
			Again: time.Second}
	case s.Cluster.Fenced:
		return Action{Do: Pledge, Row: TwoClusters, Why: say + "; this one is empty, so it gives way",
			Intent: Intent{Do: IntentYield, Cluster: s.Disk.Cluster}}
	case s.Etcd.Leader:
		return Action{Do: Fence, Row: TwoClusters, Why: say +
			"; this one is empty, so it stops taking writes and gives way", Members: s.Cluster.Members,
			Again: time.Second}
	}
	return Action{Do: Wait, Row: TwoClusters, Why: say + "; this one is about to give way",
		WaitsFor: []string{"leader"}, Again: time.Second}
}

// unfence lets a cluster take writes again in which keys were found behind the
// fence. Where none were found a board may have pledged itself on that, and what
// was written from then on could be given up.
func unfence(s State) (Action, bool) {
	if !s.Cluster.Fenced || !s.Etcd.Leader || !s.Cluster.known(s.Now) || s.Cluster.Keys != KeysSome {
		return Action{}, false
	}
	return Action{Do: Unfence, Row: TwoClusters,
		Why:     "keys were found in this cluster: it does not give way, and takes writes again",
		Members: s.Cluster.Members, Again: time.Second}, true
}

// givesWay reports whether this board's cluster is the one to go: a quorum of it has
// just said that it has no keys, and the other has some; of two without, the one
// with the higher ID goes.
func givesWay(s State, p *Peer) bool {
	if s.Plan != nil && s.Founding.Rival == nil || !s.Cluster.known(s.Now) || s.Cluster.Keys != KeysNone {
		// Without the other plan this board would have no fleet to go to.
		return false
	}
	return p.Keys == KeysSome || p.Keys == KeysNone && s.Disk.Cluster > p.Cluster
}

// Deserted reports whether another plan's cluster works and has replaced this board's cluster: it was made from this
// one's data, or too many voters here lost their data for a quorum and no living board has any.
func Deserted(s State) bool {
	if s.Plan == nil || s.Founding.Rival == nil {
		return false
	}
	if displaced(s) {
		return true
	}
	mine, theirs := clusterID(s.Plan), clusterID(s.Founding.Rival)
	held := s.Etcd.Proc == ProcRunning && s.Etcd.Quorum == QuorumHeld
	if held || s.Cluster.known(s.Now) && s.Cluster.ID == mine || s.Disk.State == DiskMember && s.Disk.Cluster != mine {
		return false
	}
	if succeeded(s) {
		return true
	}
	works := false
	for _, p := range s.Peers {
		if p.Alive && p.Cluster == mine {
			return false
		}
		works = works || p.Alive && p.Healthy && p.Cluster == theirs
	}
	voters, gone := 0, 0
	for _, m := range clusterMembers(s) {
		if m.Learner {
			continue
		}
		voters++
		if host, known := hostOf(s, m.ID); known && lostDisk(s, host) {
			gone++
		}
	}
	return works && voters > 0 && voters-gone <= voters/2
}

// leaveDeserted gives up data of a cluster that can have no quorum any more, once a
// quorum of the other one has answered, and users have begun to write there. An
// empty cluster is no reason: then this may be the data that they miss.
func leaveDeserted(s State) Action {
	if displaced(s) {
		return leaveDisplaced(s)
	}
	theirs, keys := clusterID(s.Founding.Rival), false
	for _, p := range s.Peers {
		keys = keys || p.Alive && p.Healthy && p.Cluster == theirs && p.Keys == KeysSome
	}
	a := archiveIf(s, StaleData, keys && s.Other.known(s.Now) && s.Other.ID == theirs,
		fmt.Sprintf("the data here belongs to cluster %s, most of whose members are gone for good; this fleet holds "+
			"cluster %s now", s.Disk.Cluster, theirs), yieldHint)
	if a.Do == SetAside {
		a.Plan = s.Founding.Rival
	}
	return a
}

// yield gives up this board's cluster for the other one.
func yield(s State, say string) Action {
	a := archiveData(s, TwoClusters, say)
	if a.Do == SetAside {
		a.Plan = s.Founding.Rival
	}
	return a
}

// finishYield goes on where this board has pledged to give up its cluster. The
// evidence was a quorum's: it lasts, although the quorum may be gone by now.
func finishYield(s State) Action {
	say := fmt.Sprintf("cluster %s has no keys and gives way to the fleet's other cluster", s.Disk.Intent.Cluster)
	if s.Cluster.known(s.Now) && s.Cluster.Keys == KeysSome {
		// Somebody took the fence away by hand.
		return awaitYield(s, TwoClusters, say+", and was written to since", "decide which cluster stays; "+yieldHint)
	}
	if s.Disk.State == DiskMember && s.Disk.Cluster != s.Disk.Intent.Cluster {
		return awaitYield(s, TwoClusters, say+", and other data is here", yieldHint)
	}
	if s.Founding.Rival == nil && s.Plan != nil && clusterID(s.Plan) == s.Disk.Intent.Cluster {
		return Action{Do: Wait, Row: TwoClusters, Why: say + "; this board waits for that cluster's plan",
			WaitsFor: []string{"plan"}, Again: time.Second}
	}
	for _, p := range s.Peers {
		if p.Alive && p.Role == "voter" && p.Cluster == s.Disk.Intent.Cluster && s.Row == TwoClusters &&
			s.Now.Sub(s.Since) < yieldGrace+rivalAfter {
			return Action{Do: Wait, Row: TwoClusters, Why: say + "; its other boards get a moment to follow",
				WaitsFor: []string{p.Name}, Again: time.Second}
		}
	}
	return yield(s, say)
}

// switchPlan decides for a board without data that knows the plan of a deserted
// cluster.
func switchPlan(s State) (Action, bool) {
	if !Deserted(s) || s.Now.Sub(s.Settled) < rivalAfter {
		return Action{}, false
	}
	if displaced(s) {
		return Action{Do: TakePlan, Row: JoinStandby, Plan: s.Founding.Rival,
			Why: "this board goes to cluster " + clusterID(s.Founding.Rival) + ", which holds the fleet's data"}, true
	}
	return Action{Do: TakePlan, Row: TwoClusters, Plan: s.Founding.Rival,
		Why: fmt.Sprintf("most members of cluster %s are gone for good; this board goes to cluster %s",
			clusterID(s.Plan), clusterID(s.Founding.Rival))}, true
}

// stale decides for data of another cluster than the fleet's.
func stale(s State, fleets string) Action {
	confirmed := s.Cluster.known(s.Now) && s.Cluster.ID != s.Disk.Cluster
	return archiveIf(s, StaleData, confirmed, fmt.Sprintf("the data here belongs to cluster %s, this fleet's is %s",
		s.Disk.Cluster, fleets),
		"the data is kept and not started until a quorum of this fleet answers; switch on the boards that hold it; "+
			yieldHint)
}

// otherCluster is a living peer that holds data of another cluster than id.
func otherCluster(s State, id string) *Peer {
	for i, p := range s.Peers {
		if p.Alive && p.Cluster != "" && p.Cluster != id {
			return &s.Peers[i]
		}
	}
	return nil
}

// rival is a living peer that works in another cluster. An old card that only
// holds data of one is not a rival.
func rival(s State) *Peer {
	for i, p := range s.Peers {
		if p.Alive && p.Healthy && p.Cluster != "" && s.Disk.Cluster != "" && p.Cluster != s.Disk.Cluster {
			return &s.Peers[i]
		}
	}
	return nil
}

// TellApart moves what was read of a rival's cluster from Cluster to Other.
func (o *Observation) TellApart() {
	if rival := o.Founding.Rival; rival != nil && o.Cluster.ID == clusterID(rival) {
		o.Other, o.Cluster = o.Cluster, Cluster{}
	}
}
