package judge

import (
	"slices"
	"time"

	"muster/bootstrap"
)

// outdatedDisk checks the decision against what the witnesses remember of this board.
func (j *Judge) outdatedDisk() {
	s, a := &j.s, &j.a
	j.rule(a.Do != bootstrap.Readdress && a.Do != bootstrap.Start || j.behind() == nil,
		"a disk that is older than its member is not started, and nothing in it is rewritten")
	if a.Do != bootstrap.Start || s.Disk.Watched {
		return
	}
	j.rule(a.Target == "" || s.Disk.Intent.Do != "", "a seat is taken only in a life that this agent has drawn")
	j.rule(!j.forgot(),
		"no empty disk starts in a life that has started a member, or without the promise that the plan rests on")
	if a.Target != "" {
		return
	}
	since := func(d time.Duration) bool { return !s.Inquiring.IsZero() && s.Now.Sub(s.Inquiring) >= d }
	for _, p := range s.Peers {
		answered := slices.ContainsFunc(s.WitnessAnswers, func(r bootstrap.WitnessAnswer) bool { return r.Board == p.ID })
		late := since(2*time.Second) && s.Now.Sub(p.Since) >= 2*time.Second
		j.rule(!p.Alive || answered || late || since(time.Minute),
			"a living board may know more, and is given time to say so")
	}
	if j.fresh() {
		return
	}
	saw, remember := false, 0
	for _, r := range s.WitnessAnswers {
		knows := slices.ContainsFunc(r.MemberHosts, func(o bootstrap.MemberHost) bool { return o.Member == s.Disk.Member })
		if a.Plan != nil {
			_, knows = a.Plan.Founder(r.Board)
		}
		if knows {
			remember++
		}
		saw = saw || a.Plan == nil && slices.Contains(r.Saw, s.Disk.Member)
	}
	j.rule(saw || remember >= j.witnessesNeeded() || since(time.Minute) || j.allAnswered(),
		"a disk that may be older starts only on the word of the others, or after a minute")
}

// witnessesNeeded is how many other boards have to remember this one before it starts: a majority of the voters, or as
// many as there are besides it. A single voter asks nobody, unless the profile wants more voters: there may be some by
// now.
func (j *Judge) witnessesNeeded() int {
	voters := j.storedVoters()
	if j.a.Plan != nil {
		voters = len(j.a.Plan.Founders)
	}
	switch {
	case voters > 1:
		return min(voters/2+1, voters-1)
	case j.a.Plan == nil && j.s.Want.Voters > 1:
		return 1
	}
	return 0
}

// allAnswered reports whether the boards of all other voters have said what they remember. Then nobody is left to wait
// for, though one of them may have lost its disk.
func (j *Judge) allAnswered() bool {
	s := &j.s
	var boards []string
	for _, m := range s.Disk.Members {
		if !m.Learner && m.ID != s.Disk.Member {
			boards = append(boards, j.hostOf(m.ID).Board)
		}
	}
	if len(s.Disk.Members) == 0 && s.Plan != nil {
		for _, f := range s.Plan.Founders {
			if f.Board != s.Self.ID {
				boards = append(boards, f.Board)
			}
		}
	}
	for _, p := range s.Peers {
		if p.Member != "" && p.Cluster == s.Disk.Cluster {
			boards = append(boards, p.ID) // the disk may be of a time when it was no member yet
		}
	}
	silent := slices.ContainsFunc(boards, func(board string) bool {
		return !slices.ContainsFunc(s.WitnessAnswers, func(r bootstrap.WitnessAnswer) bool { return r.Board == board })
	})
	return len(boards) > 0 && !silent
}

// behind is what another board remembers of this board's member, if that is more than
// the disk has and others hold the data too.
func (j *Judge) behind() *bootstrap.MemberHost {
	s := &j.s
	more := slices.ContainsFunc(s.WitnessAnswers, func(r bootstrap.WitnessAnswer) bool { return r.Others > 0 })
	if s.Disk.Watched || s.Disk.State != bootstrap.DiskMember || j.storedVoters() < 2 && !more {
		return nil
	}
	for _, r := range s.WitnessAnswers {
		for i, o := range r.MemberHosts {
			if o.Member == s.Disk.Member && !j.acrossFork(o.Log) &&
				(o.Log.Index > s.Disk.Log.Index || o.Log.Term > s.Disk.Log.Term) {
				return &r.MemberHosts[i]
			}
		}
	}
	return nil
}

// forgot reports whether an empty disk is older than a member of its life, or than the
// promise that the plan rests on.
func (j *Judge) forgot() bool {
	s := &j.s
	if s.Disk.Watched || s.Disk.State == bootstrap.DiskMember || s.Disk.Born {
		return false
	}
	for _, r := range s.WitnessAnswers {
		if slices.ContainsFunc(r.MemberHosts, func(o bootstrap.MemberHost) bool { return o.Life == s.Self.Life }) {
			return true
		}
	}
	return s.Founding.Forgot && s.Disk.State == bootstrap.DiskEmpty
}

// storedVoters counts those that the data, else the plan, lists.
func (j *Judge) storedVoters() int {
	n := 0
	for _, m := range j.s.Disk.Members {
		if !m.Learner {
			n++
		}
	}
	if n == 0 && j.s.Plan != nil && j.cluster(j.s.Plan) == j.s.Disk.Cluster {
		n = len(j.s.Plan.Founders)
	}
	return n
}
