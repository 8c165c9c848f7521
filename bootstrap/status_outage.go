package bootstrap

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"muster/internal/problem"
)

// Cause is the reason for an Outage.
type Cause string

// The causes. All but CauseAlarm mean that there is no quorum.
const (
	CauseVoters     Cause = "voters"     // too few voters work
	CauseData       Cause = "data"       // too many voters have lost their data
	CauseLeader     Cause = "leader"     // enough voters are on, but they find no leader
	CauseMemory     Cause = "memory"     // the kernel kills the etcd of too many voters
	CauseUnanswered Cause = "unanswered" // no quorum answers this board, which does not know why
	CauseAlarm      Cause = "alarm"      // an etcd alarm refuses writes
)

// Outage says why the cluster takes no writes. The zero value means that no outage is known.
type Outage struct {
	Cause  Cause
	Text   string   // the headline: one sentence without its full stop
	Need   int      // how many of Boards must work again
	Boards []string // names
	Hint   problem.Remedy
	Local  bool // writes may still work on boards that this one does not reach
	// Clue and LastResort are the steps at the end of Hint while boards are out of reach: what this board knows of why
	// it does not find them, and the recovery once they have stayed away. Either may be "".
	Clue, LastResort string
}

func (o Outage) advise(r problem.Remedy) Outage {
	o.Hint = r
	return o
}

// missing advises on boards that are out of reach, beginning with the remedy first.
func (o Outage) missing(s State, first problem.Remedy) Outage {
	reach := outOfReachOf(s)
	o.Clue, o.LastResort = reach.clue.String(), reach.lastResort.String()
	return o.advise(reach.after(first))
}

const (
	writesStopped = "No quorum: writes have stopped"
	unanswered    = "No quorum is reachable from this board"
	onThisBoard   = " on this board"
)

// NoQuorum returns the headline of a cluster whose writes resume when need of these boards are back; need is 0 if that
// is not known.
func NoQuorum(need int, boards []string) string {
	return writesStopped + untilBack(need, boards)
}

func untilBack(need int, boards []string) string {
	if need == 0 {
		return ""
	}
	return " until " + areBack(need, boards)
}

// NoQuorumHere is [NoQuorum] for a board that reaches too few voters to know whether the others work without it.
func NoQuorumHere(need int, boards []string) string {
	return writesStopped + onThisBoard + untilBack(need, boards) + ". If the unreachable voters are running, they " +
		"may still be accepting writes"
}

// outageOf explains why writes fail, or returns the zero value.
func outageOf(s State, m Margin, c leaderView) Outage {
	o := outageSeen(s, m, c)
	if s.Self.Lacks != "" && slices.Contains([]Cause{CauseVoters, CauseLeader, CauseUnanswered}, o.Cause) {
		return Outage{Cause: CauseUnanswered, Text: unanswered, Local: true}.advise(s.Self.offNetwork())
	}
	return o
}

func outageSeen(s State, m Margin, c leaderView) Outage {
	if o, ok := restoredOutage(s); ok && !c.led {
		return o
	}
	off, starved := m.mayReturn(), starvedQuorum(s)
	switch {
	case len(starved) > 0 && (!c.answers || m.Halted() && m.stop != CauseAlarm):
		// If a voter still has a leader, it may have a quorum with one that this board takes for offline.
		local, where := c.led && !c.answers, ""
		if local {
			where = onThisBoard
		}
		return Outage{Cause: CauseMemory, Boards: starved, Local: local,
			Text: writesStopped + where + ", because memory is running out on " + someOf(starved)}.
			advise(problem.VotersStarved.Remedy())
	case m.stop == CauseAlarm && c.answers:
		// A roll call shows an alarm a moment before this board learns which one it is.
		why := cmp.Or(writeRefusal(s), "etcd has raised an alarm")
		return Outage{Cause: CauseAlarm, Text: "Writes have stopped: " + why}.
			advise(problem.WritesRefused.Remedy())
	case m.stop == CauseLeader:
		return Outage{Cause: CauseLeader, Local: m.where() != "",
			Text: writesStopped + m.where() + ", because the online voters cannot elect a leader"}.
			advise(problem.LeaderMissing.Remedy())
	case m.Halted() && m.lostForGood():
		return Outage{Cause: CauseData, Text: writesStopped + " and will not resume on their own, because the data " +
			"was lost on " + someOf(m.Wiped)}.
			advise(dataGoneRemedy(s, m.Wiped))
	case m.Halted() && m.Spare < 0:
		first := problem.VotersMissed.Remedy("their")
		if len(off) == 1 {
			first = problem.VotersMissed.Remedy("its")
		}
		missing, own := off, slices.Equal(s.idsOf(off...), []string{s.Self.ID})
		if own {
			first, missing = problem.OwnEtcdDown.Remedy(), []string{"etcd on " + off[0]}
		} else if first = first.At(s.idsOf(off...)...); len(s.Peers) > 1 && len(living(s.Peers)) == 0 {
			first = problem.SeesNobody.Remedy().Then(first)
		}
		o := Outage{Cause: CauseVoters, Need: -m.Spare, Boards: off, Text: NoQuorum(-m.Spare, missing), Local: m.quorumUnseen}
		switch {
		case m.quorumUnseen && own && m.Voters == 1:
			o.Text = writesStopped + onThisBoard + ", whose disk may be a copy of the only voter's. If the original " +
				"board is running, it may still be accepting writes"
		case m.quorumUnseen:
			o.Text = NoQuorumHere(-m.Spare, missing)
		}
		if back := startingVoters(s, off); !own && len(back) >= o.Need {
			o.Text = writesStopped + m.where() + " until etcd has started on " + someOf(back)
			return o.advise(problem.VotersStarting.Remedy().At(s.idsOf(back...)...))
		}
		if len(missingHosts(s)) == 0 {
			return o.advise(first) // their boards are on, with their data
		}
		return o.missing(s, first)
	case !c.answers && (!s.Cluster.AsOf.IsZero() || lasts(s.Here, s.Now, maxListAge)):
		// A board that has just started has not had the time to ask.
		o, first := Outage{Cause: CauseUnanswered, Text: unanswered, Local: true}, problem.QuorumSilent.Remedy()
		if _, lost := allDataLost(s); lost {
			return o.advise(problem.VotersEmptied.Remedy())
		}
		if voters := voterNames(s); len(voters) > 0 && s.Disk.State != DiskMember {
			first = first.Then(problem.LastVotersKnown.Remedy(strings.Join(voters, ", ")))
		}
		if c.led || len(missingHosts(s)) == 0 {
			if same, _ := otherFleetBoards(s); len(same) > 0 {
				first = first.After(problem.PerhapsExpelled.Remedy(someOf(same)))
			}
			return o.advise(first)
		}
		return o.missing(s, first)
	}
	return Outage{}
}

// startingVoters returns those of the named voters whose boards are online with their data, and are about to start etcd.
func startingVoters(s State, voters []string) []string {
	names, starting := BoardNames(s), map[string]bool{}
	starting[names[s.Self.ID]] = s.Row == Restart && s.Etcd.Proc != ProcRunning
	for _, p := range s.Peers {
		starting[names[p.ID]] = p.Alive && p.State == Restart && p.Cluster == ownCluster(s) && !p.runs()
	}
	return slices.DeleteFunc(slices.Clone(voters), func(name string) bool { return !starting[name] })
}

// lostForGood reports whether the voters that still have their data are too few for a quorum.
func (m Margin) lostForGood() bool { return m.Spare < 0 && len(m.mayReturn()) < -m.Spare }

func voterNames(s State) (names []string) {
	for _, m := range ReportedMembers(s) {
		if !m.Learner {
			names = append(names, nameOf(s, &m))
		}
	}
	slices.Sort(names)
	return names
}

// writeRefusal returns why a cluster with a quorum refuses writes, or "".
func writeRefusal(s State) string {
	switch {
	case s.Warns("alarm/corrupt"):
		return "members have different data (CORRUPT alarm)"
	case s.Warns("alarm/space"):
		return "the database has reached its quota (NOSPACE alarm)"
	case s.Cluster.Fenced && QuorumAnswers(s):
		return "this cluster is about to be replaced by another one"
	}
	return ""
}

// areBack says that need of the boards are back. It names all of them: a cluster has at most seven voters.
func areBack(need int, boards []string) string {
	list := func(conjunction string) string {
		last := len(boards) - 1
		return strings.Join(boards[:last], ", ") + " " + conjunction + " " + boards[last]
	}
	switch {
	case len(boards) == 1:
		return boards[0] + " is back"
	case need == 1:
		return list("or") + " is back"
	case need == len(boards):
		return list("and") + " are back"
	}
	return fmt.Sprintf("%d of %s are back", need, list("and"))
}
