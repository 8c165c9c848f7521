package bootstrap

import (
	"strings"
	"time"

	"muster/internal/problem"
)

// Order is a one-time command from the owner. The zero value means none.
type Order string

// OrderLeave gives up this board's seat gracefully. OrderYield archives the data of a board that holds.
const (
	OrderLeave Order = "leave"
	OrderYield Order = "yield"
	// OrderClaim is the opposite of OrderYield: the data belongs to this board, though it was created on other
	// hardware.
	OrderClaim Order = "claim"
	// OrderRecover makes a new cluster from the data of this board: see RecoverRefusal.
	OrderRecover Order = "recover"
	// OrderRestart becomes a RestartRequest. OrderJoin readmits a board that has left.
	OrderRestart Order = "restart"
	OrderJoin    Order = "join"
	// OrderRotate creates a new secret for the fleet. OrderRotateFinish drops the old secret, and OrderRotateStop the
	// new one. All three are carried out at once.
	OrderRotate       Order = "rotate"
	OrderRotateFinish Order = "rotate/finish"
	OrderRotateStop   Order = "rotate/stop"
	// OrderExpel is OrderRotate, except that the expelled boards do not get the new secret.
	OrderExpel Order = "expel"
	// OrderForget takes other boards off the lists. OrderEject announces that this agent ends and its member goes on.
	// Both change only the Departures.
	OrderForget Order = "forget"
	OrderEject  Order = "eject"
)

// orderLimit is how long an order may wait to begin. Carrying it out later would surprise the owner.
const orderLimit = 30 * time.Second

// Ordered is an order that the board has accepted and not begun.
type Ordered struct {
	Order Order // "" for none
	At    time.Time
	Succession
}

// Begun clears the order once it has become an intent on disk.
func (o *Ordered) Begun(in Intent) {
	if in.Do == IntentLeave || in.Do == IntentRecover {
		o.Order = ""
	}
}

// Present returns the order, or "" once it has expired. An expired order stays expired even if the clock goes back.
func (o *Ordered) Present(now time.Time) Order {
	if now.Sub(o.At) > orderLimit {
		o.Order = ""
	}
	return o.Order
}

// KeptSnapshot is a snapshot in this board's store.
type KeptSnapshot struct {
	Name     string `json:"Name"`
	Cluster  string `json:"Cluster"` // "": unknown
	Revision int64  `json:"Revision"`
	Verified bool   `json:"Verified"` // its hash matched that of the voters
	Readable bool   `json:"Readable"` // its record could be read
	// Stopped says that it is a sound copy of a stopped member's database, which no voter could verify.
	Stopped bool        `json:"Stopped,omitempty"`
	Applied LogPosition `json:"Applied,omitzero"` // the last log entry in it; zero: unknown
}

// OrderWaits reports whether an order must be put off, because this board has not finished looking for its peers.
func OrderWaits(s State, o Order) bool {
	return (o == OrderClaim || o == OrderRotate || o == OrderExpel) && StillLooks(s)
}

// OrderProblem returns why this board must refuse an order now, if it must. s.Succession describes an order to recover;
// kept are this board's snapshots, newest first.
func OrderProblem(s State, o Order, kept []KeptSnapshot) problem.Problem {
	switch o {
	case OrderLeave:
		return leaveProblem(s)
	case OrderYield:
		return yieldProblem(s)
	case OrderClaim:
		return BacklogProblem(s).Else(claimProblem(s))
	case OrderRecover:
		s.Kept = kept
		return snapshotRefusal(s).Else(recoverProblem(s))
	}
	return problem.Problem{}
}

// ClaimRefusal returns why this board cannot claim the data on its disk, or "". Data that another living board uses
// belongs to that board.
func ClaimRefusal(s State) string { return claimProblem(s).Text() }

func claimProblem(s State) problem.Problem {
	switch d := s.Disk; {
	case d.State == DiskUnknown:
		return problem.OrderRefused.Found("the data directory cannot be read, so Muster cannot tell which board the " +
			"data belongs to. Check the disk and the directory's permissions, then try again")
	case d.Intent.Do == IntentArchive:
		return problem.OrderRefused.Found("this data is already being moved to the archive, so it can no longer be claimed")
	case d.State != DiskMember && d.State != DiskDamaged && d.Hardware != MatchUnknown:
		return problem.OrderRefused.Found("there is no data on this board to claim")
	case d.Signature == MatchOther && !d.OtherLife:
		return problem.DataWithoutState.Refuses("the data directory comes from another board, or from an earlier " +
			"installation on this one")
	case restoredByHand(s):
		return problem.OrderRefused.Found(anotherClusterWhy(s, ownCluster(s)) + ", so a claim would not start etcd").
			Because(restoredRemedy(s))
	case d.Hardware == MatchSame && d.Signature == MatchSame && !d.Overtaken:
		return problem.OrderRefused.Found("the data on this board already belongs to it, so there is nothing to claim")
	case s.Self.PeerURL == "":
		return problem.OrderRefused.Found("this board has no IP address, so it cannot check whether another board is " +
			"using this data. Connect it to the network, then try again")
	}
	return problem.OrderRefused.Found(livesElsewhere(s))
}

// LeaveRefusal returns why this board may not leave now, or "". Leaving must cost neither the quorum nor the only copy
// of the data.
func LeaveRefusal(s State) string { return leaveProblem(s).Text() }

const noQuorumWithout = ", so the cluster would lose quorum without this board"

func leaveProblem(s State) problem.Problem {
	switch {
	case s.Disk.State == DiskEmpty && s.Plan == nil && s.Founding.Promised != "":
		return problem.OrderRefused.Found("the cluster is still being created, and this board may be chosen as an " +
			"initial member. Try again once the cluster is running")
	case s.Disk.State == DiskEmpty && s.Plan != nil && planNamesMe(s) && !s.Cluster.known(s.Now):
		return problem.OrderRefused.Found("this board was chosen as an initial member, and the new cluster does not " +
			"have a quorum without it yet. Try again once the cluster is running")
	case s.Disk.State == DiskEmpty:
		return problem.Problem{}
	}
	m := findMember(s.Cluster.Members, s.Disk.Member)
	switch {
	case !s.Cluster.known(s.Now):
		return problem.OrderRefused.Found("no quorum is reachable, so Muster cannot check that it is safe to remove " +
			"this board. Bring a majority of the voters back first")
	case m == nil || m.Learner:
		return problem.Problem{}
	case s.Cluster.voters() == 1:
		return problem.OrderRefused.Found("this board is the only voter, so the cluster's data would be lost if it " +
			"left. It can leave once other boards have become voters")
	case len(unhealthyVoters(s)) > 0:
		return problem.VotersUnwell.Refuses(strings.Join(unhealthyVoters(s), ", ") + noQuorumWithout)
	}
	if why := disconnectedWithout(s, s.Disk.Member, s.Cluster.voters()-1); why != "" {
		return problem.BetweenOtherVoters.Refuses(why + noQuorumWithout)
	}
	return problem.Problem{}
}

// yieldProblem returns why `agent yield` does not apply to this board. A healthy member must use `agent leave` instead.
func yieldProblem(s State) problem.Problem {
	switch {
	case s.Disk.State == DiskUnknown && !s.Disk.ownLogFails(),
		s.Row == Twin && otherHost(s) == nil && (!s.Disk.Overtaken || s.Shadow != ""):
		return problem.YieldUseless.Refuses("`agent yield` cannot fix this board's problem")
	case s.Disk.State == DiskEmpty && s.Disk.Intent.Do == "" && !s.Disk.Born && s.Row != TwoClusters:
		return problem.OrderRefused.Found("there is no data on this board to discard")
	case s.Etcd.Proc == ProcRunning && otherClusterPeer(s) == nil && !s.Cluster.Fenced && s.Etcd.Quorum == QuorumHeld:
		return problem.LeaveInstead.Refuses("this board is a working member of a cluster that has a quorum")
	case s.Etcd.Proc == ProcRunning && otherClusterPeer(s) == nil && !s.Cluster.Fenced &&
		!lacksData(s.Etcd.Learner, s.Disk.Log):
		return problem.OrderRefused.Found("etcd on this board is waiting for a quorum, and discarding its data would " +
			"not restore the quorum. Bring the other voters back instead")
	}
	return problem.Problem{}
}
