package bootstrap

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// electorate summarises the state of the voters' boards.
type electorate struct {
	voters, on int      // all voters, and those that are on with their data; both include this board
	idle       []string // boards that are on but do not run etcd
	blank      []string // boards that are on with another disk
}

func electorateOf(s State) (e electorate) {
	for _, m := range storedMembers(s) {
		if m.Learner {
			continue
		}
		e.voters++
		host, known := hostOf(s, m.ID)
		switch p := peerByID(s.Peers, host.Board); {
		case m.ID == s.Disk.Member:
			e.on++
		case known && lostDisk(s, host):
			e.blank = append(e.blank, hostName(s, host))
		case p == nil || !p.Alive:
		case !p.runs():
			e.idle = append(e.idle, called(s, *p))
			fallthrough
		default:
			e.on++
		}
	}
	return e
}

// forGood reports whether so many voters are alive without their data that no quorum can form again.
func (e electorate) forGood() bool { return len(e.blank) > 0 && e.voters-len(e.blank) <= e.voters/2 }

// lostQuorum diagnoses why the local member has no leader, from the state of the other voters.
func lostQuorum(s State) Action {
	a := Action{Do: Wait, Row: LostQuorum, Why: fmt.Sprintf("etcd runs and has had no leader for %s",
		s.Now.Sub(s.Leaderless).Round(time.Second)),
		WaitsFor: deadMembers(s), Again: time.Second}
	e := electorateOf(s)
	enough := fmt.Sprintf("%d of %d voters are on", e.on, e.voters)
	_, shut := s.shut(LossAll, peerPort)
	_, narrow := s.shut(LossLarge, peerPort)
	faults, onBadDisks := votersOnBadDisks(s)
	starved := starvedQuorum(s)
	switch {
	case len(starved) > 0:
		a.Why += ": memory runs out on " + someOf(starved) + ", and the kernel kills etcd"
		a.Hint, a.WaitsFor = starvedRemedy, starved
	case e.voters < 2 && singleVoter(s):
		a.Why = "this board is the only voter, but it cannot become leader: its log was cut short and lacks the " +
			"entry that made it a voter"
		a.Hint = "`agent recover` here makes a new cluster from the data of this board"
		a.WaitsFor = []string{"the owner"}
	case e.forGood():
		a.Why = fmt.Sprintf("the cluster lost its quorum for good: it had %d voters, and these came back without "+
			"their data: %s; logs that still exist, as term/entry: %s", e.voters, someOf(e.blank), logPositions(s))
		a.Hint = "if their former disks still work, put them back; archived data is in the `archive` of their " +
			"state directories; else `agent recover` makes a new cluster from the newest data that is left"
		a.WaitsFor = []string{"the owner"}
	case e.on <= e.voters/2:
		a.Hint = "switch the other voters on; the cluster continues automatically when more than half of them are " +
			"back; if they never come back, `agent recover` makes a new cluster from the newest data that is left"
	case len(faults) > 0:
		a.Why += ", though " + enough + ": " + strings.Join(faults, ", and ")
		a.Hint = "`agent status` there says what helps"
		a.WaitsFor = onBadDisks
	case len(shut) > 0:
		a.Why += ", though " + enough + ": this board does not reach the peer port of " + someOf(shut)
		a.Hint = "let etcd's peer port through every firewall between the boards"
		a.WaitsFor = shut
	case len(narrow) > 0:
		a.Why += ", though " + enough + ": large packets seem to get lost between this board and " + someOf(narrow)
		a.Hint = "set the same MTU on all boards and switches; the warning says how to find where it is smaller"
		a.WaitsFor = narrow
	case len(e.idle) > 0:
		a.Why += ", though " + enough + ": etcd does not run on " + someOf(e.idle)
		a.Hint = "`agent status` there says why"
		a.WaitsFor = e.idle
	default:
		a.Hint = enough + ", which is enough; is the peer port blocked between them?"
	}
	return a
}

func deadMembers(s State) []string {
	var names []string
	for _, p := range s.Peers {
		member := p.Data
		if s.Plan != nil {
			_, founder := s.Plan.Founder(p.ID)
			member = member || founder
		}
		if member && !p.Alive {
			names = append(names, p.Name)
		}
	}
	return names
}

// quorumLost warns a board without a running member that the running members report a lost quorum.
func quorumLost(s State) []Warning {
	var without []string
	for _, p := range s.Peers {
		switch {
		case !p.runs() || p.Cluster != ownCluster(s):
		case p.Healthy:
			return nil
		case p.State == LostQuorum:
			without = append(without, called(s, p))
		}
	}
	if len(without) == 0 || s.Etcd.Proc == ProcRunning || s.Cluster.known(s.Now) {
		return nil
	}
	return []Warning{{Name: "quorum", What: "the cluster has no quorum",
		Text: fmt.Sprintf("the cluster has no quorum and answers nobody: etcd runs on %s and finds no leader; "+
			"`agent status` there says why, and what helps", someOf(without))}}
}

// memberHosts returns the known hosts of the cluster's members: the founders, and the boards that got a seat later.
func memberHosts(s State) []Bearer {
	hosts := slices.Clone(s.Bearers)
	for _, m := range planMembers(s.Plan) {
		if o, known := hostOf(s, m.ID); known &&
			!slices.ContainsFunc(hosts, func(x Bearer) bool { return x.Member == m.ID }) {
			hosts = append(hosts, o)
		}
	}
	return hosts
}

// absentHosts names the boards that are off and may hold data of the fleet's cluster.
func absentHosts(s State) []string {
	var names []string
	for _, o := range memberHosts(s) {
		p := peerByID(s.Peers, o.Board)
		here := o.Board == s.Self.ID || p != nil && p.Alive && p.Life == o.Life
		if name := s.called(o.Board); !here && !lostDisk(s, o) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// allDataLost holds if no known board can bring the cluster's data back: every member host is alive without the data,
// and no badge shows any. It returns false while one of the hosts is merely off.
func allDataLost(s State) (Action, bool) {
	var names []string
	for _, o := range memberHosts(s) {
		if !lostDisk(s, o) {
			return Action{}, false
		}
		if name := hostName(s, o); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 || slices.ContainsFunc(s.Peers, func(p Peer) bool { return p.Data }) {
		return Action{}, false
	}
	return Action{Do: Hold, Row: PlanKnowsMeNot, WaitsFor: []string{"the owner"},
		Why: fmt.Sprintf("this fleet has a cluster, but no known board has its data any more: it was archived or "+
			"lost on %s", strings.Join(names, ", ")),
		Hint: "to make a new cluster from a snapshot, find one with `agent snapshot list` and run `agent recover " +
			"--from SNAPSHOT` on the board that keeps it; archived data is in `archive` in the state " +
			"directories. To start over with an empty cluster, stop the agents of all boards, then move all " +
			"their state directories away, then start them"}, true
}

// hostName returns the present name of the board that started a member.
func hostName(s State, o Bearer) string {
	if o.Board == s.Self.ID || slices.Contains(s.Self.Was, o.Board) {
		return s.Self.Name
	}
	for _, p := range s.Peers {
		if p.Alive && (p.ID == o.Board || p.Was == o.Board) {
			return p.Name
		}
	}
	return boardName(s, o.Board)
}

// wipedVoters names the voters whose boards are alive without their data.
func wipedVoters(s State) []string {
	var names []string
	for _, m := range clusterMembers(s) {
		if o, known := hostOf(s, m.ID); known && !m.Learner && lostDisk(s, o) {
			names = append(names, hostName(s, o))
		}
	}
	return names
}

// quorumGone reports whether members cannot form a quorum after losing that many voters.
func quorumGone(members []Member, without int) bool {
	voters := voterCount(members)
	return without > 0 && voters-without <= voters/2
}

// quorumGoneHint explains that the quorum will not return by itself, and how to recover.
func quorumGoneHint(gone []string) string {
	return "the data of most voters is gone, so the quorum does not come back by itself; it was archived or lost on " +
		strings.Join(gone, ", ") +
		", and archived data is in the `archive` of the state directory there; " +
		"`agent recover` on a board that still has its data makes a new cluster from that"
}
