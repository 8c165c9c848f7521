package judge

import "time"

// stepDown holds the end of a leadership to rule 4.
func (j *Judge) stepDown() {
	s := &j.s
	voters, others := 0, 0
	for _, p := range s.Etcd.Progress {
		if !p.Learner {
			voters++
		}
		if !p.Learner && p.Member != s.Disk.Member && j.active(p.Member) {
			others++
		}
	}
	j.rule(s.Etcd.Congested && 2*others > voters, "only a congested leader steps down, and only for a quorum of others")
	j.rule(s.SteppedDown.IsZero() || s.Now.Sub(s.SteppedDown) >= time.Minute, "a board steps down once a minute at most")
}
