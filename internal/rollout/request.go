package rollout

import (
	"time"
)

// Request is root's part in a reboot or an upgrade. Root repeats it about twice a second. The program that guards an
// upgrade is the old version and talks to the new one, so the JSON of Request and Reply only gains keys.
type Request struct {
	Change  Change `json:"change"`
	Attempt string `json:"attempt"` // random; the same in all requests of one command
	Stage   Stage  `json:"stage"`
	Why     string `json:"why,omitempty"`   // StageFail, StageHalt
	Cause   Cause  `json:"cause,omitempty"` // likewise; read it with Reason
	// StageWatch: see Probation.
	Left    time.Duration `json:"left,omitempty"`
	OldEtcd int           `json:"old_etcd,omitempty"`
}

// RequestTTL is how long a request counts. A command that was killed before it changed anything so frees the lock.
const RequestTTL = 15 * time.Second

// Stage is what root asks for.
type Stage string

// The stages, each with the reply that root waits for.
const (
	StageWait     Stage = "wait"     // take the lock for me: Granted
	StageBegin    Stage = "begin"    // keep the lock whatever happens: Changing; after a package's restart, Checking
	StageLeave    Stage = "leave"    // Reboot: take the restart lock and hand over leadership: Reply.Spared
	StageCommit   Stage = "commit"   // Package, after Passed: the new version stays: Reply.Result
	StageFail     Stage = "fail"     // Package: the old version comes back: Back, and then Reply.Result
	StageHalt     Stage = "halt"     // the change failed and cannot be undone: Stuck
	StageWithdraw Stage = "withdraw" // nothing was changed: Reply.Result
	StageWatch    Stage = "watch"    // Package, beside any other request: it is on probation: Back, if ever
)

// Reply is the agent's answer to a request.
type Reply struct {
	Phase   Phase  `json:"phase"`   // of this attempt; "": it has not begun, has ended, or is unknown here
	Result  Result `json:"result"`  // "": the attempt has not ended, or is unknown here
	Refusal string `json:"refusal"` // StageWait: why the change will not begin; else ""
	Why     string `json:"why"`     // what the board waits for, or why the change failed
	Hint    string `json:"hint"`
	Spared  bool   `json:"spared"` // StageLeave: the cluster can do without this board now
	Gate    Gate   `json:"gate"`   // from Granted on
	Version string `json:"version"`
	Run     string `json:"run"`    // changes when the agent restarts
	Serves  bool   `json:"serves"` // the board's member is a healthy voter: do not restart it by force
	// Stopped says, from StageBegin on, that the change has failed or was cancelled; else "".
	Stopped string `json:"stopped,omitempty"`
	Vitals  Vitals `json:"vitals,omitzero"` // StageWatch
	// Cause belongs to Why while the gate is not passed, and after a failure.
	Cause Cause `json:"cause,omitempty"`
	Cured bool  `json:"cured,omitempty"` // StageFail: this agent is free of the fault that Request.Cause names
}
