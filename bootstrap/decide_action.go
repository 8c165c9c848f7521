package bootstrap

import (
	"time"

	"muster/bootstrap/founding"
	"muster/internal/problem"
)

// Verb names the effect of an action.
type Verb string

// The verbs. Wait and Hold change nothing: Wait expects the situation to resolve itself, Hold needs a person. The agent
// may prune its archive while the board waits.
const (
	Wait    Verb = "wait"
	Hold    Verb = "hold"
	Propose Verb = "propose" // ask the boards in Boards to agree on a plan

	// Local effects.
	Start       Verb = "start"     // start etcd: found from Plan, join as Target among Members, or use its data
	Stop        Verb = "stop"      // stop etcd
	ArchiveData Verb = "set-aside" // archive the data, if there is any, and begin a new life
	Readdress   Verb = "readdress" // rewrite the peer URLs of the members in URLs in the database
	Pledge      Verb = "pledge"    // persist Intent
	TakePlan    Verb = "take-plan" // replace the known founding plan with Plan
	Claim       Verb = "claim"     // bind the identity and the data on disk to this hardware
	Advance     Verb = "advance"   // enter the next phase of a secret rotation

	StepDown     Verb = "step-down"     // have a follower campaign, without bringing its log up to date first
	RestartAgent Verb = "restart-agent" // stop the agent gracefully, to be restarted
	RestartEtcd  Verb = "restart-etcd"  // stop etcd gracefully, to be restarted from its data

	// Effects through the quorum. Each is skipped if the member list no longer equals Members.
	Add      Verb = "add"      // add Board, in its present Life, at PeerURL as a learner
	Promote  Verb = "promote"  // make the learner Target a voter
	Remove   Verb = "remove"   // remove the member Target
	Update   Verb = "update"   // set the peer URL of the member Target to PeerURL
	Transfer Verb = "transfer" // hand leadership to the member Target
	Fence    Verb = "fence"    // block all writes to the cluster
	Unfence  Verb = "unfence"  // unblock writes

	ClearCorrupt Verb = "clear-corrupt" // clear the CORRUPT alarm of the member Target; "": of member 0

	TakeRestartLock    Verb = "take-turn"    // acquire the restart lock
	ReleaseRestartLock Verb = "release-turn" // release the restart lock

	// Effects on the database's size. They run in the background, for minutes on a slow card.
	Compact    Verb = "compact"     // drop the history before Revision
	Defragment Verb = "defragment"  // rewrite the database file of the member Target
	ClearSpace Verb = "clear-space" // clear the NOSPACE alarms of the members in Alarmed
)

// Action is exactly one effect, with its reason.
type Action struct {
	Do       Verb
	Row      Row
	Why      string // the reason, in one sentence for the owner
	Hint     problem.Remedy
	WaitsFor []string // the boards or things waited for

	Deserted string // the ID of a cluster that Why declares lost for good

	Boards  []string          // Propose: the boards to ask
	Plan    *founding.Plan    // Start: the plan to found from. ArchiveData, TakePlan: replaces the known plan
	Clear   bool              // Start: archive an unfinished data directory first
	Eras    Eras              // Start: whose histories a member with data may follow
	Members []Member          // the member list that the decision was based on
	Target  string            // a member ID
	From    string            // Transfer: the present leader, if it is not this board's member
	PeerURL string            // Add, Update
	Board   string            // board ID. Add: gets the seat. Remove: failed to take its seat
	Life    string            // Add
	URLs    map[string]string // Readdress: peer URL by member ID
	Intent  Intent            // Pledge
	Abrupt  bool              // Stop: do not transfer leadership, as when the address is gone
	Copied  bool              // ArchiveData: the identity is a copy; derive a new one from this hardware
	Remake  bool              // ArchiveData: first build a one-member cluster from the data
	Leaves  bool              // ArchiveData: the board takes no seat until its owner runs `agent join` again
	Cause   Row               // ArchiveData: the row that archives the data; Row may be Leave instead

	Preserve bool // Start: first copy the data to the archive, because the leader will truncate writes in its log

	Revision   int64    // Compact
	Recount    []string // Compact: the members whose bytes in use must be current afterwards
	Alarmed    []string // ClearSpace: member IDs
	Defragment bool     // Start: first defragment the database

	Again time.Duration // decide again after this long even without an event; 0: no timer

	Unanswered string // replaces Why in a report whose own read no quorum has answered; see WhyUnanswered
}

// onDisk reports whether the effect is local, and does not go through the quorum.
func (a Action) onDisk() bool {
	switch a.Do {
	case Add, Promote, Remove, Update, Transfer, Fence, Unfence, ClearCorrupt, TakeRestartLock, ReleaseRestartLock:
		return false
	case Compact, Defragment, ClearSpace:
		return false
	}
	return true
}

func hold(row Row, say string, hint problem.Remedy) Action {
	return Action{Do: Hold, Row: row, Why: say}.advise(hint)
}

// advise gives the action the remedy of a cause as its hint.
func (a Action) advise(r problem.Remedy) Action {
	a.Hint = r
	return a
}

func startedAs(s State, otherwise Row) Row {
	if s.StartedAs != "" {
		return s.StartedAs
	}
	return otherwise
}
