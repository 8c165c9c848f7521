package bootstrap

import (
	"fmt"
	"strings"
	"time"
)

// found decides for an empty board while no plan is known: the only place
// from which a cluster can come.
func found(s State) Action {
	q, limit := s.Want.terms().Quorum(), s.Want.terms().Limit()
	able := acceptors(s.Observation)
	if p := dataHolder(s); p != nil {
		if clusterSeen(s) {
			return standby(s)
		}
		return Action{Do: Wait, Row: PlanKnowsMeNot,
			Why: fmt.Sprintf("%s holds data of cluster %s; this board waits to hear of its plan", p.Name,
				p.Cluster),
			Hint:     "switch that board on; if it is gone for good, start the agents of this fleet again",
			WaitsFor: []string{p.Name}}
	}
	switch {
	case s.Self.Trouble != "":
		return noAddress(s)
	case s.Shadow != "":
		// Two boards with one ID would count as one acceptor and promise as two.
		return Action{Do: Wait, Row: FoundWaiting, Why: "another living board at " + s.Shadow +
			" has the same board ID; nothing is founded with it",
			Hint: "if this board has just changed its address, this clears up by itself; otherwise give one of " +
				"the two boards an identity of its own",
			WaitsFor: []string{s.Shadow}}
	case s.Secret.later():
		return Action{Do: Wait, Row: Late,
			Why:  "the secret of this fleet was changed, so it has a cluster; this board waits for that",
			Hint: "switch on the boards that hold the data", WaitsFor: []string{"cluster"}}
	case s.Want.JoinOnly:
		return Action{Do: Wait, Row: FoundNever, Why: "the profile says `founding: never`, and no cluster is seen",
			Hint: "connect this board to its fleet", WaitsFor: []string{"cluster"}}
	case s.Want.Vote == VoteNever:
		return Action{Do: Wait, Row: FoundNever, Why: "the profile names this board under `never_vote`, and no " +
			"cluster is seen", Hint: "switch on enough other boards of the fleet", WaitsFor: []string{"cluster"}}
	case Founders(s.Observation) > limit:
		return hold(FoundTooMany, fmt.Sprintf("%d boards were seen, and the profile says `boards: %d`",
			Founders(s.Observation), s.Want.Boards),
			fmt.Sprintf("if there is no cluster yet, set `boards: %d` in the profile and run \"agent join --profile "+
				"FILE\" with it on every board; if some boards were added later, give those `founding: never`",
				Founders(s.Observation)))
	case len(able)+1 < q:
		return tooFew(s, able, q)
	case len(able)+1 < s.Want.Boards && s.Now.Sub(s.Settled) < settle:
		return Action{Do: Wait, Row: FoundWaiting,
			Why: fmt.Sprintf("%d of %d boards here, enough to found; the others get a moment to show up", len(able)+1,
				s.Want.Boards),
			WaitsFor: missing(s), Again: settle - s.Now.Sub(s.Settled)}
	}
	return agree(s, able)
}

// agree proposes when it is this board's turn: the lowest board ID at once,
// the next one a moment later, and so on. Any number of proposers is safe; one
// at a time is quick, and a turn is short because the boards below may not see
// the fleet yet.
func agree(s State, able []Peer) Action {
	if a, wait := beforeFounding(s); wait {
		return a
	}
	turn, crowd := s.Settled, time.Duration(1+len(able)/crowded)
	if len(able)+1 < s.Want.Boards {
		turn = turn.Add(settle)
	}
	for _, p := range able {
		if p.ID < s.Self.ID {
			turn = turn.Add(stagger * crowd)
		}
	}
	again := min(proposeAgain*crowd<<min(max(s.Proposals-1, 0), 10), proposeMost) + s.Self.Patience
	if !s.Proposed.IsZero() {
		turn = later(turn, s.Proposed.Add(again))
	}
	if !s.Bound.IsZero() {
		// Another board's proposal is under way: outbidding it would only end it.
		turn = later(turn, s.Bound.Add(again))
	}
	a := Action{Do: Wait, Row: FoundAgreeing, Why: count(len(able)+1, "board") +
		" here, enough to found; the plan is agreed on", WaitsFor: []string{"plan"}}
	if s.Founding.Proposing {
		a.Why = fmt.Sprintf("%d boards here; %d promised and %d accepted this board's plan, %d are needed", len(able)+1,
			s.Founding.Promises, s.Founding.Accepts, s.Want.terms().Quorum())
	}
	if s.Founding.Rejected != "" {
		a.Hint = "last refusal: " + s.Founding.Rejected
	}
	if wait := turn.Sub(s.Now); wait > 0 {
		a.Again = wait
		return a
	}
	if s.Secret.Looks {
		a.Again = tend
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
	return s.Row == FoundAgreed || s.Row == FoundAgreeing && len(s.Peers) < crowded
}

// neverVoting names the living boards that take no part in founding because the profile forbids them to vote.
func neverVoting(s State) []string {
	var names []string
	for _, p := range s.Peers {
		if p.Alive && p.Vote == VoteNever {
			names = append(names, called(s, p))
		}
	}
	return names
}

func tooFew(s State, able []Peer, q int) Action {
	lack := q - len(able) - 1
	a := Action{Do: Wait, Row: FoundWaiting, WaitsFor: missing(s)}
	if lack == 1 {
		a.Why = fmt.Sprintf("%s here, %d are needed; switch on one more", count(len(able)+1, "board"), q)
	} else {
		a.Why = fmt.Sprintf("%s here, %d are needed; switch on the others", count(len(able)+1, "board"), q)
	}
	if never := neverVoting(s); len(never) > 0 && len(able)+1+len(never) >= s.Want.Boards {
		a.Why = fmt.Sprintf("%s here that may vote, %d are needed; the profile names %s under `never_vote`",
			count(len(able)+1, "board"), q, someOf(never))
		a.Hint = "switch on more boards that may vote, or name fewer under `never_vote`"
		if len(able)+1 >= s.Want.Voters {
			a.Hint += fmt.Sprintf("; only if the fleet has no further boards, `boards: %d` in all profiles works too",
				len(able)+1)
		}
	}
	if odd := otherTerms(s); len(odd) > 0 {
		a.Hint = fmt.Sprintf("%s: `boards` or `voters` differs from this board's profile; use one and the same profile",
			strings.Join(odd, ", "))
	}
	if same, other := strangers(s); len(same) > 0 {
		a.Why += ". A board nearby has the same cluster name and another secret: " + someOf(same)
		a.Hint = "compare `secret` in the profiles: this board and those others do not have the same one"
	} else if len(other) > 0 && a.Hint == "" {
		a.Hint = fmt.Sprintf("boards of other clusters are nearby: %s; if they are meant to be of %q, their profile "+
			"differs from this one", someOf(other), s.Want.Cluster)
	}
	return a
}

// strangers tells boards with another secret from those of other clusters.
func strangers(s State) (same, other []string) {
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

func missing(s State) []string {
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
