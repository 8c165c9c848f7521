package bootstrap

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster/internal/problem"
)

// voterTally summarises the state of the voters' boards.
type voterTally struct {
	voters, on int      // all voters, and those that are on with their data; both include this board
	others     int      // the voters other than this board
	off        int      // other voters whose boards are not seen
	idle       []string // boards that are on but do not run etcd
	blank      []string // boards that are on with another disk
	silent     []string // boards that gossip still shows as on, although they have stopped answering it
}

func tallyVoters(s State) (e voterTally) {
	for _, m := range withPromotions(s, storedMembers(s)) {
		if m.Learner {
			continue
		}
		e.voters++
		if m.ID != s.Disk.Member {
			e.others++
		}
		host, known := hostOf(s, m.ID)
		switch p := peerByID(s.Peers, host.Board); {
		case m.ID == s.Disk.Member:
			e.on++
		case known && lostDisk(s, host) && !dataAwaitsClaim(s, host):
			e.blank = append(e.blank, hostName(s, host))
		case p == nil || !p.Alive:
			if host.Board != s.Self.ID { // a damaged log does not name its member
				e.off++
			}
		case !p.runs():
			e.idle = append(e.idle, peerName(s, *p))
			fallthrough
		default:
			if e.on++; slices.Contains(s.Unresponsive, p.ID) {
				e.silent = append(e.silent, peerName(s, *p))
			}
		}
	}
	return e
}

// lostForGood reports whether so many voters are alive without their data that no quorum can form again.
func (e voterTally) lostForGood() bool {
	return len(e.blank) > 0 && e.voters-len(e.blank) <= e.voters/2
}

// decideLostQuorum diagnoses why the local member has no leader, from the state of the other voters.
func decideLostQuorum(s State) Action {
	a := Action{Do: Wait, Row: LostQuorum, Why: fmt.Sprintf("etcd is running but has had no leader for %s",
		s.Now.Sub(s.Leaderless).Round(time.Second)),
		WaitsFor: deadMembers(s), Again: time.Second}
	e := tallyVoters(s)
	enough := fmt.Sprintf("%d of %d voters are online", e.on, e.voters)
	_, shut := s.blockedOn(LossAll, peerPort)
	_, narrow := s.blockedOn(LossLarge, peerPort)
	faults, onBadDisks := votersOnBadDisks(s)
	starved := starvedQuorum(s)
	var remedy problem.Remedy
	switch {
	case len(starved) > 0:
		a.Why += ": memory is running out on " + someOf(starved) + ", so the kernel keeps killing etcd"
		remedy, a.WaitsFor = problem.VotersStarved.Remedy(), starved
	case len(storedMembers(s)) > 0 && e.others == 0 && singleVoter(s):
		a.Why = "this board is the only voter, but it cannot become leader: its raft log was truncated and is " +
			"missing the entry that made it a voter"
		remedy = problem.LogCutShort.Remedy()
		a.WaitsFor = []string{"the owner"}
	case e.lostForGood() && !listOutdated(s, storedMembers(s)) && !clusterSeen(s):
		a.Why = fmt.Sprintf("the cluster has permanently lost quorum: of its %d voters, %s came back without data. "+
			"The remaining raft logs end at (term/index): %s", e.voters, someOf(e.blank), logPositions(s))
		remedy = dataGoneRemedy(s, e.blank)
		a.WaitsFor = []string{"the owner"}
	case s.Self.Lacks != "":
		// Gossip shows the others as on for some seconds, and as off from then on. Neither need be true.
		remedy, a.WaitsFor = s.Self.offNetwork(), []string{"address"}
	case e.on <= e.voters/2:
		remedy = outOfReachOf(s).after(problem.VotersOff.Remedy())
	case len(faults) > 0:
		a.Why += ", although " + enough + ": " + strings.Join(faults, ", and ")
		remedy = problem.VotersOnBadDisks.Remedy()
		a.WaitsFor = onBadDisks
	case len(e.silent) > 0:
		a.Why += ": " + someOf(e.silent) + " stopped responding"
		remedy = problem.VotersOff.Remedy()
		a.WaitsFor = append(e.silent, a.WaitsFor...)
	case len(shut) > 0:
		a.Why += ", although " + enough + ": this board cannot reach the peer port of " + someOf(shut)
		remedy = problem.VotersShut.Remedy()
		a.WaitsFor = shut
	case len(narrow) > 0:
		a.Why += ", although " + enough + ": large packets seem to get lost between this board and " + someOf(narrow)
		remedy = problem.VotersNarrow.Remedy()
		a.WaitsFor = narrow
	case len(e.idle) > 0:
		a.Why += ", although " + enough + ": etcd is not running on " + someOf(e.idle)
		remedy = problem.VotersIdle.Remedy()
		a.WaitsFor = e.idle
	default:
		remedy = problem.VotersDisconnected.Remedy(strconv.Itoa(e.on), strconv.Itoa(e.voters))
	}
	return a.advise(remedy.At(s.idsOf(a.WaitsFor...)...))
}

// deadMembers names the members' boards that gossip has given up.
func deadMembers(s State) []string {
	var names []string
	members := ReportedMembers(s)
	for _, p := range s.Peers {
		hosts := func(m Member) bool { return boardOf(s, m.ID) == p.ID }
		if !p.Alive && (members == nil && p.Data || slices.ContainsFunc(members, hosts)) {
			names = append(names, p.Name)
		}
	}
	return names
}

// noQuorumWarning warns a board without a running member that the running members report a lost quorum.
func noQuorumWarning(s State) []problem.Problem {
	var without []string
	for _, p := range s.Peers {
		switch {
		case !p.runs() || p.Cluster != ownCluster(s):
		case p.Healthy:
			return nil
		case p.State == LostQuorum:
			without = append(without, peerName(s, p))
		}
	}
	if len(without) == 0 || s.Etcd.Proc == ProcRunning || s.Cluster.known(s.Now) {
		return nil
	}
	return Warn(problem.NoQuorum.Found("this board cannot reach a quorum: etcd is running on " + someOf(without) +
		" but has no leader").At(s.idsOf(without...)...))
}

// memberHosts returns the known hosts of the cluster's members: the founders, and the boards that got a seat later.
func memberHosts(s State) []MemberHost {
	hosts := slices.Clone(s.MemberHosts)
	if s.Plan == nil {
		return hosts
	}
	for _, m := range planMembers(s.Plan) {
		if o, known := hostOf(s, m.ID); known &&
			!slices.ContainsFunc(hosts, func(x MemberHost) bool { return x.Member == m.ID }) {
			hosts = append(hosts, o)
		}
	}
	return hosts
}

// missingHosts returns the members' hosts that are out of reach, and may hold data of the fleet's cluster.
func missingHosts(s State) []MemberHost {
	members := ReportedMembers(s)
	return slices.DeleteFunc(memberHosts(s), func(o MemberHost) bool {
		p := peerByID(s.Peers, o.Board)
		here := o.Board == s.Self.ID || p != nil && p.Alive && p.Life == o.Life
		return here || lostDisk(s, o) || o.Removed || replacedFounder(s, members, o.Member)
	})
}

// absentHosts names the boards of missingHosts.
func absentHosts(s State) []string {
	var names []string
	for _, o := range missingHosts(s) {
		if name := s.nameByID(o.Board); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// allDataLost holds if no known board can bring the cluster's data back: every member host is alive without the data,
// and no board's gossip metadata shows any. It returns false while one of the hosts is merely off.
func allDataLost(s State) (Action, bool) {
	var names []string
	for _, o := range memberHosts(s) {
		if !lostDisk(s, o) || dataAwaitsClaim(s, o) {
			return Action{}, false
		}
		if name := hostName(s, o); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 || StillLooks(s) || slices.ContainsFunc(s.Peers, func(p Peer) bool { return p.Data }) {
		return Action{}, false
	}
	return Action{Do: Hold, Row: PlanKnowsMeNot, WaitsFor: []string{"the owner"},
		Why: fmt.Sprintf("the fleet's cluster no longer has data on any known board. The data was lost or moved to "+
			"the archive on %s", strings.Join(names, ", "))}.advise(allDataLostRemedy(s)), true
}

// hostName returns the present name of the board that started a member.
func hostName(s State, o MemberHost) string {
	if o.Board == s.Self.ID || slices.Contains(s.Self.Was, o.Board) {
		return s.Self.Name
	}
	for _, p := range s.Peers {
		if p.Alive && (p.ID == o.Board || p.Was == o.Board) {
			return p.Name
		}
	}
	return s.nameByID(o.Board)
}

// dataGoneRemedy is for a cluster that has no quorum without the voters whose boards are on without their data.
func dataGoneRemedy(s State, wiped []string) problem.Remedy {
	return problem.DisksGone.Remedy(someOf(wiped)).Then(snapshotRemedy(s).Else(remainingDataRemedy(s)))
}
