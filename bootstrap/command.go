package bootstrap

import (
	"strings"
	"time"

	"muster/internal/problem"
)

// Request is a one-time command from the owner. The zero value means none.
type Request string

// RequestLeave gives up this board's seat gracefully. RequestYield archives the data of a board that holds.
const (
	RequestLeave Request = "leave"
	RequestYield Request = "yield"
	// RequestClaim is the opposite of RequestYield: the data belongs to this board, though it was created on other
	// hardware.
	RequestClaim Request = "claim"
	// RequestRecover makes a new cluster from the data of this board: see RecoverRefusal.
	RequestRecover Request = "recover"
	// RequestRestart becomes a RestartRequest. RequestJoin readmits a board that has left.
	RequestRestart Request = "restart"
	RequestJoin    Request = "join"
	// RequestRotate creates a new secret for the fleet. RequestRotateFinish drops the old secret, and RequestRotateStop
	// the new one. All three are carried out at once.
	RequestRotate       Request = "rotate"
	RequestRotateFinish Request = "rotate/finish"
	RequestRotateStop   Request = "rotate/stop"
	// RequestExpel is RequestRotate, except that the expelled boards do not get the new secret.
	RequestExpel Request = "expel"
	// RequestForget takes other boards off the lists. RequestEject announces that this agent ends and its member goes
	// on. Both change only the Departures.
	RequestForget Request = "forget"
	RequestEject  Request = "eject"
)

// requestLimit is how long a request may wait to begin. Carrying it out later would surprise the owner.
const requestLimit = 30 * time.Second

// AcceptedRequest is a request that the board has accepted and not carried out.
type AcceptedRequest struct {
	Request Request // "" for none
	At      time.Time
	Succession
}

// Begun clears a request to recover once it has become an intent on disk. A request to leave stays, because it limits
// the time in which the board may remove its member.
func (o *AcceptedRequest) Begun(in Intent) {
	if in.Do == IntentRecover {
		o.Request = ""
	}
}

// Present returns the request, or "" once it has expired. An expired request stays expired even if the clock goes back.
func (o *AcceptedRequest) Present(now time.Time) Request {
	if now.Sub(o.At) > requestLimit {
		o.Request = ""
	}
	return o.Request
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

// RequestWaits reports whether a request must be put off, because this board has not finished looking for its peers.
func RequestWaits(s State, o Request) bool {
	return (o == RequestClaim || o == RequestRotate || o == RequestExpel) && StillLooks(s)
}

// RequestProblem returns why this board must refuse a request now, if it must. s.Succession describes a request to
// recover; kept are this board's snapshots, newest first.
func RequestProblem(s State, o Request, kept []KeptSnapshot) problem.Problem {
	switch o {
	case RequestLeave:
		return leaveProblem(s)
	case RequestYield:
		return yieldProblem(s)
	case RequestClaim:
		return BacklogProblem(s).Else(claimProblem(s))
	case RequestRecover:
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
		return problem.RequestRefused.Found("the data directory cannot be read, so Muster cannot tell which board the " +
			"data belongs to. Check the disk and the directory's permissions, then try again")
	case d.Intent.Do == IntentArchive:
		return problem.RequestRefused.Found("this data is already being moved to the archive, so it can no longer be claimed")
	case d.State != DiskMember && d.State != DiskDamaged && d.Hardware != MatchUnknown:
		return problem.RequestRefused.Found("there is no data on this board to claim")
	case d.Signature == MatchOther && !d.OtherLife:
		return problem.DataWithoutState.Refuses("the data directory comes from another board, or from an earlier " +
			"installation on this one")
	case restoredByHand(s):
		return problem.RequestRefused.Found(anotherClusterWhy(s, ownCluster(s)) + ", so a claim would not start etcd").
			Because(restoredRemedy(s))
	case d.Hardware == MatchSame && d.Signature == MatchSame && !d.Overtaken:
		return problem.RequestRefused.Found("the data on this board already belongs to it, so there is nothing to claim")
	case s.Self.PeerURL == "":
		return problem.RequestRefused.Found("this board has no IP address, so it cannot check whether another board is " +
			"using this data. Connect it to the network, then try again")
	}
	return problem.RequestRefused.Found(livesElsewhere(s))
}

// LeaveRefusal returns why this board may not leave now, or "". Leaving must cost neither the quorum nor the only copy
// of the data.
func LeaveRefusal(s State) string { return leaveProblem(s).Text() }

const noQuorumWithout = ", so the cluster would lose quorum without this board"

func leaveProblem(s State) problem.Problem {
	switch {
	case s.Disk.Intent.Do == "" && s.Disk.WriteFault() != "":
		return problem.DiskStopsCommand.Refuses("this board's disk " + s.Disk.WriteFault() + ", so it cannot leave")
	case s.Disk.State == DiskEmpty && s.Plan == nil && s.Founding.Promised != "":
		return problem.RequestRefused.Found("the cluster is still being created, and this board may be chosen as an " +
			"initial member. Try again once the cluster is running")
	case s.Disk.State == DiskEmpty && s.Plan != nil && planNamesMe(s) && !s.Cluster.known(s.Now):
		return problem.RequestRefused.Found("this board was chosen as an initial member, and the new cluster does not " +
			"have a quorum without it yet. Try again once the cluster is running")
	case s.Disk.State == DiskEmpty:
		return problem.Problem{}
	}
	m := findMember(s.Cluster.Members, s.Disk.Member)
	switch {
	case !s.Cluster.known(s.Now):
		return problem.RequestRefused.Found("no quorum is reachable, so Muster cannot check that it is safe to remove " +
			"this board. Bring a majority of the voters back first")
	case m == nil || m.Learner:
		return problem.Problem{}
	case s.Cluster.voters() == 1:
		return problem.RequestRefused.Found("this board is the only voter, so the cluster's data would be lost if it " +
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
		return problem.RequestRefused.Found("there is no data on this board to discard")
	case s.Etcd.Proc == ProcRunning && otherClusterPeer(s) == nil && !s.Cluster.Fenced && s.Etcd.Quorum == QuorumHeld:
		return problem.LeaveInstead.Refuses("this board is a working member of a cluster that has a quorum")
	case s.Etcd.Proc == ProcRunning && otherClusterPeer(s) == nil && !s.Cluster.Fenced &&
		!lacksData(s.Etcd.Learner, s.Disk.Log):
		return problem.RequestRefused.Found("etcd on this board is waiting for a quorum, and discarding its data would " +
			"not restore the quorum. Bring the other voters back instead")
	}
	return problem.Problem{}
}
