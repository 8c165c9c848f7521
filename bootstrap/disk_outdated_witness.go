package bootstrap

import (
	"slices"
	"strings"
	"time"

	"muster/bootstrap/founding"
)

// MemberHost is a member's host: the board and life that started the member, and the furthest log position that it has
// published.
type MemberHost struct {
	Member  string      `json:"Member"`
	Board   string      `json:"Board"`
	Life    string      `json:"Life"`
	Log     LogPosition `json:"Log,omitzero"`
	Removed bool        `json:"Removed,omitempty"` // the quorum no longer lists the member
	// MemoryMiB is what the board's gossip metadata last showed; 0: unknown.
	MemoryMiB int64 `json:"MemoryMiB,omitempty"`
}

// WitnessAnswer is a witness's answer: what another board remembers of the members that this board started.
type WitnessAnswer struct {
	Board       string       `json:"Board"`
	MemberHosts []MemberHost `json:"Owners"` // 0.6.0 sends and reads this name
	Saw         []string     `json:"Saw"`    // the members that the witness's present agent has seen run
	Others      int          `json:"Others"` // how many members of other boards the witness knows
	// History is the witness's own log position; nil: unknown.
	History *History `json:"History,omitempty"`
	// Seen is the last revision that the witness has read from a quorum.
	Seen RevisionRead `json:"Seen,omitzero"`
	At   time.Time    `json:"At,omitzero"` // when the answer arrived
}

// Witness holds what a board remembers of its cluster's members, and what other boards remember of its own member. It
// is the evidence that detects a rolled-back disk (disk_outdated.go).
type Witness struct {
	MemberHosts []MemberHost    // the host and log position of each member
	Answers     []WitnessAnswer // other boards' answers about this board's member, sorted by ID
	Seen        []string        // the members that this agent has seen run on other boards
	learnedAt   time.Time       // when a member's host last changed
	writtenAt   time.Time       // when MemberHosts was last saved, or that was attempted
	unwritten   bool            // MemberHosts has unsaved changes
}

// witnessSaveInterval is the longest delay before new log positions are saved. It bounds both the rollback that can go
// unnoticed and the card wear under constant writes.
const witnessSaveInterval = 15 * time.Second

// Learn updates the witness from the peers' gossip metadata in o and from o's member list of cluster, and copies the
// result into o. due reports whether MemberHosts must be saved now; the caller reports the outcome through Wrote.
func (w *Witness) Learn(o *Observation, cluster string) (due bool) {
	hosts, news, grown := learnHosts(w.MemberHosts, o.Peers)
	if news {
		w.learnedAt = o.Now
	}
	if c := o.Cluster; !c.AsOf.IsZero() && c.ID == cluster {
		kept, fewer := forgetHosts(hosts, c.Members, o.Plan)
		// A member that a living board's gossip metadata still shows would be learned again.
		again, _, _ := learnHosts(kept, o.Peers)
		if fewer && c.AsOf.After(w.learnedAt) && len(again) == len(kept) {
			hosts, news = kept, true
		}
	}
	hosts, resized := learnMemory(hosts, o.Peers)
	w.MemberHosts, w.unwritten = hosts, w.unwritten || news || grown || resized
	for _, m := range runningMembers(o.Peers) {
		if !slices.Contains(w.Seen, m) {
			w.Seen = append(w.Seen, m)
		}
	}
	o.MemberHosts, o.WitnessAnswers = w.MemberHosts, w.Answers
	if !w.unwritten || !news && o.Now.Sub(w.writtenAt) < witnessSaveInterval {
		return false
	}
	// A failed save is retried at the next interval, not sooner.
	w.writtenAt = o.Now
	return true
}

// Wrote records whether MemberHosts was saved.
func (w *Witness) Wrote(done bool) { w.unwritten = !done }

// Hear stores a witness's answer, replacing its previous one.
func (w *Witness) Hear(answer WitnessAnswer) {
	w.Answers = slices.DeleteFunc(slices.Clone(w.Answers), func(r WitnessAnswer) bool { return r.Board == answer.Board })
	w.Answers = append(w.Answers, answer)
	slices.SortFunc(w.Answers, func(x, y WitnessAnswer) int { return strings.Compare(x.Board, y.Board) })
}

// Remember returns the answer to a board that asks this witness: the members that the board started, and which of them
// this agent has seen run.
func Remember(hosts []MemberHost, seen []string, board string) (r WitnessAnswer) {
	for _, o := range hosts {
		if o.Board != board {
			if !o.Removed {
				r.Others++
			}
			continue
		}
		r.MemberHosts = append(r.MemberHosts, o)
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

// learnHosts adds the members that living boards show in their gossip metadata. It drops nothing, because a member that
// no board shows may still be listed. news reports whether a member has a new host, grown whether a log position has
// changed.
func learnHosts(hosts []MemberHost, peers []Peer) (next []MemberHost, news, grown bool) {
	next = hosts
	for _, p := range peers {
		if !p.Alive || !p.Data || p.Member == "" || p.Life == "" {
			continue
		}
		o := MemberHost{Member: p.Member, Board: p.ID, Life: p.Life, Log: p.Log}
		i := slices.IndexFunc(next, func(x MemberHost) bool { return x.Member == o.Member })
		if i < 0 && p.Role != "voter" && p.Role != "learner" {
			continue // a stopped member's own claim is no evidence: it may be the board that asks
		}
		if i < 0 {
			next, news = append(slices.Clone(next), o), true
			continue
		}
		was := next[i]
		o.Log, o.Removed, o.MemoryMiB = was.Log.Max(o.Log), was.Removed, was.MemoryMiB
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

// forgetHosts drops the hosts of members that the quorum does not list, because a removed ID never returns. The plan's
// members are marked as removed instead: an image of a founder's card from before the founding would start its member
// again, and a voter that missed the removal would vote with it.
func forgetHosts(hosts []MemberHost, members []Member, plan *founding.Plan) (kept []MemberHost, changed bool) {
	var planned []Member
	if plan != nil {
		planned = planMembers(plan)
	}
	for _, o := range hosts {
		switch {
		case findMember(members, o.Member) != nil:
			changed = changed || o.Removed
			o.Removed = false
		case findMember(planned, o.Member) != nil:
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
