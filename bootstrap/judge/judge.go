package judge

import (
	"slices"
	"time"

	"muster/bootstrap"
	"muster/bootstrap/founding"
	"muster/internal/problem"
)

// Judge holds decisions against the rules, one after the other. What it keeps between them only saves time.
type Judge struct {
	s        bootstrap.State
	a        bootstrap.Action
	broken   []string
	rows     []bootstrap.Row
	clusters map[*founding.Plan]string
}

// New returns a judge for one goroutine.
func New() *Judge { return &Judge{rows: bootstrap.Rows(), clusters: map[*founding.Plan]string{}} }

// Broken returns the rules that a decision breaks, in words; none if it keeps them all. The slice is valid until the
// next call. The state is the one that was decided on, before State.Note.
func (j *Judge) Broken(s bootstrap.State, a bootstrap.Action) []string {
	j.s, j.a, j.broken = s, a, j.broken[:0]
	j.messages()
	j.unknown()
	if j.restore() {
		return j.broken
	}
	j.child()
	switch a.Do {
	case bootstrap.Propose:
		j.propose()
	case bootstrap.Start:
		j.start()
	case bootstrap.ArchiveData:
		j.archiveData()
	case bootstrap.Readdress:
		j.readdress()
	case bootstrap.Pledge, bootstrap.TakePlan:
		j.intents()
	case bootstrap.Claim:
		j.claim()
	case bootstrap.StepDown:
		j.stepDown()
	case bootstrap.Advance:
		j.advance()
	case bootstrap.Add, bootstrap.Promote, bootstrap.Remove, bootstrap.Update, bootstrap.Transfer,
		bootstrap.Fence, bootstrap.Unfence, bootstrap.ClearCorrupt, bootstrap.TakeRestartLock, bootstrap.ReleaseRestartLock:
		j.throughTheQuorum()
	case bootstrap.Compact, bootstrap.Defragment, bootstrap.ClearSpace:
		j.reclaimSpace()
	case bootstrap.RestartAgent, bootstrap.RestartEtcd:
		if a.Row != bootstrap.Corrupt {
			j.restartAsked()
		}
	}
	j.corruption()
	j.outdatedDisk()
	j.fork()
	return j.broken
}

func (j *Judge) rule(ok bool, text string) {
	if !ok {
		j.broken = append(j.broken, text)
	}
}

// messages checks the texts that the operator reads.
func (j *Judge) messages() {
	a := j.a
	j.rule(slices.Contains(j.rows, a.Row) && a.Why != "", "every action has a row of the table and a sentence")
	j.rule(a.Do != bootstrap.Hold || a.Hint.String() != "", "a hold says what would help")
	advises := func(verb string) bool {
		return slices.ContainsFunc(a.Hint.Steps, func(s problem.Step) bool { return s.Command == "agent "+verb })
	}
	if advises("claim") {
		s := j.s
		s.Request, s.Here = bootstrap.RequestClaim, s.Now.Add(-time.Hour)
		j.rule(bootstrap.Decide(s).Do == bootstrap.Claim,
			"who is told to run `agent claim` can claim what is on the disk by it")
	}
	if a.Do == bootstrap.Hold && advises("yield") {
		s := j.s
		s.Request = bootstrap.RequestYield
		switch did := bootstrap.Decide(s).Do; s.Etcd.Proc {
		case bootstrap.ProcStopped, bootstrap.ProcBackoff:
			j.rule(did == bootstrap.ArchiveData, "who is told to run `agent yield` can give up what is on the disk by it")
		case bootstrap.ProcStarting, bootstrap.ProcRunning:
			j.rule(did == bootstrap.Stop, "who is told to run `agent yield` can give up by it what runs")
		}
	}
}

// unknown holds the decision to rule 2: unknown is not absent.
func (j *Judge) unknown() {
	s, a := &j.s, &j.a
	acts := a.Do != bootstrap.Wait && a.Do != bootstrap.Hold && a.Do != bootstrap.RestartAgent &&
		a.Do != bootstrap.Claim && a.Do != bootstrap.Advance
	j.rule(a.Do != bootstrap.Advance || s.Disk.State != bootstrap.DiskUnknown,
		"no secret is changed on a disk that could not be read")
	gives := a.Do == bootstrap.ArchiveData || a.Do == bootstrap.Stop
	begun := gives && s.Disk.Intent.Do == bootstrap.IntentArchive
	j.rule(!acts || s.Want.Cluster != "", "nothing is done without a profile")
	yielded := s.Disk.BadSector && (begun || gives && s.Request == bootstrap.RequestYield)
	j.rule(!acts || yielded || s.Disk.State != bootstrap.DiskUnknown, "nothing rests on a disk that could not be read")
	j.rule(!acts || begun || s.Disk.Hardware != bootstrap.MatchUnknown, "an identity that may be copied does nothing")
	j.rule(!acts || begun || s.Disk.Hardware != bootstrap.MatchLikely,
		"an identity that another board may show does nothing")
	j.rule(!acts || gives || s.Disk.Hardware == bootstrap.MatchSame,
		"an identity of other hardware does nothing but make room")
	j.rule(!acts || gives || s.Disk.Signature != bootstrap.MatchOther || s.Disk.State == bootstrap.DiskEmpty,
		"the data of another board or life is never used")
	j.rule(!acts || gives || s.Disk.State != bootstrap.DiskMember || s.Disk.Signature == bootstrap.MatchSame,
		"data of nobody knows whom is never used")
	j.rule(!acts || gives || s.Shadow == "" || s.Now.Sub(s.Shadowed) < 20*time.Second, "a twin does nothing")
	j.rule(!acts || gives || a.Do == bootstrap.Pledge || s.Disk.Memory == "" || s.Want.AcceptsLoss,
		"nothing is promised, started or joined with the state in memory, unless the owner accepts the loss")
	first := a.Do == bootstrap.Propose ||
		a.Do == bootstrap.Start && s.Disk.State != bootstrap.DiskMember && s.Disk.Intent.Do == ""
	j.rule(!first || s.Disk.Fixed == "", "no member begins in a directory that could never be archived")
	// A board that has just lost its address still releases the restart lock, based on its quorum's last answer. Either
	// the request fails, or it arrives as it would have a moment before.
	anywhere := a.Do == bootstrap.Pledge || a.Do == bootstrap.TakePlan || a.Do == bootstrap.ReleaseRestartLock ||
		a.Row == bootstrap.Leave
	j.rule(!acts || gives || anywhere || s.Self.PeerURL != "", "nothing is done without an address")
}

// child holds the decision to what the etcd child allows.
func (j *Judge) child() {
	s, a := &j.s, &j.a
	idle := s.Etcd.Proc == bootstrap.ProcStopped || s.Etcd.Proc == bootstrap.ProcBackoff
	j.rule(a.Do != bootstrap.Start || s.Etcd.Proc == bootstrap.ProcStopped,
		"a child is started only while none runs, starts or backs off")
	j.rule(a.Do != bootstrap.ArchiveData && a.Do != bootstrap.Readdress || idle,
		"no data directory is touched while a child may be in it")
	if a.Do != bootstrap.Stop {
		return
	}
	j.rule(s.Etcd.Proc == bootstrap.ProcStarting || s.Etcd.Proc == bootstrap.ProcRunning, "only a child is stopped")
	if a.Abrupt {
		moved := s.Etcd.PeerURL != "" && s.Self.PeerURL != "" && s.Etcd.PeerURL != s.Self.PeerURL
		stranded := !s.Leaderless.IsZero() && s.Now.Sub(s.Leaderless) >= 3*time.Second && j.movedMembers() > 0
		hangs := j.hangs()
		j.rule(moved || stranded || hangs,
			"a child is cut off only where its address is gone, it hangs, or it has no leader and members moved")
		lost := s.Now.Sub(s.Leaderless) >= 10*time.Second // the quorum does not find this member
		j.rule(moved || hangs || !j.fresh() || !s.Cluster.AsOf.After(s.Leaderless) || lost,
			"addresses are not corrected at once where a quorum answers: it may be about to find this member")
		return
	}
	j.rule(j.useless() || j.archiveRequested() || j.otherHistory(false) || j.contradicted(s.Disk.Member),
		"a child is ended only where its data is given up, or is of another history than a peer's")
	ended := *s
	ended.Etcd.Proc, ended.Etcd.Ended = bootstrap.ProcStopped, s.Now
	j.rule(bootstrap.Decide(ended).Do != bootstrap.Start, "what is ended to be given up is not started again")
}

// hangs reports whether the child has answered nothing for two minutes, and each time that it was cut off in vain for
// that, twice as long, up to an hour.
func (j *Judge) hangs() bool {
	s := &j.s
	patience := min(2*time.Minute<<min(s.Wedged, 5), time.Hour)
	return s.Etcd.Proc == bootstrap.ProcRunning && s.Etcd.Quorum == bootstrap.QuorumUnknown && !s.Etcd.ShutOut &&
		!s.Unanswered.IsZero() && s.Now.Sub(s.Unanswered) >= patience
}

// fresh reports whether a quorum of the fleet's cluster, as far as a plan says which
// that is, has said within the last seconds whom it lists.
func (j *Judge) fresh() bool {
	c := j.s.Cluster
	said := !c.AsOf.IsZero() && j.s.Now.Sub(c.AsOf) <= 15*time.Second && c.ID != "" && len(c.Members) > 0
	return said && (j.s.Plan == nil || c.ID == j.cluster(j.s.Plan))
}

// member is how the list that was read shows a member; nil: it does not.
func (j *Judge) member(id string) *bootstrap.Member {
	for i, m := range j.s.Cluster.Members {
		if m.ID == id && id != "" {
			return &j.s.Cluster.Members[i]
		}
	}
	return nil
}

// claimant is the living board that says that it holds a member of this board's
// cluster; nil: none does.
func (j *Judge) claimant(member string) *bootstrap.Peer {
	for i, p := range j.s.Peers {
		if p.Alive && member != "" && p.Member == member && p.Cluster == j.s.Disk.Cluster {
			return &j.s.Peers[i]
		}
	}
	return nil
}

func (j *Judge) active(member string) bool {
	return member == j.s.Disk.Member || slices.ContainsFunc(j.s.Etcd.Progress,
		func(p bootstrap.Progress) bool { return p.Member == member && p.Active })
}

// cluster is the ID of the cluster that a plan makes; "" without one.
func (j *Judge) cluster(p *founding.Plan) string {
	if p == nil {
		return ""
	}
	id, ok := j.clusters[p]
	if !ok {
		id = bootstrap.FormatID(p.ClusterID())
		j.clusters[p] = id
	}
	return id
}
