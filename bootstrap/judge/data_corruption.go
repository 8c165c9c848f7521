package judge

import (
	"slices"
	"time"

	"muster/bootstrap"
)

// majority returns the hash that more than half of the voters that were asked have given.
func (j *Judge) majority(hashes []bootstrap.Hash) (bootstrap.Hash, bool) {
	c := j.s.Comparison
	if c.AsOf.IsZero() || j.s.Now.Sub(c.AsOf) > 2*time.Minute {
		return bootstrap.Hash{}, false
	}
	voters, votes := 0, map[bootstrap.Hash]int{}
	for _, m := range c.Members {
		if m.Learner {
			continue
		}
		voters++
		if h, ok := hashOf(hashes, m.ID); ok {
			votes[h]++
		}
	}
	for h, n := range votes {
		if 2*n > voters {
			return h, true
		}
	}
	return bootstrap.Hash{}, false
}

// hashOf returns a member's hash without the member's ID, so that equal hashes are equal values.
func hashOf(hashes []bootstrap.Hash, member string) (bootstrap.Hash, bool) {
	i := slices.IndexFunc(hashes, func(h bootstrap.Hash) bool { return h.Member == member })
	if i < 0 {
		return bootstrap.Hash{}, false
	}
	h := hashes[i]
	h.Member = ""
	return h, true
}

// contradicted reports whether a majority has another hash than a member, at the same revision and compaction.
func (j *Judge) contradicted(member string) bool {
	return slices.ContainsFunc([][]bootstrap.Hash{j.s.Comparison.Present, j.s.Comparison.Past},
		func(hashes []bootstrap.Hash) bool {
			most, agreed := j.majority(hashes)
			own, answered := hashOf(hashes, member)
			return agreed && answered && own.Revision == most.Revision && own.Compacted == most.Compacted &&
				own.Sum != most.Sum
		})
}

// agrees reports whether a member's present data is known to equal a majority's, by hashes read under this alarm.
func (j *Judge) agrees(member string) bool {
	most, agreed := j.majority(j.s.Comparison.Present)
	own, answered := hashOf(j.s.Comparison.Present, member)
	return agreed && answered && own == most && !j.s.Comparison.AsOf.Before(j.s.Alarmed)
}

// corruption holds the decisions under the CORRUPT alarm to rules 2 and 3.
func (j *Judge) corruption() {
	s, a := &j.s, &j.a
	alarm := s.Etcd.Alarms&bootstrap.AlarmCorrupt != 0
	j.rule(!alarm || a.Do != bootstrap.Add && a.Do != bootstrap.Promote,
		"nobody gets a seat while members differ: the copy would be a second vote for the leader's data")
	if a.Do == bootstrap.RestartEtcd && a.Row == bootstrap.Corrupt {
		j.rule(alarm && !s.Etcd.Leader && j.agrees(s.Disk.Member) && len(s.Comparison.Past) > 0,
			"only a follower with the majority's data restarts to forget a hash")
	}
	if a.Do != bootstrap.ClearCorrupt {
		return
	}
	j.rule(alarm && a.Target == s.Etcd.AlarmOf, "only a CORRUPT alarm that is active is cleared")
	j.rule(j.agrees(s.Disk.Member), "the alarm is cleared only by a leader that has read a majority for its data")
	for _, m := range s.Cluster.Members {
		reported := slices.ContainsFunc(s.Etcd.Progress, func(p bootstrap.Progress) bool { return p.Member == m.ID })
		j.rule(m.Learner || j.agrees(m.ID) || j.archived(m.ID) || reported && !j.active(m.ID),
			"the alarm stays while a voter may run that is not known to agree")
	}
}

// archived reports whether the machine that ran a member shows another life or board ID, and so has given it up.
func (j *Judge) archived(member string) bool {
	host := j.hostOf(member)
	return host.Board != "" && slices.ContainsFunc(j.s.Peers, func(p bootstrap.Peer) bool {
		return p.Alive && (p.Was == host.Board || p.ID == host.Board && p.Life != "" && p.Life != host.Life)
	})
}
