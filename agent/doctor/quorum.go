package doctor

import (
	"cmp"
	"fmt"
	"slices"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/internal/problem"
)

// outageOf says why writes have stopped, or returns nil. Probes are fresher than gossip, so they decide whether there is
// a quorum, and name the voters that the status does not miss yet.
func outageOf(f fleet, all causes) *control.Outage {
	known := cmp.Or(f.outage, &control.Outage{})
	noQuorum := func(need int, boards []string) *control.Outage {
		o := control.Outage{Cause: control.OutageVoters, Text: bootstrap.NoQuorum(need, boards), Local: f.mayWorkElsewhere()}
		if o.Local {
			o.Text = bootstrap.NoQuorumHere(need, boards)
		}
		return &o
	}
	switch s := f.status; {
	case known.Cause == control.OutageAlarm:
		return known
	case f.unasked, !f.lostQuorum(all):
		if s == nil || s.Headline() == "" || f.asker.hasQuorum() {
			return nil
		}
		return s.Outage
	case known.Cause == control.OutageData, known.Cause == control.OutageVoters, known.Cause == control.OutageMemory:
		return known
	case known.Cause == control.OutageUnanswered && anyVoter(f.where(func(b *board) bool { return b.in("twin") })):
		return known // gossip may show the copy of a voter in place of the original, which works
	case slices.ContainsFunc(all, cause.restoredByHand):
		return noQuorum(0, nil) // those voters are online, and no wait brings them back
	case !f.tooFew(all), all.split(), known.Text != "" && all.cutOff():
		// Voters that are cut off from each other, or from this board, are not necessarily offline.
		return cmp.Or(f.outage, noQuorum(0, nil))
	}
	// A board that is cut off blames all, but its own member runs.
	out := namesOf(f.where(func(b *board) bool {
		return b.Voter && all.takeOut(b) && (b != f.asker || len(f.where((*board).answered)) > 1)
	}))
	return noQuorum(max(f.voters/2+1-(f.voters-len(out)), 0), out)
}

// withQuorum puts a lost quorum first: as part of the cause that explains it, or else as an entry of its own.
func withQuorum(f fleet, all causes) causes {
	leaderless := f.where(func(b *board) bool { return b.in("lost-quorum") && !b.hasQuorum() })
	if f.unasked && f.outage != nil && f.outage.Cause != control.OutageAlarm {
		return slices.Concat(causes{{Finding: f.quoting(f.outage)}}, ownWords(leaderless), all)
	}
	if f.unasked || !f.lostQuorum(all) {
		// The others have a leader, so these members are cut off from it.
		return append(all, ownWords(slices.DeleteFunc(leaderless, all.takeOut))...)
	}
	known := cmp.Or(f.outage, &control.Outage{})
	if i := slices.IndexFunc(all, cause.restoredByHand); i >= 0 && known.Cause == control.OutageData {
		// These boards do not count as voters, because their member IDs are of another cluster.
		return slices.Concat(causes{all[i]}, all[:i], all[i+1:])
	}
	if known.Cause != control.OutageData && (f.tooFew(all) || all.split()) {
		i := slices.IndexFunc(all, func(c cause) bool { return c.splits || anyVoter(c.out) })
		first := all[i]
		first.Grade = problem.QuorumLost.Grade
		if first.ID == "cut-off" {
			first.Fault += ". Writes have stopped on this board, but the other boards may still be working"
		} else {
			first.Fault += ". Writes " + f.haveStopped()
		}
		first.then(part(known, problem.Clue))
		if first.ID == "gone" || first.ID == "cut-off" { // any other cause has a repair
			first.then(part(known, problem.LastResort))
		}
		return slices.Concat(causes{first}, all[:i], all[i+1:])
	}
	return append(causes{{Finding: lostQuorumFinding(f, leaderless)}}, all...)
}

func (c cause) restoredByHand() bool { return c.Remedy.Cause == problem.RestoredByHand.Code }

// part returns the steps of an outage that have a tag.
func part(o *control.Outage, tag problem.Tag) problem.Remedy {
	return problem.Remedy{Steps: o.Steps.Where(func(s problem.Step) bool { return s.Has(tag) })}
}

// quoting returns an outage as a finding.
func (f fleet) quoting(o *control.Outage) Finding {
	x := FindingAt(nil, problem.QuorumLost.Found(f.asker.Name+" reports: "+o.Text).Because(o.Remedy()))
	x.quotes = true
	return x.from(f.asker)
}

// lostQuorumFinding quotes the board that knows most of a lost quorum for which doctor has found no cause.
func lostQuorumFinding(f fleet, leaderless []*board) Finding {
	stopped := "writes " + f.haveStopped()
	switch {
	case len(leaderless) > 0:
		b := leaderless[max(slices.Index(leaderless, f.asker), 0)]
		remedy := problem.Remedy{Steps: b.report.Remedy().Steps}
		if b != f.asker && f.outage != nil {
			clue := part(f.outage, problem.Clue)
			remedy = problem.Remedy{Steps: clue.Steps}.Then(remedy)
		}
		p := problem.QuorumLost.Found(fmt.Sprintf("%s. %s reports: %s", stopped, b.Name, b.report.Why)).Because(remedy)
		return FindingAt(namesOf(leaderless), p).from(b)
	case f.askerLacksQuorum():
		return f.quoting(f.outage)
	}
	return FindingAt(nil, problem.QuorumLost.Found(stopped))
}

// askerLacksQuorum reports whether status on the asking board misses voters or their answer. It also knows of voters
// that gossip has not shown since the agent started.
func (f fleet) askerLacksQuorum() bool {
	return f.asker != nil && f.outage != nil &&
		slices.Contains([]string{control.OutageVoters, control.OutageData, control.OutageUnanswered}, f.outage.Cause)
}

// mayWorkElsewhere reports whether the voters that did not answer could be a quorum. They may be off, or out of reach.
func (f fleet) mayWorkElsewhere() bool {
	heard := f.where(func(b *board) bool {
		return b.Voter && (b.answered() || b.call != nil) && !b.mayBeCopy()
	})
	return f.unlisted || bootstrap.MayBeQuorum(f.voters-len(heard), f.voters)
}

// haveStopped continues a sentence about the writes. It names the asking board, because a laptop takes "this board" for
// the subject of the finding.
func (f fleet) haveStopped() string {
	switch {
	case !f.mayWorkElsewhere():
		return "have stopped: the cluster has no quorum"
	case f.asker == nil:
		return "have stopped: a quorum is not reachable"
	}
	return "have stopped on " + f.asker.Name + ": it cannot reach a quorum"
}

// cutOff reports whether the asking board reaches no other.
func (all causes) cutOff() bool {
	return slices.ContainsFunc(all, func(c cause) bool { return c.ID == "cut-off" })
}

// tooFew reports whether the causes leave no majority of the voters.
func (f fleet) tooFew(all causes) bool {
	out := len(f.where(func(b *board) bool { return b.Voter && all.takeOut(b) }))
	return out > 0 && f.voters-out <= f.voters/2
}

// lostQuorum reports whether the cluster is known to have no quorum. A read that was just made outranks any state.
func (f fleet) lostQuorum(all causes) bool {
	if len(outOfMemory(f)) > 0 {
		return true // a member that is about to be killed again makes no read
	}
	if len(f.where((*board).answered)) == 1 && all.hide(f.asker) && !all.cutOff() {
		return false // a board without the secret or an address knows nothing of the quorum
	}
	var failed, said bool
	untested := 0 // voters that may work, and made no read
	for _, b := range f.boards {
		switch {
		case b.connectivity != nil && b.connectivity.Quorum != nil:
			if *b.connectivity.Quorum {
				return false
			}
			failed = true
		case b.Voter && !all.takeOut(b) && !b.in("lost-quorum"):
			untested++
		}
		said = said || b.in("lost-quorum") || b.warns("quorum")
	}
	if !said && f.status != nil && f.outage == nil {
		// An agent that has just started has not met all voters, and does not miss them yet.
		untested += f.voters - len(f.where(func(b *board) bool { return b.Voter }))
	}
	if failed || said || f.askerLacksQuorum() {
		return untested <= f.voters/2
	}
	// No voter has answered.
	return f.tooFew(all) && f.asker.connectivity != nil && !f.anyMemberUntested(all)
}

// anyMemberUntested reports whether a voter that counts as out may still vote. Either it answered and its etcd
// runs, or only a copy of it answered.
func (f fleet) anyMemberUntested(all causes) bool {
	return slices.ContainsFunc(f.boards, func(b *board) bool {
		return all.takeOut(b) && b.report != nil && (b.report.Role == "voter" || b.Voter && b.mayBeCopy())
	})
}
