package judge

import (
	"slices"

	"muster/bootstrap"
)

// restore holds the steps that make a cluster from a snapshot to their own rules, and reports whether the decision is
// such a step. These alone may give up a cluster that works.
func (j *Judge) restore() bool {
	s, a, in := &j.s, &j.a, j.s.Disk.Intent
	empty := j.fresh() && s.Cluster.Keys == bootstrap.KeysNone
	gives := a.Do == bootstrap.Stop && !a.Abrupt || a.Do == bootstrap.ArchiveData
	switch {
	case a.Do == bootstrap.Pledge && a.Intent.From != "" && in.From == "":
		j.beginRestore()
	case a.Do == bootstrap.Pledge && in.From != "" && a.Row == bootstrap.Recover:
		j.rule(a.Intent.Do == "" || a.Intent.From == in.From && empty && s.Cluster.Fenced,
			"a cluster that the owner has not given up is replaced only if it is empty behind a fence")
	case a.Do == bootstrap.Fence && in.From != "":
		j.rule(empty && !s.Cluster.Fenced, "only an empty cluster is fenced for a snapshot, and once")
	case gives && in.From != "" && a.Row == bootstrap.Recover:
		j.rule(in.Displaces || !j.fresh() && (in.OverSurvivors || !j.dataSeen()),
			"a snapshot replaces no data unless that was given up")
		j.rule(j.atWorkElsewhere() == "", "no snapshot is restored beside another cluster that works")
	case (gives || a.Do == bootstrap.TakePlan) && j.displaced():
		j.rule(!gives || s.Disk.State != bootstrap.DiskMember || a.Row != bootstrap.StaleData ||
			s.Other.ID == j.cluster(s.Founding.Rival), "displaced data goes only after the new quorum has answered")
	default:
		j.rule(a.Do != bootstrap.Start || a.Plan == nil || a.Plan.Restorer == "" || j.dataSeen(),
			"no empty cluster is started from a plan that waits for a snapshot")
		return false
	}
	j.rule(a.Do != bootstrap.ArchiveData || s.Etcd.Proc == bootstrap.ProcStopped || s.Etcd.Proc == bootstrap.ProcBackoff,
		"no data directory is touched while a child may be in it")
	return true
}

func (j *Judge) beginRestore() {
	s, in := &j.s, j.a.Intent
	j.rule(s.Disk.Intent.Do == "" || s.Request == bootstrap.RequestRecover, "a file does not interrupt what was begun")
	if !in.FromFile() {
		j.rule(s.Request == bootstrap.RequestRecover, "a snapshot that a board keeps is restored only on request")
		j.rule(!in.Displaces || s.Replace, "only the owner gives up a cluster that may have taken writes")
		j.rule(!s.Unnamed || !j.fresh(), "a snapshot that nobody has named never replaces a cluster that works")
		if in.OverSurvivors {
			j.overSurvivors()
		}
		if s.Unnamed {
			j.newestSnapshot()
		}
		return
	}
	j.rule(s.RestoreFile.Revision > 0 && !in.Displaces && !in.OverSurvivors,
		"a file is restored only after it was checked")
	j.rule(s.Plan != nil && len(s.Plan.Former) == 0 && s.Plan.Adopted == "" &&
		(s.Plan.Restorer == s.Self.Life && !j.dataSeen() || j.fresh() && s.Cluster.Keys == bootstrap.KeysNone),
		"a file is restored only where the boards agreed on it, or over a first cluster that is empty")
}

// dataSeen reports whether this board or a living one has data of the plan's cluster.
func (j *Judge) dataSeen() bool {
	s := &j.s
	return s.Disk.State == bootstrap.DiskMember || s.Plan != nil && slices.ContainsFunc(s.Peers,
		func(p bootstrap.Peer) bool { return p.Alive && p.Data && p.Cluster == j.cluster(s.Plan) })
}

// atWorkElsewhere returns a cluster other than the plan's in which a living board works, or "".
func (j *Judge) atWorkElsewhere() string {
	for _, p := range j.s.Peers {
		if p.Alive && p.Healthy && (j.s.Plan == nil || p.Cluster != j.cluster(j.s.Plan)) {
			return p.Cluster
		}
	}
	return ""
}

// displaced reports whether the other plan's cluster works, and this board's was replaced by it or never had data.
func (j *Judge) displaced() bool {
	mine, next := j.s.Plan, j.s.Founding.Rival
	if mine == nil || next == nil || j.atWorkElsewhere() != j.cluster(next) {
		return false
	}
	return next.Displaces && slices.Contains(next.Former, j.cluster(mine)) || mine.Restorer != "" && !j.dataSeen()
}
