package agent

import (
	"time"

	"muster/bootstrap"
)

// memberChanger carries out what goes through the quorum: a member that just died takes seconds to be found out.
type memberChanger struct {
	task
	last     bootstrap.Action // that worked
	lastAt   time.Time
	failedAt time.Time
	seat     bootstrap.Seat // the last one that this board gave as steward
	refusal  refusal
}

// retryDelay is how long nothing is tried after something failed: what woke the loop may
// have been the failure.
const retryDelay = 200 * time.Millisecond

// settleTime is how long the same thing is not done again after it worked: what is read
// beside the loop may not show it yet.
const settleTime = time.Second

// justDid reports whether it is too early for this.
func (o *memberChanger) justDid(act bootstrap.Action, now time.Time) bool {
	if now.Sub(o.failedAt) < retryDelay {
		return true
	}
	return now.Sub(o.lastAt) < settleTime && sameChange(act, o.last)
}
