package rollout

import (
	"cmp"
	"time"
)

// ProofPatience is how long the old version may take to show that it works. A later cure may have another cause.
const ProofPatience = 2 * time.Minute

// Proof is root's look at the old version after a failure that is only Suspect. The failure counts against the new
// version if the old one works at its first start, and nothing else has changed on the board.
type Proof struct {
	answered time.Time // when the old agent first did
	floor    int       // the lowest count of systemd's restarts; `systemctl restart` resets that count
	counted  bool
}

// ProofSight is one look of root after the way back.
type ProofSight struct {
	Reply    Reply // to StageFail; zero: the agent is silent
	Restarts int   // see Sight
	Same     bool  // the boot and the board's configuration are those under which the new version has failed
}

// See takes one look into account. Once the proof is over, it returns the reason that is to be reported from now on.
func (p Proof) See(now time.Time, c Change, r Reason, s ProofSight) (next Proof, reason Reason, over bool) {
	if !p.counted || s.Restarts < p.floor {
		p.floor, p.counted = s.Restarts, true
	}
	// One restart is the end of the new agent.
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
