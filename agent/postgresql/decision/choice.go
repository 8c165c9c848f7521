package decision

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/spelling"
)

// Choice describes the board that the owner wants as the primary.
type Choice struct {
	Board string `json:"board"` // its present name
	Time  string `json:"time"`  // about when its last commit was made, or "" if that is unknown
	// Behind is how many bytes of WAL it lacks of what the last primary had recorded in etcd. It is nil if that is unknown.
	Behind  *uint64  `json:"behind"`
	Newer   []string `json:"newer"`   // the online boards that have more WAL
	Offline []string `json:"offline"` // the boards that may have more
	// Checkpoint is true if Time and Newer go by its last checkpoint, because its database is not running.
	Checkpoint bool `json:"checkpoint,omitempty"`
}

// ChoiceKeys are the keys that [Choose] reads.
func ChoiceKeys() []string { return []string{PatroniPrefix, ProgressPrefix} }

// Choose checks that a board, given by its name or ID, can become the primary. The transaction asks that board to do so.
func Choose(f Fleet, k Keys, word string) (Choice, Transaction, problem.Problem) {
	j := &judgement{Fleet: f, keys: k}
	b, found := f.find(func(b Board) bool { return strings.EqualFold(b.ID, word) || b.Name == word })
	if !found {
		b, found = f.find(func(b Board) bool { return strings.EqualFold(b.Name, word) })
	}
	if !found {
		return Choice{}, Transaction{}, problem.NameUnknown.Refuses(fmt.Sprintf("cannot find a board named %q%s", word,
			spelling.Suggest(word, namesOf(f.Boards))))
	}
	if refusal := j.obstacleTo(b); refusal.ID != "" {
		return Choice{}, Transaction{}, refusal
	}
	r := b.current()
	newer := j.where(func(o Board) bool { return r.Position != Position{} && o.current().Position.compare(r.Position) > 0 })
	choice := Choice{Board: b.Name, Time: r.Time, Checkpoint: r.Checkpoint, Newer: namesOf(newer),
		Offline: namesOf(j.where(func(o Board) bool { return !o.Online }))}
	if !r.Checkpoint {
		choice.Behind = k.behind(r.Position)
	}
	return choice, Transaction{Unchanged: []string{LeaderKey}, Put: map[string]string{promoteKey: b.Name}}, problem.Problem{}
}

// obstacleTo returns why a board must not be chosen. One that still runs 0.6.0 sends no report, but follows a choice.
func (j *judgement) obstacleTo(b Board) problem.Problem {
	r, primaries := b.current(), j.primariesBeside("")
	switch {
	case !j.Informed:
		return problem.AwaitReports.Refuses("this board's agent has just started, and may not have heard from all boards")
	case j.keys.Leader() != "":
		leader, _ := j.boardOf(j.keys.Leader())
		return problem.HasPrimary.Refuses("PostgreSQL already has a primary, on " + cmp.Or(leader.Name, quote.Text(j.keys.Leader())))
	case len(primaries) > 0:
		return problem.HasPrimary.Refuses("PostgreSQL still runs as a primary on " + plain.List(namesOf(primaries), named))
	case !b.Online:
		return problem.ChooseAnother.Refuses(b.Name + " is offline")
	case r.State == Silent || r.Needs == NeedsPatroni:
		return problem.StartPatroni.Refuses("PostgreSQL is not running on "+b.Name, b.Name).On(b.ID)
	case !j.runsIt(b) || b.Report != nil && r.Database == "":
		return problem.ChooseAnother.Refuses(b.Name + " has no database")
	case b.Report != nil && r.Database != j.keys.Value(IdentifierKey):
		return problem.ChooseAnother.Refuses(b.Name + " has a database that is not the fleet's current one")
	}
	return problem.Problem{}
}

// behind compares a position with the one that the primary's Patroni stores in each loop. That says nothing if it comes from
// a snapshot, or if the board has missed a failover.
func (k Keys) behind(p Position) *uint64 {
	var status struct {
		End uint64 `json:"optime"`
	}
	ended, err := k.lastEndedTimeline()
	if err != nil || p.Timeline <= ended || !k.Sealed() || json.Unmarshal([]byte(k.Value(statusKey)), &status) != nil || status.End == 0 {
		return nil
	}
	return new(status.End - min(p.End, status.End))
}
