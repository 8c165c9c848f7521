package rollout

import (
	"time"
)

// Request is the message with which the root process drives a reboot or an upgrade. Root sends it to the agent about
// twice a second. An upgrade is supervised by the old version, which talks to the new one, so the JSON of Request and
// Reply may gain keys but must not change otherwise.
type Request struct {
	Change  Change `json:"change"`
	Attempt string `json:"attempt"` // a random ID that is the same in all requests of one command
	Stage   Stage  `json:"stage"`
	Why     string `json:"why,omitempty"`   // why the change has failed, in StageFail and StageHalt
	Cause   Cause  `json:"cause,omitempty"` // the cause of that failure (read it with Reason)
	// Left and OldEtcd are set in StageWatch, and are the same as in [Probation].
	Left    time.Duration `json:"left,omitempty"`
	OldEtcd int           `json:"old_etcd,omitempty"`
}

// RequestTTL is how long a request stays valid unless it is repeated. This releases the lock if a command is killed
// before it has changed anything.
const RequestTTL = 15 * time.Second

// Stage says what root is asking the agent to do.
type Stage string

// The stages of a request. Root repeats each one until it gets the reply that the comment describes.
const (
	// StageWait asks the agent to take the rollout lock. Root waits for the phase Granted.
	StageWait Stage = "wait"
	// StageBegin asks the agent to keep the lock whatever happens. Root waits for the phase Changing, and for Checking
	// after it has restarted the agent with a new package.
	StageBegin Stage = "begin"
	// StageLeave asks the agent to take the restart lock and transfer leadership before a reboot. Root waits for
	// Reply.Spared.
	StageLeave Stage = "leave"
	// StageCommit follows the phase Passed of an upgrade, and says that the new version stays. Root waits for
	// Reply.Result.
	StageCommit Stage = "commit"
	// StageFail says that an upgrade is being rolled back. Root waits for the phase Back, and then for Reply.Result.
	StageFail Stage = "fail"
	// StageHalt says that the change has failed and cannot be undone. Root waits for the phase Stuck.
	StageHalt Stage = "halt"
	// StageWithdraw says that root has given up without changing anything. Root waits for Reply.Result.
	StageWithdraw Stage = "withdraw"
	// StageWatch is sent throughout the rollback window of a package, alongside any other request. The agent replies
	// with the phase Back only if the board is to roll back.
	StageWatch Stage = "watch"
)

// Reply is the agent's response to a [Request].
type Reply struct {
	// Phase is the phase of the request's attempt. It is "" if the attempt has not begun, has ended, or is unknown to
	// this agent.
	Phase Phase `json:"phase"`
	// Result is "" if the attempt has not ended, or is unknown to this agent.
	Result Result `json:"result"`
	// Refusal says, in response to StageWait, why the change will not begin. Otherwise it is "".
	Refusal string `json:"refusal"`
	// Why says what the board is waiting for, or why the change has failed.
	Why     string `json:"why"`
	Hint    string `json:"hint"`
	Spared  bool   `json:"spared"` // for StageLeave: the cluster can do without this board now
	Gate    Gate   `json:"gate"`   // the health check's settings, from the phase Granted on
	Version string `json:"version"`
	Run     string `json:"run"`    // an ID that changes when the agent restarts
	Serves  bool   `json:"serves"` // the board is a healthy voter, so root must not force a restart
	// Stopped describes the failure or cancellation of the change, from StageBegin on. It is "" if there is neither.
	Stopped string `json:"stopped,omitempty"`
	Vitals  Vitals `json:"vitals,omitzero"` // set in response to StageWatch
	// Cause classifies Why while the health check has not passed, and after a failure.
	Cause Cause `json:"cause,omitempty"`
	// Cured is true in response to StageFail if this agent does not have the fault that Request.Cause names.
	Cured bool `json:"cured,omitempty"`
}
