package judge

import (
	"slices"
	"time"

	"muster/bootstrap"
)

// reclaimSpace checks compactions, defragmentations and the clearing of NOSPACE.
func (j *Judge) reclaimSpace() {
	s, a := &j.s, &j.a
	j.rule(s.Etcd.Proc == bootstrap.ProcRunning && s.Etcd.Quorum == bootstrap.QuorumHeld,
		"room is made only while etcd runs here and has a leader")
	j.rule(s.Etcd.Alarms&bootstrap.AlarmCorrupt == 0, "no database is rewritten while members may hold different data")
	j.rule(!s.Want.SpaceByOrder || a.Do == bootstrap.ClearSpace, "`heal.space: order` leaves history and files alone")
	if s.Etcd.Learner {
		j.rule(a.Do == bootstrap.Defragment && a.Target == s.Disk.Member, "a learner only defragments its own file")
		return
	}
	j.rule(s.Etcd.Leader && j.fresh() && s.Cluster.ID == s.Disk.Cluster, "only the leader's agent makes room")
	j.rule(s.Maintenance.Doing == bootstrap.MaintenanceTask{}, "room is made one step at a time")
	reports := s.Maintenance.DatabaseReports
	recent := !reports.AsOf.IsZero() && s.Now.Sub(reports.AsOf) <= 5*time.Second
	switch a.Do {
	case bootstrap.Compact:
		load, limit := s.Etcd.Load, bootstrap.LoadLimit(bootstrap.CapacityOf(*s).Memory)
		pressed := s.Space.Quota > 0 && (s.Space.InUse*2 >= s.Space.Quota || s.Space.Size*10 >= s.Space.Quota*8 ||
			load.DeletedKeys > 0 && load.Keys*2 >= limit.Keys || load.OldRevisions > 0 && load.Revisions*2 >= limit.Revisions)
		j.rule(a.Revision > 0 && (pressed || recent && len(reports.Alarmed) > 0), "history is cut only under pressure")
	case bootstrap.Defragment:
		j.rule(recent && j.member(a.Target) != nil, "a member is defragmented only after it was asked for its size")
		for _, m := range j.voters() {
			p := j.claimant(m.ID)
			j.rule(p == nil || p.Space&bootstrap.SignDefragmenting == 0, "voters are defragmented one at a time")
			j.rule(p == nil || m.ID != a.Target || p.Space&bootstrap.SignCramped == 0,
				"a defragmentation needs free disk space")
		}
		j.rule(!j.othersAreMajority() || len(reports.Alarmed) > 0,
			"a voter that can restart is not paused, except under NOSPACE")
	case bootstrap.ClearSpace:
		full := slices.ContainsFunc(reports.Databases,
			func(d bootstrap.Database) bool { return d.Size*10 >= d.Quota*9 })
		j.rule(recent && len(reports.Databases) > 0 && !full, "NOSPACE is cleared only once there is room")
		j.rule(slices.Equal(a.Alarmed, reports.Alarmed) && !s.Cluster.Fenced && !slices.Contains(a.Alarmed, "0"),
			"only the alarms of members are cleared, never the fence")
	}
}

// defragmentsNext reports whether this leader hands over because of its large file, to a voter with a small one.
func (j *Judge) defragmentsNext() bool {
	file := func(member string, large bool) bool {
		return slices.ContainsFunc(j.s.Maintenance.DatabaseReports.Databases, func(d bootstrap.Database) bool {
			return d.Member == member && (d.Size*10 >= d.Quota*7) == large
		})
	}
	return (j.a.Row == bootstrap.SpaceLoose || j.a.Row == bootstrap.SpaceFull) && !j.s.Want.SpaceByOrder &&
		file(j.s.Disk.Member, true) && file(j.a.Target, false)
}

// claimStands reports whether this board's claim to restart next under NOSPACE is old enough, and is the only one.
func (j *Judge) claimStands() bool {
	s := &j.s
	otherClaim := slices.ContainsFunc(s.Peers, func(p bootstrap.Peer) bool {
		return p.Alive && p.Cluster == s.Disk.Cluster && p.Space&bootstrap.SignClaim != 0
	})
	return s.Etcd.Alarms == bootstrap.AlarmSpace && !s.Claimed.IsZero() && s.Now.Sub(s.Claimed) >= 3*time.Second &&
		!otherClaim
}
