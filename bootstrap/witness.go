package bootstrap

import (
	"slices"
	"strings"
	"time"

	"muster/bootstrap/founding"
)

// Bearer says which board, in which of its lives, started a member, and the furthest that
// its log was shown to be.
type Bearer struct {
	Member  string `json:"Member"`
	Board   string `json:"Board"`
	Life    string `json:"Life"`
	Log     Mark   `json:"Log,omitzero"`
	Removed bool   `json:"Removed,omitempty"` // the quorum does not list the member any more
}

// Recall is what another board remembers of the members that this one started.
type Recall struct {
	Board   string   `json:"Board"`
	Bearers []Bearer `json:"Owners"` // as versions before call them
	Saw     []string `json:"Saw"`    // those that its present agent has seen run itself
	Others  int      `json:"Others"` // how many members it knows that other boards started
	// History is where that board's own log stands; nil: its version does not tell.
	History *History  `json:"History,omitempty"`
	At      time.Time `json:"At,omitzero"` // when the answer arrived
}

// Witness is what a board remembers of the members of its cluster, and what the others remember of its own member. A
// disk that forgot is found out by that.
type Witness struct {
	Bearers   []Bearer  // who started which member, and how far its log was
	Recalled  []Recall  // what other boards said of this one's member, by ID
	Seen      []string  // the members that this agent has seen run on other boards
	learnedAt time.Time // when it last heard who started a member
	writtenAt time.Time // when Bearers was last written down, or that failed
	unwritten bool      // Bearers knows more than the disk
}

// witnessSaveInterval is how long what was shown of logs may wait to be written down, unless there is more news: it bounds
// both how much a disk may go back unnoticed and what the cards are worn by a cluster that is written to all the time.
const witnessSaveInterval = 15 * time.Second

// Learn takes what a reading of the quorum and the badges of others tell of the members of a cluster, this board's own,
// and adds to o what is known by then. due reports whether Bearers is to be written down now: Wrote takes what comes of
// it.
func (w *Witness) Learn(o *Observation, cluster string) (due bool) {
	hosts, news, grown := learnHosts(w.Bearers, o.Peers)
	if news {
		w.learnedAt = o.Now
	}
	if c := o.Cluster; !c.AsOf.IsZero() && c.ID == cluster {
		kept, fewer := forgetHosts(hosts, c.Members, o.Plan)
		// Those that a living board's badge still shows would be learned again.
		again, _, _ := learnHosts(kept, o.Peers)
		if fewer && c.AsOf.After(w.learnedAt) && len(again) == len(kept) {
			hosts, news = kept, true
		}
	}
	w.Bearers, w.unwritten = hosts, w.unwritten || news || grown
	for _, m := range runningMembers(o.Peers) {
		if !slices.Contains(w.Seen, m) {
			w.Seen = append(w.Seen, m)
		}
	}
	o.Bearers, o.Recalled = w.Bearers, w.Recalled
	if !w.unwritten || !news && o.Now.Sub(w.writtenAt) < witnessSaveInterval {
		return false
	}
	// A failed write is tried again as late as the next: this is no place to hurry.
	w.writtenAt = o.Now
	return true
}

// Wrote notes whether Bearers is on the disk.
func (w *Witness) Wrote(done bool) { w.unwritten = !done }

// Hear takes what another board remembers of this one's member, in place of what it said before.
func (w *Witness) Hear(answer Recall) {
	w.Recalled = slices.DeleteFunc(slices.Clone(w.Recalled), func(r Recall) bool { return r.Board == answer.Board })
	w.Recalled = append(w.Recalled, answer)
	slices.SortFunc(w.Recalled, func(x, y Recall) int { return strings.Compare(x.Board, y.Board) })
}

// Remember is what a board answers to another that asks: the members which that one
// started, and which of them this agent has seen run.
func Remember(hosts []Bearer, seen []string, board string) (r Recall) {
	for _, o := range hosts {
		if o.Board != board {
			if !o.Removed {
				r.Others++
			}
			continue
		}
		r.Bearers = append(r.Bearers, o)
		if slices.Contains(seen, o.Member) {
			r.Saw = append(r.Saw, o.Member)
		}
	}
	return r
}

// runningMembers lists the members that living boards show as running.
func runningMembers(peers []Peer) []string {
	var members []string
	for _, p := range peers {
		if p.Alive && p.Member != "" && (p.Role == "voter" || p.Role == "learner") {
			members = append(members, p.Member)
		}
	}
	return members
}

// learnHosts adds what living boards say of the members that they run, and drops nothing: a
// member of which nobody speaks any more may still be listed. news reports whether a
// member has another bearer now, grown whether a log was shown to be further than before.
func learnHosts(hosts []Bearer, peers []Peer) (next []Bearer, news, grown bool) {
	next = hosts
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

// forgetHosts drops the bearers of members that a quorum does not list: an ID that was removed never comes back.
// Those of the plan's members are marked instead. An image of a founder's card from before the founding would start its
// member again, and a voter that has not heard of the removal yet would vote with it.
func forgetHosts(hosts []Bearer, members []Member, plan *founding.Plan) (kept []Bearer, changed bool) {
	var planned []Member
	if plan != nil {
		planned = planMembers(plan)
	}
	for _, o := range hosts {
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
