package judge

import (
	"slices"

	"muster/bootstrap"
)

// overSurvivors checks the request to prefer a snapshot to the data of online members.
func (j *Judge) overSurvivors() {
	s := &j.s
	j.rule(!j.fresh() && s.Etcd.Quorum != bootstrap.QuorumHeld, "a cluster that works is not recovered")
	_, ranked := s.Survivors[s.Self.ID]
	j.rule(ranked || s.Disk.State != bootstrap.DiskMember || s.Etcd.Learner, "data is ranked before a snapshot replaces it")
	for _, p := range s.Peers {
		if !p.Alive || !p.Data || p.Cluster != j.cluster(s.Plan) {
			continue
		}
		_, ranked := s.Survivors[p.ID]
		j.rule(ranked || p.Role == "learner", "data is ranked before a snapshot replaces it")
		j.rule(!p.Healthy, "a cluster in which a member finds a leader is not recovered")
	}
}

// newestSnapshot is newestSource for the snapshot that the request names.
func (j *Judge) newestSnapshot() {
	i := slices.IndexFunc(j.s.Kept, func(k bootstrap.KeptSnapshot) bool { return k.Name == j.s.From })
	if i < 0 {
		j.rule(false, "a snapshot is picked only if it is here")
		return
	}
	j.newestSource(j.s.Kept[i].Applied, j.s.Kept[i].Revision)
}

// newestSource checks that nothing is known to be newer than a source which the operator has not named. It does not
// matter whether the other source is online, or declared gone.
func (j *Judge) newestSource(last bootstrap.LogPosition, revision int64) {
	const rule = "an older source is used only if the operator names it"
	s := &j.s
	for _, other := range s.Survivors {
		j.rule(!other.Newer(last), rule)
	}
	for _, k := range slices.Concat(s.Ledger.Snapshots, s.Ledger.Rescues) {
		renamed := slices.Contains(s.Self.Was, k.Board) ||
			slices.ContainsFunc(s.Peers, func(p bootstrap.Peer) bool { return p.Alive && p.Was == k.Board })
		if k.Snapshot == "" || k.Cluster != j.cluster(s.Plan) || k.Board == s.Self.ID || renamed {
			continue
		}
		if k.Applied.Index > 0 && last.Index > 0 {
			j.rule(!k.Applied.Newer(last), rule)
		} else {
			j.rule(k.Revision <= revision, rule)
		}
	}
}
