package bootstrap

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"muster/internal/plain"
	"muster/internal/problem"
)

// decideFounding handles an empty board that knows no plan. It is the only path to proposing a new cluster.
func decideFounding(s State) Action {
	q, limit := s.Want.terms().Quorum(), s.Want.terms().Limit()
	able := acceptors(s.Observation)
	if p := dataHolder(s); p != nil {
		if clusterSeen(s) {
			return standby(s)
		}
		return Action{Do: Wait, Row: PlanKnowsMeNot,
			Why: fmt.Sprintf("%s already has data of cluster %s. This board is waiting to receive that cluster's "+
				"bootstrap plan (its list of initial members) so that it can join",
				p.Name,
				p.Cluster),
			WaitsFor: []string{p.Name}}.advise(problem.PlanHolderOff.Remedy())
	}
	switch {
	case s.Self.Trouble != "":
		return noAddress(s)
	case s.Shadow != "":
		// Two boards with one ID would count as one acceptor and promise as two.
		return Action{Do: Wait, Row: FoundWaiting, Why: "another running board at " + s.Shadow +
			" has the same board ID, so this board will not create a cluster",
			WaitsFor: []string{s.Shadow}}.advise(problem.TwinAtFounding.Remedy())
	case s.Secret.everRotated():
		return withSeeds(s, Action{Do: Wait, Row: Late,
			Why: "waiting to discover the existing cluster. The fleet's secret has been rotated, which shows " +
				"that a cluster was already created",
			WaitsFor: []string{"cluster"}}.advise(problem.FleetOff.Remedy()))
	case s.Want.JoinOnly:
		return withSeeds(s, Action{Do: Wait, Row: FoundNever,
			Why: "no cluster has been discovered, and this board was prepared only to join an existing one (its own " +
				"copy of the profile has `founding: never`)",
			WaitsFor: []string{"cluster"}}.advise(problem.FleetUnseen.Remedy()))
	case s.Want.Vote == VoteNever:
		return withSeeds(s, Action{Do: Wait, Row: FoundNever,
			Why: "no cluster has been discovered, and this board will not create one because the profile lists " +
				"it under `never_vote`",
			WaitsFor: []string{"cluster"}}.advise(problem.FoundersOff.Remedy()))
	case Founders(s.Observation) > limit:
		return hold(FoundTooMany, fmt.Sprintf("cannot create the cluster safely: discovered %d boards, but the "+
			"profile sets `boards: %d`",
			Founders(s.Observation), s.Want.Boards),
			problem.BoardsTooLow.Remedy(strconv.Itoa(Founders(s.Observation))))
	case len(able)+1 < q:
		return withSeeds(s, awaitMoreBoards(s, able, q))
	case len(able)+1 < s.Want.Boards && s.Now.Sub(s.Settled) < settleTime:
		return Action{Do: Wait, Row: FoundWaiting,
			Why: fmt.Sprintf("discovered %d of %d boards, enough to create the cluster. Waiting briefly for the others",
				len(able)+1,
				s.Want.Boards),
			WaitsFor: offlineNames(s), Again: settleTime - s.Now.Sub(s.Settled)}
	}
	return proposePlan(s, able)
}

// proposePlan proposes a plan when this board's time slot comes: the lowest board ID at once, the next one a moment
// later, and so on. Concurrent proposers are safe, but a single one is faster. Slots are short because a board with a
// lower ID may not see the fleet yet.
func proposePlan(s State, able []Peer) Action {
	if a, wait := beforeFounding(s); wait {
		return a
	}
	slot, largeFleetWait := s.Settled, time.Duration(1+len(able)/staggerFleetSize)
	if len(able)+1 < s.Want.Boards {
		slot = slot.Add(settleTime)
	}
	// The boards of a large fleet also notice at different times that the fleet is complete.
	stagger := proposerStagger * largeFleetWait * time.Duration(1+len(able)/50)
	for _, p := range able {
		if p.ID < s.Self.ID {
			slot = slot.Add(stagger)
		}
	}
	again := min(proposeAgain*largeFleetWait<<min(max(s.Proposals-1, 0), 10), proposeMax) + s.Self.Patience
	if !s.Proposed.IsZero() {
		slot = later(slot, s.Proposed.Add(again))
	}
	if !s.Bound.IsZero() {
		// Another board's proposal is in progress, and a higher ballot would only abort it.
		slot = later(slot, s.Bound.Add(again))
	}
	a := Action{Do: Wait, Row: FoundAgreeing, Why: "discovered " + plain.Count(len(able)+1, "board") +
		", enough to create the cluster. Choosing the initial members", WaitsFor: []string{"plan"}}
	if s.Founding.Proposing {
		a.Why = fmt.Sprintf("discovered %d boards. They are agreeing on the initial members, which normally "+
			"takes a few seconds (so far %d responded and %d agreed, of %d needed)", len(able)+1,
			s.Founding.Promises, s.Founding.Accepts, s.Want.terms().Quorum())
	}
	// The first proposals of boards that start together often collide, which is not worth a mention.
	if board, reason, ok := strings.Cut(s.Founding.Rejected, ": "); ok && s.Proposals > 2 {
		name := s.nameByID(board)
		if board == s.Self.ID {
			name = "this board"
		}
		a.Why += fmt.Sprintf(". The last attempt was declined by %s: %s. The boards retry until they agree", name, reason)
		if board != s.Self.ID {
			a = a.advise(problem.StatusThere.Remedy(name).At(board))
		}
	}
	if wait := slot.Sub(s.Now); wait > 0 {
		a.Again = wait
		return a
	}
	if s.Secret.Looks {
		a.Again = recheckInterval
		return a
	}
	a.Do = Propose
	a.Again = proposeAgain
	for _, p := range able {
		a.Boards = append(a.Boards, p.ID)
	}
	return a
}

// FoundsSoon reports whether this board is likely to start etcd as a founder within moments. In a large fleet most
// boards will not, so there it is false until the plan names this board.
func FoundsSoon(s State) bool {
	return s.Row == FoundAgreed || s.Row == FoundAgreeing && len(s.Peers) < staggerFleetSize
}

// neverVoting names the living boards that cannot found because the profile lists them under never_vote.
func neverVoting(s State) []string {
	var names []string
	for _, p := range s.Peers {
		if p.Alive && p.Vote == VoteNever {
			names = append(names, peerName(s, p))
		}
	}
	return names
}

// onlyJoining names the other living boards that cannot found. Gossip does not say whether that is because of their
// profile or their disk.
func onlyJoining(s State) []string {
	var names []string
	for _, p := range s.Peers {
		if p.Alive && p.JoinOnly && p.Vote != VoteNever {
			names = append(names, peerName(s, p))
		}
	}
	return names
}

func awaitMoreBoards(s State, able []Peer, q int) Action {
	lack := q - len(able) - 1
	a := Action{Do: Wait, Row: FoundWaiting, WaitsFor: offlineNames(s)}
	if lack == 1 {
		a.Why = fmt.Sprintf("discovered %s (counting this board), but %d are needed to create the cluster. Waiting for one more board "+
			"to run Muster with this profile",
			plain.Count(len(able)+1, "board"), q)
	} else {
		a.Why = fmt.Sprintf("discovered %s (counting this board), but %d are needed to create the cluster. Waiting for more boards to "+
			"run Muster with this profile",
			plain.Count(len(able)+1, "board"), q)
	}
	if joining := onlyJoining(s); len(joining) > 0 {
		a.Why += ". Not counted: " + someOf(joining) + ", which can only join an existing cluster"
		a = a.advise(problem.SomeOnlyJoin.Remedy(someOf(joining)))
	}
	if never := neverVoting(s); len(never) > 0 && len(able)+1+len(never) >= s.Want.Boards {
		a.Why = fmt.Sprintf("discovered %s that may vote, but %d are needed to create the cluster. The profile lists "+
			"%s under `never_vote`",
			plain.Count(len(able)+1, "board"), q, someOf(never))
		remedy := problem.TooFewMayVote.Remedy()
		if len(able)+1 >= s.Want.Voters {
			remedy = remedy.Then(problem.BoardsTooHigh.Remedy(strconv.Itoa(len(able) + 1)))
		}
		a = a.advise(remedy)
	}
	if odd := otherTerms(s); len(odd) > 0 {
		a = a.advise(problem.TermsDiffer.Remedy(strings.Join(odd, ", ")))
	}
	if same, other := otherFleetBoards(s); len(same) > 0 {
		a.Why = "this board may have the wrong profile, so compare it with that of the other boards. It found " +
			"boards with the same cluster name but a different secret: " + someOf(same)
		a = a.advise(problem.SecretDiffers.Remedy())
	} else if len(other) > 0 && a.Hint.String() == "" {
		a = a.advise(problem.ClusterNameDiffers.Remedy(someOf(other), strconv.Quote(s.Want.Cluster)))
	}
	return a
}

// otherFleetBoards names the nearby boards of other fleets: those with the same cluster name and another secret, and
// the rest.
func otherFleetBoards(s State) (same, other []string) {
	for _, x := range s.Strangers {
		switch {
		case x.Cluster != s.Want.Cluster:
			other = append(other, fmt.Sprintf("%s at %s (cluster %q)", x.Name, x.Address, x.Cluster))
		case x.Name == "":
			same = append(same, x.Address)
		default:
			same = append(same, fmt.Sprintf("%s at %s", x.Name, x.Address))
		}
	}
	return same, other
}

func offlineNames(s State) []string {
	var names []string
	for _, p := range s.Peers {
		if !p.Alive {
			names = append(names, p.Name)
		}
	}
	if len(names) == 0 {
		return []string{"boards"}
	}
	return names
}

func otherTerms(s State) []string {
	var names []string
	for _, p := range s.Peers {
		if p.Alive && (p.Boards != s.Want.Boards || p.Voters != s.Want.Voters) {
			names = append(names, p.Name)
		}
	}
	return names
}

func dataHolder(s State) *Peer {
	for i, p := range s.Peers {
		if p.Data || p.Cluster != "" {
			return &s.Peers[i]
		}
	}
	return nil
}

// startFounder starts etcd as an initial member of the plan, unless that is unsafe or etcd has been started already.
func startFounder(s State, row Row, say string) Action {
	id, _ := s.Plan.MemberID(s.Self.ID)
	other := peerWithOtherData(s, clusterID(s.Plan))
	switch {
	case s.Self.PeerURL == "":
		return noAddress(s)
	case s.Founding.Rival != nil:
		a := awaitYield(s, TwoClusters, fmt.Sprintf("the fleet was bootstrapped twice, which can create two "+
			"clusters: this board has bootstrap plan %s (a list of initial members), and another board has plan %s", s.Plan.Digest(), s.Founding.Rival.Digest()),
			problem.TwoPlans.Remedy())
		if a.Do == ArchiveData {
			a.Plan = s.Founding.Rival
		}
		return a
	case other != nil:
		return awaitYield(s, TwoClusters,
			fmt.Sprintf("this board was about to create cluster %s, but %s already has data of cluster %s",
				clusterID(s.Plan),
				other.Name, other.Cluster), problem.OldCardAtFounding.Remedy())
	case s.Cluster.known(s.Now) && !s.Cluster.lists(FormatID(id)):
		return archiveData(s, Removed, fmt.Sprintf("this board was chosen as an initial member, but is not in the "+
			"member list of cluster %s", s.Cluster.ID))
	case startedInList(s, FormatID(id)):
		return archiveIf(s, Damaged, quorumWithoutMe(s),
			"the cluster reports that etcd has run on this board before, but the data is missing", goneRemedy(s))
	case s.Etcd.Proc == ProcStopped && s.Shadow != "":
		return awaitDuplicateCheck(s, row)
	case s.Etcd.Proc == ProcStopped:
		if a, ask := askFounders(s, row); ask {
			return a
		}
		return Action{Do: Start, Row: row, Why: say, Plan: s.Plan}
	case s.StartedAs == FoundAgreed:
		// The intent on disk belongs to this same start, so nothing is being resumed.
		row, say = FoundAgreed, agreedWhy
	}
	return etcdStatus(s, row, say)
}

const agreedWhy = "this board was chosen as an initial member of the cluster"

// FoundingRefusal returns why this board takes no part in founding, or "".
func FoundingRefusal(s State) string {
	limit := s.Want.terms().Limit()
	switch {
	case s.Want.JoinOnly:
		return "it was prepared only to join an existing cluster (its own copy of the profile has `founding: never`)"
	case s.Want.Vote == VoteNever:
		return "its profile lists it under `never_vote`"
	case !s.Disk.writable():
		return "its disk is not writable, so it cannot store its bootstrap vote"
	case !Founds(s.Want, s.Disk):
		return "its state directory is not on persistent storage, so it cannot store its bootstrap vote"
	case s.Secret.everRotated() || s.Secret.Late || s.Secret.Left:
		return "the fleet's secret has been rotated, which shows that a cluster already exists"
	case s.Disk.State != DiskEmpty:
		return "its data directory is not empty"
	case s.Disk.Born || s.Disk.Intent.Do != "":
		return "etcd has run on it before"
	case s.Disk.Hardware != MatchSame:
		return "its disk may have been copied or moved from another board"
	case s.Shadow != "":
		return "it has the same board ID as another running board"
	case Founders(s.Observation) > limit:
		return fmt.Sprintf("it has discovered %d boards, but `boards: %d` allows at most %d during cluster creation",
			Founders(s.Observation),
			s.Want.Boards, limit)
	}
	return ""
}

// Founds reports whether the profile and the disk allow this board to take part in founding. The gossip metadata
// publishes the result.
func Founds(w Want, d Disk) bool {
	return !w.JoinOnly && w.Vote != VoteNever && !inMemory(w, d) && d.Fixed == "" && d.writable()
}

// Founders counts the boards that may take part in founding, including this one and those that are gone.
func Founders(o Observation) int {
	n := 1
	for _, p := range o.Peers {
		if !p.JoinOnly {
			n++
		}
	}
	return n
}

// acceptors returns the living peers that can take part in founding: they have the same terms, no data, and a
// version that is not too old.
func acceptors(o Observation) []Peer {
	var out []Peer
	for _, p := range o.Peers {
		if p.Alive && !p.Data && !p.JoinOnly && p.Boards == o.Want.Boards && p.Voters == o.Want.Voters && !p.TooOld() {
			out = append(out, p)
		}
	}
	return out
}

// planNamesMe reports whether the plan names this board's current incarnation. It is false once the board has lost its
// disk.
func planNamesMe(s State) bool {
	f, ok := s.Plan.Founder(s.Self.ID)
	return ok && f.Life == s.Self.Life
}

func wasFounder(s State) bool {
	f, ok := s.Plan.Founder(s.Self.ID)
	return ok && f.Life != s.Self.Life
}
