package rollout

import (
	"cmp"
	"time"
)

// ProofPatience is how long the old version has to show that it works. If the board recovers later, something other
// than the rollback may be the reason.
const ProofPatience = 2 * time.Minute

// Proof is root's check of the old version after the rollback from a failure whose evidence is only Suspect. The
// failure counts against the new version if the old one works at its first start, and nothing else has changed on the
// board.
type Proof struct {
	answered time.Time // when the old agent first responded
	floor    int       // the lowest restart count seen from systemd, which `systemctl restart` resets
	counted  bool
}

// ProofSight is one observation of the board by root after the rollback.
type ProofSight struct {
	Reply    Reply // the response to StageFail, or zero if the agent did not respond
	Restarts int   // see [Sight.Restarts]
	Same     bool  // the board has not rebooted or been reconfigured since the new version failed
}

// See updates the proof with one observation. Once the proof is over, it returns the reason that should be reported
// from then on.
func (p Proof) See(now time.Time, c Change, r Reason, s ProofSight) (next Proof, reason Reason, over bool) {
	if !p.counted || s.Restarts < p.floor {
		p.floor, p.counted = s.Restarts, true
	}
	// One restart is expected, because the new agent has to exit for the old one to start.
	if !s.Same || s.Restarts > p.floor+1 {
		return p, r, true
	}
	old := s.Reply.Run != "" && s.Reply.Version == c.From
	if old && (r.Cause == CauseSilent || s.Reply.Cured) {
		return p, Reason{CauseChange, r.Why + " (version " + c.From + " works on the same board)"}, true
	}
	if old {
		p.answered = cmp.Or(p.answered, now)
	}
	return p, r, !p.answered.IsZero() && now.Sub(p.answered) >= ProofPatience
}
