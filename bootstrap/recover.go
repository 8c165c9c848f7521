package bootstrap

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/bootstrap/founding"
)

// RecoverRefusal says why this board must not make a new cluster from its data now, or "". Only the owner can know that
// a board that is off, or a replaced disk, never comes back. The board can see everything else for itself, and refuses
// while the old cluster works or still can.
func RecoverRefusal(s State) string {
	if s.From != "" {
		return restoreRefusal(s)
	}
	e := electorateOf(s)
	off, here := awaited(s)
	switch {
	case s.Disk.State != DiskMember || s.Disk.Cluster == "":
		return "this board has no data of the cluster; give the order on a board that has" + orNothing(" (%s)",
			dataHolders(s))
	case superseded(s):
		return "the data here belongs to an earlier generation of the cluster; switch on the boards that hold the " +
			"present one"
	case s.Etcd.Proc != ProcRunning:
		return "etcd does not run from the data here; `agent explain` says why"
	case lacksData(s.Etcd.Learner, s.Disk.Log):
		return "this board is a learner and has not received the cluster's data yet"
	case s.Self.PeerURL == "":
		return noAddressWhy
	case s.Etcd.Quorum == QuorumHeld, healthySeen(s):
		return "the cluster has a quorum"
	case s.Cluster.known(s.Now):
		return fmt.Sprintf("a quorum of the cluster answered %s ago; wait a moment, then give the order again",
			s.Now.Sub(s.Cluster.AsOf).Round(time.Second))
	case !lasts(s.Leaderless, s.Now, lostAfter):
		return "the cluster may still find a leader; wait a moment"
	case e.voters > 1 && e.on > e.voters/2:
		return fmt.Sprintf("%d of %d voters are on with their data, and that is enough for a quorum; `agent status` "+
			"says what keeps them apart",
			e.on, e.voters)
	case len(here) > 0:
		return "named with --gone, but on now or a moment ago: " + someOf(here) +
			"; switch it off or stop its agent, wait a minute, then give the order again"
	case len(off) > 0:
		return mayHaveNewer(off)
	}
	return newerDataRefusal(s)
}

// LostForGood reports whether this board's cluster can never have a quorum again, whatever is switched on: the boards
// of all its voters are on, most of them live on without their data, and it has been so for as long as a voter may be
// silent before it loses its seat. It is false where the fleet has another cluster: the data here may be a former
// one's.
func LostForGood(s State) bool {
	e, after := electorateOf(s), replaceAfter(s)
	return Survives(s) && s.Founding.Rival == nil && s.Etcd.Proc == ProcRunning &&
		e.forGood() && e.on+len(e.blank) == e.voters && after > 0 && lasts(s.Leaderless, s.Now, after)
}

// Survives reports whether the data here may be what a new cluster is made from: it is of the fleet's present cluster,
// as far as this board knows, and no quorum of that is known.
func Survives(s State) bool {
	return s.Disk.State == DiskMember && s.Plan != nil && s.Disk.Cluster == clusterID(s.Plan) && !superseded(s) &&
		s.Etcd.Quorum != QuorumHeld && !s.Cluster.known(s.Now)
}

// RecoverySource is the board that makes the new cluster: of all that have data the one whose log goes furthest, so that no write
// is lost that any of them has. Of equal ones it is that with the lowest ID, whoever asks. "" if none is known.
func RecoverySource(survivors map[string]Mark) (board string) {
	for id, last := range survivors {
		if at := survivors[board]; board == "" || last.Newer(at) || last == at && id < board {
			board = id
		}
	}
	return board
}

// newerDataRefusal says why this board must not go on with its data because another living one has some too, or "".
func newerDataRefusal(s State) string {
	if s.Chosen {
		return ""
	}
	own, known := s.Survivors[s.Self.ID]
	for _, p := range holders(s) {
		last, told := s.Survivors[p.ID]
		switch {
		case p.FirstRelease():
			return called(s, p) + " has data too, and runs an older version of Muster that cannot tell how far that " +
				"goes; upgrade it, run `agent service restart --now` there, and give the order again"
		case !known || !told:
			return called(s, p) + " has data too, and how far that goes is not known; run `agent recover` again, or " +
				"stop the agent there, wait a minute, and name it with --gone"
		case last.Newer(own):
			return fmt.Sprintf("%s has newer data: its log ends with entry %s, the one here with %s", called(s, p),
				last, own)
		}
	}
	return ""
}

const noAddressWhy = "this board has no address, and cannot see what the others have"

func mayHaveNewer(boards []string) string {
	return someOf(boards) + " may have newer data: switch on every board that still works, and name the others " +
		"with --gone"
}

func (s State) declaredGone(names ...string) bool {
	return slices.ContainsFunc(s.Gone, func(g string) bool { return slices.Contains(names, g) })
}

// awaited names the voters' boards that are off, not declared gone, and may come back with data (off), and those that
// were declared gone but are on, or were a moment ago (here).
func awaited(s State) (off, here []string) {
	for _, m := range storedMembers(s) {
		host, known := hostOf(s, m.ID)
		if m.Learner || m.ID == s.Disk.Member || known && lostDisk(s, host) {
			continue
		}
		p, name := peerByID(s.Peers, host.Board), nameOf(s, &m)
		declared := s.declaredGone(name, host.Board, m.Name)
		switch {
		case declared && p != nil && (p.Alive || s.Now.Sub(p.Since) < churnWindow):
			here = append(here, name)
		case !declared && (p == nil || !p.Alive):
			off = append(off, name)
		}
	}
	return off, here
}

// holders are the other living boards that hold data of this board's cluster.
func holders(s State) (list []Peer) {
	for _, p := range s.Peers {
		if p.Alive && p.Data && !lacksData(p.Role == "learner", p.Log) &&
			(p.Cluster == s.Disk.Cluster || s.Disk.Cluster == "") {
			list = append(list, p)
		}
	}
	return list
}

func dataHolders(s State) (names []string) {
	for _, p := range holders(s) {
		names = append(names, called(s, p))
	}
	return names
}

func orNothing(format string, names []string) string {
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf(format, strings.Join(names, ", "))
}

// recovering carries out the order to make a new cluster. The old data stays as it is until the new one is complete.
// The order ends by itself if the old cluster answers.
func recovering(s State) Action {
	if s.Disk.Intent.From != "" {
		return restoring(s)
	}
	if s.Cluster.known(s.Now) {
		return Action{Do: Pledge, Row: Recover, Why: "a quorum of the cluster answers again, so there is nothing " +
			"to recover",
			Again: recheckInterval}
	}
	if by := otherRecoverer(s); by != "" {
		return Action{Do: Pledge, Row: Recover, Why: by + " makes the new cluster, so this board does not",
			Again: recheckInterval}
	}
	say := recoverWhy(s.Disk.Intent.From)
	switch {
	case s.Self.PeerURL == "":
		return noAddress(s)
	case !lasts(s.Here, s.Now, lostAfter):
		// After a power cut the others may come back with their data too.
		return Action{Do: Wait, Row: Recover, Why: say + "; it looks for the old cluster first",
			WaitsFor: []string{"cluster"}, Again: recheckInterval}
	}
	a := archiveData(s, Recover, say)
	if a.Do == SetAside {
		a.Why, a.Remake = say, true
	}
	return a
}

// otherRecoverer names another board that makes a new cluster by order, or has made one, or is "". Of two that were given
// the order at the same moment the one with the lower ID goes on.
func otherRecoverer(s State) string {
	for _, p := range s.Peers {
		made := superseded(s) && p.Healthy && p.Cluster == clusterID(s.Founding.Rival)
		if p.Alive && (made || p.State == Recover && p.ID < s.Self.ID) {
			return called(s, p)
		}
	}
	return ""
}

func recoverWhy(snapshot string) string {
	if snapshot != "" {
		return "by order, this board makes a new cluster from snapshot " + snapshot
	}
	return "by order, this board makes a new cluster from its data"
}

// NextPlan is the plan of the new cluster that a board makes from the present one's data. Former names the present
// cluster, so that the other boards leave it for the new one.
func NextPlan(s State, f founding.Founder, token string) founding.Plan {
	next := founding.Plan{Cluster: s.Want.Cluster, Generation: 2, Token: token, Founders: []founding.Founder{f}}
	if s.Plan != nil {
		next.Generation, next.Heartbeat, next.Former = s.Plan.Generation+1, s.Plan.Heartbeat, s.Plan.Former
	}
	next.Former = append(slices.Clip(next.Former), ownCluster(s))
	return next
}

// superseded reports whether this board has heard of a later generation of its cluster.
func superseded(s State) bool {
	next := s.Founding.Rival
	return next != nil && s.Plan != nil && slices.Contains(next.Former, clusterID(s.Plan))
}

// succeeded reports whether a later generation of this board's cluster is at work, and this one is not: a cluster that
// works gives way only by order. It does not work where too few of its boards are on, or none of them has started etcd:
// two that come back together would else wait for each other, and revive it.
func succeeded(s State) bool {
	e := electorateOf(s)
	idle := s.Etcd.Proc == ProcStopped && len(e.idle) == e.on-1
	return superseded(s) && (e.voters == 0 || e.on <= e.voters/2 || idle) && slices.ContainsFunc(s.Peers,
		func(p Peer) bool { return p.Alive && p.Healthy && p.Cluster == clusterID(s.Founding.Rival) })
}

// RecoversByProfile reports whether this board orders a recovery in the owner's name (`heal.recover: proven`). Every
// surviving board does, and the one with the newest data carries the order out once.
func RecoversByProfile(s State) bool { return s.Want.RecoverProven && LostForGood(s) }
