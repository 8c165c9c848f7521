package bootstrap

import (
	"slices"

	"muster/bootstrap/founding"
)

// learnBearers adds what living boards say of the members that they run, and drops nothing: a
// member of which nobody speaks any more may still be listed. news reports whether a
// member has another bearer now, grown whether a log was shown to be further than before.
func learnBearers(bearers []Bearer, peers []Peer) (next []Bearer, news, grown bool) {
	next = bearers
	for _, p := range peers {
		if !p.Alive || !p.Data || p.Member == "" || p.Life == "" {
			continue
		}
		o := Bearer{Member: p.Member, Board: p.ID, Life: p.Life, Log: p.Log}
		i := slices.IndexFunc(next, func(x Bearer) bool { return x.Member == o.Member })
		if i < 0 && p.Role != "voter" && p.Role != "learner" {
			continue // what a stopped member says of itself is no memory of it: it may be the one that asks
		}
		if i < 0 {
			next, news = append(slices.Clone(next), o), true
			continue
		}
		was := next[i]
		o.Log, o.Removed = was.Log.Max(o.Log), was.Removed
		if p.Healthy && p.Log.known() && Era(p.Log.Term) != Era(was.Log.Term) {
			o.Log = p.Log // after a fork the index may be lower than the one remembered
		}
		if o == was {
			continue
		}
		news = news || o.Board != was.Board || o.Life != was.Life
		grown = grown || o.Log != was.Log
		next = slices.Clone(next)
		next[i] = o
	}
	return next, news, grown
}

// forgetBearers drops the bearers of members that a quorum does not list: an ID that was removed never comes back.
// Those of the plan's members are marked instead. An image of a founder's card from before the founding would start its
// member again, and a voter that has not heard of the removal yet would vote with it.
func forgetBearers(bearers []Bearer, members []Member, plan *founding.Plan) (kept []Bearer, changed bool) {
	var planned []Member
	if plan != nil {
		planned = planMembers(plan)
	}
	for _, o := range bearers {
		switch {
		case listed(members, o.Member) != nil:
			changed = changed || o.Removed
			o.Removed = false
		case listed(planned, o.Member) != nil:
			changed = changed || !o.Removed
			o.Removed = true
		default:
			changed = true
			continue
		}
		kept = append(kept, o)
	}
	return kept, changed
}
