package change

import (
	"muster/agent/control"
	"muster/cmd/agent/internal/remote"
	"muster/cmd/agent/internal/retry"
	"muster/internal/problem"
	"muster/internal/rollout"
)

var resumeDigest = remote.Digest("rollout resume")

// beginResume remembers on a laptop which board a "rollout resume" is to pass over. It refuses the repetition of a
// command that was cut off, if the rollout has since halted at another board. fleet is nil on a board.
func beginResume(fleet *remote.Fleet, p control.Rollout) error {
	if p.State != rollout.Halted || p.Holder == nil {
		return nil
	}
	if sent, found := fleet.Unseen(resumeDigest); found && sent.ID != *p.Holder {
		run := retry.EarlierRun{Key: resumeDigest, Sent: sent, Outcome: retry.Done, Superseded: true}
		_, err := run.Follows(fleet, problem.ResumeRepeated.Refuses("the last attempt to resume the rollout from "+
			"this computer was interrupted. It was meant to skip "+sent.ID+
			", but the rollout has now halted at "+*p.Holder).Err())
		return err
	}
	fleet.Remember(resumeDigest, remote.Sent{ID: *p.Holder})
	return nil
}
