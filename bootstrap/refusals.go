package bootstrap

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

// backSoon is how long a member may be away for a board that goes down to wait for
// it: it may be in its turn.
const backSoon = 30 * time.Second

// othersFirst is how long a leader waits for the wishes of others to be heard of: an
// upgrade reaches all boards in the same second. A learner waits as long for its own.
const othersFirst = 3 * time.Second

// ClaimRefusal says why the data on this board cannot be claimed for it, or "". What another
// living board uses is that board's.
func ClaimRefusal(s State) string {
	switch d := s.Disk; {
	case d.State == DiskUnknown:
		return "the data directory cannot be read, so nobody knows whose data it is"
	case d.Intent.Do == IntentSetAside:
		return "this data is being set aside"
	case d.State != DiskMember && d.State != DiskDamaged && d.Hardware != MatchUnknown:
		return "there is no data on this board to claim"
	case d.Signature == MatchOther:
		return "the data directory was made by another board or another life of this one; " +
			"put the whole state directory of that board here, not the data directory alone"
	case d.Hardware == MatchSame && d.Signature == MatchSame && !d.Overtaken:
		return "the data on this board is its own already"
	case s.Self.PeerURL == "":
		return "this board has no address, and cannot see whether another one uses this data"
	}
	return livesElsewhere(s)
}

// LeaveRefusal says why this board may not leave now, or "" if it may: by
// leaving it must not cost the cluster its quorum, nor the fleet its only data.
func LeaveRefusal(s State) string {
	switch {
	case s.Disk.State == DiskEmpty && s.Plan == nil && s.Founding.Promised != "":
		return "it takes part in a founding, and does not know yet whether it is a founder"
	case s.Disk.State == DiskEmpty && s.Plan != nil && namesMe(s) && !s.Cluster.known(s.Now):
		return "the plan names it as a founder, and no quorum answers that could do without it"
	case s.Disk.State == DiskEmpty:
		return ""
	}
	m := listed(s.Cluster.Members, s.Disk.Member)
	switch {
	case !s.Cluster.known(s.Now):
		return "no quorum answers: whether the cluster can do without this board is not known"
	case m == nil || m.Learner:
		return ""
	case s.Cluster.voters() == 1:
		return "this board is the only voter: if it left, the data would be gone"
	case len(unwell(s)) > 0:
		return fmt.Sprintf("%s: without this board the cluster would have no quorum", strings.Join(unwell(s), ", "))
	}
	return ""
}

// YieldRefusal says why there is nothing on this board for its owner to give up,
// or "": a member that works gives up its seat by leaving.
func YieldRefusal(s State) string {
	switch {
	case s.Disk.State == DiskUnknown || s.Row == Twin && bearer(s) == nil && (!s.Disk.Overtaken || s.Shadow != ""):
		return "`agent yield` does not help here; `agent explain` says what this board waits for"
	case s.Disk.State == DiskEmpty && s.Disk.Intent.Do == "" && !s.Disk.Born && s.Row != TwoClusters:
		return "there is no data on this board to give up"
	case s.Etcd.Proc == ProcRunning && rival(s) == nil && !s.Cluster.Fenced && s.Etcd.Quorum == QuorumHeld:
		return "this board works in a cluster that has its quorum; to take it out run `agent leave`"
	case s.Etcd.Proc == ProcRunning && rival(s) == nil && !s.Cluster.Fenced && !lacksData(s.Etcd.Learner, s.Disk.Log):
		return "etcd waits for its quorum here, and giving up this data would not bring that back"
	}
	return ""
}

// RestartRefusal says why a voter that runs may not go down for a moment, or "".
// Every other member must be well: if two are down at once the cluster is.
func RestartRefusal(s State) string {
	switch {
	case s.Etcd.Quorum != QuorumHeld || !s.Cluster.known(s.Now):
		return "no quorum answers: whether the cluster can do without this board is not known"
	case !s.Cluster.lists(s.Disk.Member):
		return "the quorum does not list this board's member"
	}
	var reasons []string
	for i, m := range s.Cluster.Members {
		if m.ID == s.Disk.Member {
			continue
		}
		p := memberPeer(s, m.ID)
		switch {
		case s.Restart.Down && (m.Learner || p != nil && !p.Alive && s.Now.Sub(p.Since) > backSoon):
		case m.Learner:
			reasons = append(reasons, nameOf(s, &s.Cluster.Members[i])+" is still a learner")
		case p == nil || !p.Alive || !p.Healthy:
			reasons = append(reasons, nameOf(s, &s.Cluster.Members[i])+" is not healthy")
		}
	}
	return cmp.Or(strings.Join(reasons, ", "), afterOthers(s))
}

// FoundingRefusal is why this board takes no part in founding, or "".
func FoundingRefusal(s State) string {
	limit := s.Want.terms().Limit()
	switch {
	case s.Want.JoinOnly:
		return "its profile says founding: never"
	case s.Want.Vote == VoteNever:
		return "its profile names it under never_vote"
	case !Founds(s.Want, s.Disk):
		return "its state directory does not last, so it cannot keep a promise"
	case s.Secret.later() || s.Secret.Late || s.Secret.Left:
		return "the secret of this fleet was changed, so it has a cluster"
	case s.Disk.State != DiskEmpty:
		return "its data directory is not empty"
	case s.Disk.Born || s.Disk.Intent.Do != "":
		return "a member of it was started before"
	case s.Disk.Hardware != MatchSame:
		return "its identity may have been made on other hardware"
	case s.Shadow != "":
		return "another living board has its board ID"
	case Founders(s.Observation) > limit:
		return fmt.Sprintf("it sees %d boards, and `boards: %d` allows %d at founding", Founders(s.Observation),
			s.Want.Boards, limit)
	}
	return ""
}

// inMemory reports whether a power cut would empty this board's state directory against
// its owner's will. Founding rests on promises that outlast a power cut: boards that
// forget theirs together found a second cluster, and none of them can tell.
func inMemory(w Want, d Disk) bool { return d.Memory != "" && !w.AcceptsLoss }

// Founds reports whether this board may take part in founding, as far as its profile and
// its disk say; its badge tells the others.
func Founds(w Want, d Disk) bool {
	return !w.JoinOnly && w.Vote != VoteNever && !inMemory(w, d) && d.Fixed == ""
}

// afterOthers says for whom a leader waits, which goes last, or "".
func afterOthers(s State) string {
	if !s.Etcd.Leader || s.Restart.Down {
		return ""
	}
	var before []string
	for _, m := range s.Cluster.Members {
		if p := memberPeer(s, m.ID); m.ID != s.Disk.Member && p != nil && p.Restarts {
			before = append(before, p.Name)
		}
	}
	switch {
	case len(before) > 0:
		return fmt.Sprintf("it leads, and goes after %s", someOf(before))
	case s.Cluster.voters() > 1 && s.Now.Sub(s.Restart.Since) < othersFirst:
		return "it leads, and lets the others go first"
	}
	return ""
}
