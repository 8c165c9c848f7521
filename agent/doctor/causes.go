package doctor

import (
	"slices"

	"muster/agent/control"
	"muster/internal/problem"
)

// cause is a finding with the symptoms that it accounts for.
type cause struct {
	Finding
	out    []*board // boards that cannot vote because of it
	splits bool     // it keeps running members from each other
	hides  []*board // boards whose answers it may have kept away
	closed []link   // the paths that it blocks, if probes have located it
}

type causes []cause

func (all causes) takeOut(b *board) bool {
	return slices.ContainsFunc(all, func(c cause) bool { return slices.Contains(c.out, b) })
}

func (all causes) hide(b *board) bool {
	return slices.ContainsFunc(all, func(c cause) bool { return slices.Contains(c.hides, b) })
}

func (all causes) split() bool {
	return slices.ContainsFunc(all, func(c cause) bool { return c.splits })
}

// causesOf finds what keeps boards from working.
func causesOf(f fleet) causes {
	all := slices.Concat(outOfMemory(f), blockedBoards(f), unwritable(f), distressed(f))
	all = append(all, isolated(f, all)...)
	all = append(all, stoppedEtcds(f, all)...)
	all = append(all, lossyLinks(f, all)...)
	all = append(all, blockedPaths(f, all)...)
	all = append(all, superseded(f, all)...)
	all = append(all, absent(f, all)...)
	all = append(all, unheardVoters(f, all)...)
	return slices.Concat(all, unresponsiveVoters(f, all), shutEndpoints(f))
}

// failures returns the causes, and then the symptoms that none of them accounts for.
func failures(f fleet, all causes) []Finding {
	var found []Finding
	for _, c := range withQuorum(f, all) {
		found = append(found, f.withEvidence(c))
	}
	if found = slices.Concat(found, silent(f, all), strangers(f, all)); len(found) > 0 {
		return found
	}
	return notBootstrapped(f)
}

// notBootstrapped reports a fleet in which every board waits for others, so that no cluster exists.
func notBootstrapped(f fleet) []Finding {
	states := []string{"found/waiting", "found/never"}
	waiting := f.where(func(b *board) bool {
		return b.in(states...) || f.unasked && slices.Contains(states, control.Known(b.seen.State))
	})
	if len(waiting) == 0 || len(waiting) < len(f.boards) {
		return nil
	}
	r := f.asker.report
	x := FindingAt(namesOf(waiting), problem.NeedsHelp(r.State,
		"the cluster has not been created yet. "+r.Name+" reports: "+r.Why, r.Remedy()))
	x.quotes = true
	return []Finding{x.from(f.asker)}
}

// isOfCluster reports whether a state concerns the whole cluster. Each board words such a state differently.
func isOfCluster(state string) bool {
	kind := problem.Lookup(problem.State, state)
	return kind != nil && kind.Scope == problem.OfCluster
}

// blockedBoards finds the boards that cannot continue without the operator. Boards with the same message share one
// cause.
func blockedBoards(f fleet) causes {
	alarmed := len(f.where(func(b *board) bool { return b.warns("alarm/space") })) > 0
	return ownWords(f.where(func(b *board) bool {
		if b.report != nil && b.report.Cause == problem.EtcdPortTaken.Code {
			return true // probes would take the other program for this board's etcd
		}
		// withQuorum has lost quorums, and the alarm's warning has the remedy for a full database.
		return b.report != nil && b.report.NeedsHelp() && !b.in("lost-quorum") && !(alarmed && b.in("space/full"))
	}))
}

// ownWords quotes boards that need help.
func ownWords(boards []*board) (all causes) {
	for _, group := range groups(boards, func(b *board) string {
		if isOfCluster(b.report.State) {
			return b.report.State
		}
		return b.report.State + b.report.Why + b.report.Hint
	}) {
		r, names := group[0].report, namesOf(group)
		x := FindingAt(names, problem.NeedsHelp(r.State,
			join(names)+agree(names, " has a problem: ", " have a problem: ")+r.Why, r.Remedy()))
		speakers := group
		if x.quotes = true; isOfCluster(r.State) {
			speakers = group[:1] // what suits this board may harm another
		}
		all = append(all, cause{out: group, Finding: x.from(speakers...)})
	}
	return all
}

// noRoom is the free space below which a disk counts as full. A board warns long before that, with disk/low.
const noRoom = 1 << 20

// unwritable are disks that take no writes, on boards that have not tried one since.
func unwritable(f fleet) (all causes) {
	for _, b := range f.where(func(b *board) bool { return b.report != nil }) {
		switch r, name := b.report, []string{b.Name}; {
		case b.in("disk/full", "disk/read-only", "disk/hangs"):
		case r.ReadOnly:
			all = append(all, cause{out: []*board{b}, Finding: FindingAt(name,
				problem.FoundReadOnly.Found(b.Name+" has a problem: its disk is read-only"))})
		case r.Room != nil && *r.Room < noRoom, r.Shortage != "":
			fault, _ := r.Shortage.Words()
			all = append(all, cause{out: []*board{b}, Finding: FindingAt(name,
				problem.FoundFull.Found(b.Name+" has a problem: its disk "+fault).Because(r.Shortage.Remedy())).from(b)})
		}
	}
	return all
}

// unheardVoters finds the voters that the leader does not hear from, where no known cause explains that.
func unheardVoters(f fleet, known causes) (all causes) {
	for _, leader := range f.where(func(b *board) bool { return b.report != nil && !known.takeOut(b) }) {
		for i, text := range leader.report.NotVoting {
			voter := f.where(func(b *board) bool { return b.Board == nth(leader.report.NotVotingBoards, i) })
			p := problem.MuteVoter.Found(text)
			if len(voter) == 1 {
				if known.takeOut(voter[0]) {
					continue
				}
				p = p.Because(problem.ExplainThere.Remedy(voter[0].Name))
			}
			all = append(all, cause{out: voter, Finding: FindingAt(namesOf(voter), p)})
		}
	}
	return all
}
