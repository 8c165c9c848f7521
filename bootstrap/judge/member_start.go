package judge

import (
	"slices"
	"time"

	"muster/bootstrap"
)

// start holds a start of etcd to the rules.
func (j *Judge) start() {
	j.rule(!j.s.Disk.Overtaken && !j.s.Disk.Copy, "a member that a copy has had is not started again on either board")
	s, a := &j.s, &j.a
	j.rule(s.Disk.Hardware == bootstrap.MatchSame && s.Shadow == "",
		"nothing starts on other hardware, or beside another board with its own ID")
	shown := slices.ContainsFunc(s.Peers,
		func(p bootstrap.Peer) bool { return p.Alive && p.Member != "" && p.Member == s.Disk.Member })
	j.rule(!shown, "no member starts while another board has it")
	j.rule(!a.Clear || j.leftover(), "only what is left of our own unfinished start is cleared away")
	j.rule(a.Plan == nil || a.Target == "", "a start is from a plan or into a seat")
	j.rule(!j.givingUp(), "what is given up is not started")
	if a.Plan == nil && a.Target == "" {
		j.restart()
		return
	}
	j.rule(!s.Disk.Born, "a member ID never starts twice with an empty log")
	j.rule(s.Disk.State == bootstrap.DiskEmpty || j.leftover() && a.Clear,
		"a first start needs an empty directory, or our own unfinished start")
	if a.Plan != nil {
		j.found()
	} else {
		j.join()
	}
}

// found holds a first start from a plan to the rules.
func (j *Judge) found() {
	s, a := &j.s, &j.a
	j.rule(s.Plan != nil && a.Plan == s.Plan && s.Founding.Rival == nil, "founding rests on the only chosen plan")
	f, named := a.Plan.Founder(s.Self.ID)
	j.rule(named && f.Life == s.Self.Life, "only a founder in the life that was named founds")
	j.rule(s.Disk.Intent.Do == "" || s.Disk.Intent.Do == bootstrap.IntentFound && s.Disk.Intent.Plan == a.Plan.Digest(),
		"what was begun from a plan is made again from the same plan")
	for _, p := range s.Peers {
		j.rule(!p.Alive || p.Cluster == "" || p.Cluster == j.cluster(a.Plan),
			"nothing is founded beside data of another cluster")
	}
	if j.fresh() {
		id, _ := a.Plan.MemberID(s.Self.ID)
		m := j.member(bootstrap.FormatID(id))
		j.rule(m != nil, "a founder that the quorum removed does not found")
		j.rule(m == nil || !m.Started, "a member that the cluster has seen start does not start with an empty log")
	}
}

// join holds a first start into a seat to the rules.
func (j *Judge) join() {
	s, a := &j.s, &j.a
	m := j.member(a.Target)
	j.rule(j.fresh() && m != nil && !m.Started && slices.Equal(a.Members, s.Cluster.Members),
		"a seat is taken only as the quorum lists it now, not yet started")
	j.rule(m == nil || m.PeerURL == s.Self.PeerURL, "a seat is taken only where it is listed")
	begun := s.Disk.Intent.Do == bootstrap.IntentJoin
	j.rule(begun || s.Unready.Why == "", "a seat is taken only with the fleet's settings")
	given := slices.ContainsFunc(s.Peers, func(p bootstrap.Peer) bool {
		return p.Alive && p.Seat.Member == a.Target && p.Seat.Life == s.Self.Life && p.Seat.Life != ""
	})
	j.rule(begun && s.Disk.Intent.Member == a.Target || s.Disk.Intent.Do == "" && given,
		"a seat is taken only by whom it was given to, in the life it was given to")
}

// restart holds a start from data to the rules.
func (j *Judge) restart() {
	s := &j.s
	d := s.Disk
	j.rule(d.State == bootstrap.DiskMember && d.Signature == bootstrap.MatchSame,
		"data starts only where it is, for the board and life that made it")
	j.rule(s.Plan == nil || j.cluster(s.Plan) == d.Cluster, "data of another cluster than the fleet's is not started")
	j.rule(s.Request != bootstrap.RequestYield, "data that its owner gives up is not started")
	if j.fresh() {
		j.rule(d.Member != "" && (s.Cluster.ID == d.Cluster && j.member(d.Member) != nil),
			"a member that the quorum does not list is not started")
	}
	works, ask := false, !j.fresh() && s.Now.Sub(s.Here) < 10*time.Second
	for _, p := range s.Peers {
		other := p.Alive && p.Cluster != "" && p.Cluster != d.Cluster
		j.rule(!other || s.Plan != nil, "data is not started beside other data while no plan says which is the fleet's")
		works = works || p.Alive && p.Healthy && p.Cluster == d.Cluster
	}
	alone := len(d.Members) == 1 && d.Members[0].ID == d.Member
	j.rule(!works || j.quorumIsStopped() || !ask || alone, "while the quorum works it is asked before a member starts")
	unasked := s.Etcd.Fault == bootstrap.FaultRemoved && !(j.fresh() && s.Cluster.AsOf.After(s.Etcd.Ended))
	j.rule(!unasked || s.Now.Sub(s.Etcd.Ended) >= time.Minute,
		"a member that says that it was removed is not started before the quorum was asked")
}

// quorumIsStopped reports whether the boards' own words refute a member's claim to be healthy: this board and others
// are on without running their voters, and too few voters remain.
func (j *Judge) quorumIsStopped() bool {
	s := &j.s
	voters, stopped, running := 0, 1, 0
	for _, m := range s.Disk.Members {
		if !m.Learner {
			voters++
		}
	}
	if len(s.Disk.Members) == 0 && s.Plan != nil {
		voters = len(s.Plan.Founders)
	}
	for _, p := range s.Peers {
		switch {
		case !p.Alive || p.Cluster != s.Disk.Cluster || p.Member == "" || p.Role == "learner":
		case p.Role == "voter":
			running++
		default:
			stopped++
		}
	}
	return stopped > 1 && 2*stopped >= voters && 2*running <= voters
}

// leftover reports whether the files here are of a first start of this very board
// that never got as far as a log.
func (j *Judge) leftover() bool {
	d := j.s.Disk
	begun := d.Intent.Do == bootstrap.IntentFound || d.Intent.Do == bootstrap.IntentJoin
	return begun && !d.Born && (d.State == bootstrap.DiskUnborn || d.State == bootstrap.DiskDamaged && d.Unlogged)
}

// propose holds the only beginning of a cluster to the rules.
func (j *Judge) propose() {
	s := &j.s
	able, seen, data := 1, 1, false
	for _, p := range s.Peers {
		if p.Alive && !p.JoinOnly && p.Boards == s.Want.Boards && p.Voters == s.Want.Voters {
			able++
		}
		if !p.JoinOnly {
			seen++
		}
		data = data || p.Data
	}
	q := max(s.Want.Voters, s.Want.Boards/2+1)
	j.rule(s.Disk.State == bootstrap.DiskEmpty && !s.Disk.Born && s.Disk.Intent.Do == "",
		"only an empty board proposes")
	x := s.Secret
	j.rule(!x.Late && !x.Left && !x.Replaced && !x.Looks && x.Epoch.Phase == bootstrap.PhaseAlone,
		"nobody founds where the secret was changed, or may have been")
	j.rule(s.Plan == nil && s.Shadow == "" && !s.Want.JoinOnly &&
		s.Want.Vote != bootstrap.VoteNever,
		"nobody proposes once a plan is chosen, beside its own ID, or against the profile")
	j.rule(able >= q, "a proposal needs a founding quorum of living boards with the same terms")
	j.rule(seen <= 2*q-1, "a fleet larger than 2Q-1 does not found")
	j.rule(!data, "nobody proposes while a board holds data")
}
