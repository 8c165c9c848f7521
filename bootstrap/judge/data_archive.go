package judge

import "muster/bootstrap"

// archiveData holds the giving up of a data directory, and of a life, to rule 3.
func (j *Judge) archiveData() {
	s, a := &j.s, &j.a
	j.proof()
	j.rule(j.archiveRequested() || j.useless(),
		"nothing is archived but on request, as it was begun, or where a live quorum of others does not need it")
	j.rule(!a.Remake || s.Disk.Intent.Do == bootstrap.IntentRecover && !j.fresh(),
		"another cluster is made of a board's data only on request, and while no quorum answers")
	j.rule(!a.Copied || s.Disk.Hardware == bootstrap.MatchOther, "only a copy takes another identity")
	j.rule(a.Copied || s.Disk.Hardware != bootstrap.MatchOther || s.Disk.Intent.Do == bootstrap.IntentArchive,
		"a copy does not keep the identity of another board")
	leaves := s.Disk.Intent.Do == bootstrap.IntentLeft || s.Disk.Intent.Do == bootstrap.IntentLeave && !j.leaveFailed()
	j.rule(a.Copied || a.Leaves == leaves, "a board takes no seat any more if, and only if, it was asked to leave")
	yields := s.Disk.Intent.Do == bootstrap.IntentYield || s.Request == bootstrap.RequestYield
	j.rule(a.Plan == nil || a.Plan == s.Founding.Rival && (yields || j.deserted()),
		"a plan is given up only with the cluster that gives way")
	rivals := s.Disk.State == bootstrap.DiskMember && j.cluster(s.Plan) == s.Disk.Cluster && s.Founding.Rival != nil &&
		j.atWork() != nil
	requested := s.Request == bootstrap.RequestYield && s.Disk.Intent.Do == "" && !j.useless()
	j.rule(!requested || !rivals || a.Plan == s.Founding.Rival,
		"who gives up a cluster for another one at work takes the plan of that one")
}

// Provable reports whether the data that is archived could be proven to be redundant one day, and then go from the
// archive.
func Provable(s bootstrap.State, a bootstrap.Action) bool {
	s.Disk.Log = bootstrap.LogPosition{Term: 1, Index: 1} // as if it had been read
	return bootstrap.CopyOf(s, a).Redundant(bootstrap.Holding{Cluster: s.Disk.Cluster,
		Log: bootstrap.LogPosition{Term: 9, Index: 9}})
}

// proof checks what will be recorded about archived data. It may be deleted one day only if its own quorum has
// confirmed the state of its own member.
func (j *Judge) proof() {
	if !Provable(j.s, j.a) {
		return
	}
	s, d := &j.s, &j.s.Disk
	whole := d.State == bootstrap.DiskMember && d.Signature == bootstrap.MatchSame &&
		d.Hardware == bootstrap.MatchSame &&
		!d.Doubted && s.Etcd.Fault != bootstrap.FaultDamaged && s.Etcd.Fault != bootstrap.FaultDiverged &&
		s.Etcd.Fault != bootstrap.FaultConflict
	j.rule(whole && s.Request != bootstrap.RequestYield,
		"what is damaged, differs, is another's, or is given up on request, is never proven to be redundant")
	j.rule(j.fresh() && s.Cluster.ID == d.Cluster && d.Cluster != "" && j.member(d.Member) == nil,
		"only data whose own quorum does not list its member may be proven to be redundant")
}

// archiveRequested reports whether a command or a stored intent gives up the data on disk.
func (j *Judge) archiveRequested() bool {
	s, d := &j.s, &j.s.Disk
	nothing := d.State == bootstrap.DiskEmpty || d.State == bootstrap.DiskUnborn
	switch {
	case s.Request == bootstrap.RequestYield, d.Intent.Do == bootstrap.IntentArchive,
		d.Intent.Do == bootstrap.IntentRecover:
		return true
	case d.Intent.Do == bootstrap.IntentLeave:
		return nothing || j.fresh() && (d.State == bootstrap.DiskDamaged && j.ofOthers() || j.gone())
	case d.Intent.Do == bootstrap.IntentYield:
		return d.State != bootstrap.DiskMember || d.Cluster == d.Intent.Cluster
	}
	return false
}

// leaveFailed reports whether the request to leave is over, while this board has a member that no quorum shows as removed.
func (j *Judge) leaveFailed() bool {
	s, d := &j.s, &j.s.Disk
	removed := j.fresh() && s.Cluster.ID == d.Cluster && d.Member != "" && j.member(d.Member) == nil
	return s.Request != bootstrap.RequestLeave && !removed && d.State != bootstrap.DiskEmpty &&
		d.State != bootstrap.DiskUnborn
}

// givingUp reports whether this board has begun to give up its data, or has done so to leave.
func (j *Judge) givingUp() bool {
	do := j.s.Disk.Intent.Do
	return do == bootstrap.IntentArchive || do == bootstrap.IntentYield || do == bootstrap.IntentLeft
}

// unwatched reports whether a board without data and without a place in the plan may have run a
// member in its present life, for all that its agent knows.
func (j *Judge) unwatched() bool {
	s, d := &j.s, &j.s.Disk
	blank := d.State == bootstrap.DiskEmpty && !d.Born && d.Intent.Do == ""
	if s.Plan == nil || !blank || d.Watched {
		return false
	}
	f, founder := s.Plan.Founder(s.Self.ID)
	return !founder || f.Life != s.Self.Life
}

// useless reports whether nothing here can be of use, or that a live quorum has said so.
func (j *Judge) useless() bool {
	s, d := &j.s, &j.s.Disk
	nothing := !d.Born && (d.State == bootstrap.DiskEmpty || d.State == bootstrap.DiskUnborn)
	broken := d.Overtaken || d.State == bootstrap.DiskDamaged || d.Born && d.State != bootstrap.DiskMember ||
		s.Etcd.Fault == bootstrap.FaultDamaged || s.Etcd.Fault == bootstrap.FaultDiverged || j.contradicted(d.Member)
	switch {
	case nothing && d.Hardware == bootstrap.MatchOther, j.deserted():
		return true
	case j.forgot(), j.unwatched(), (j.behind() != nil || j.otherHistory(true)) && j.fresh() && j.ofOthers():
		return true
	case !j.fresh():
		return false
	case broken, d.Hardware == bootstrap.MatchOther, d.Signature == bootstrap.MatchOther &&
		d.State != bootstrap.DiskEmpty:
		return j.ofOthers() || d.State == bootstrap.DiskMember && j.gone() || j.leftover() && j.seatGone()
	case d.State == bootstrap.DiskMember:
		return j.gone()
	}
	return (d.State == bootstrap.DiskEmpty || j.leftover()) && j.seatGone()
}

// ofOthers reports whether the quorum that answered did not consist of this board: its
// child had ended before.
func (j *Judge) ofOthers() bool {
	e := j.s.Etcd
	return j.a.Do == bootstrap.Stop || e.Ended.IsZero() || j.s.Cluster.AsOf.After(e.Ended)
}

// gone reports whether the quorum does not list the member whose data is here, or is
// of another cluster, which is then the fleet's.
func (j *Judge) gone() bool {
	s, d := &j.s, &j.s.Disk
	if s.Cluster.ID != d.Cluster {
		return d.Cluster != ""
	}
	return d.Member != "" && j.member(d.Member) == nil
}

// seatGone reports whether the place for which this board has not started yet is not
// there to be taken any more.
func (j *Judge) seatGone() bool {
	s := &j.s
	id := s.Disk.Intent.Member
	if s.Disk.Intent.Do != bootstrap.IntentJoin {
		if s.Plan == nil {
			return false
		}
		if f, named := s.Plan.Founder(s.Self.ID); !named || f.Life != s.Self.Life {
			return s.Disk.Intent.Do == bootstrap.IntentFound
		}
		n, _ := s.Plan.MemberID(s.Self.ID)
		id = bootstrap.FormatID(n)
	}
	m := j.member(id)
	elsewhere := m != nil && s.Disk.Intent.Do == bootstrap.IntentJoin && s.Self.PeerURL != "" &&
		m.PeerURL != s.Self.PeerURL
	return m == nil || m.Started || elsewhere
}
