package judge

import (
	"time"

	"muster/bootstrap"
)

// stepDown holds the end of a leadership to rule 4.
func (j *Judge) stepDown() {
	s := &j.s
	voters, others := 0, 0
	for _, p := range s.Etcd.Progress {
		if !p.Learner {
			voters++
		}
		if !p.Learner && p.Member != s.Disk.Member && (j.active(p.Member) || j.claimant(p.Member) != nil) {
			others++
		}
	}
	j.rule(s.Etcd.Congested && 2*others > voters, "only a congested leader steps down, and only for a quorum of others")
	j.rule(s.SteppedDown.IsZero() || s.Now.Sub(s.SteppedDown) >= time.Minute, "a board steps down once a minute at most")
}

// leaveLossyLink allows a transfer only for a gain that both ends have measured.
func (j *Judge) leaveLossyLink() {
	s, m, p := &j.s, j.member(j.a.Target), j.claimant(j.a.Target)
	j.rule(s.Link == bootstrap.LinkLossy && m != nil && !m.Learner && p != nil && p.Healthy &&
		p.Link == bootstrap.LinkSound, "leadership leaves a lossy link only for a working voter with a sound one")
	j.rule(!s.BetterLink.IsZero() && s.Now.Sub(s.BetterLink) >= 10*time.Second, "a better link must have lasted")
	ago := s.Now.Sub(s.SteppedDown)
	j.rule(ago < 5*time.Second || ago >= time.Minute, "a lossy leader hands over once a minute at most")
}
