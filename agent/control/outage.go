package control

import (
	"strings"

	"muster/internal/problem"
)

// The causes of an Outage.
const (
	OutageVoters     = "voters"     // too few voters work
	OutageData       = "data"       // too many voters have lost their data; only a recovery helps
	OutageLeader     = "leader"     // enough voters are on, but they find no leader
	OutageMemory     = "memory"     // the kernel kills the etcd of too many voters
	OutageUnanswered = "unanswered" // no quorum answers this board, which does not know why
	OutageAlarm      = "alarm"      // the cluster has a quorum, and an etcd alarm refuses writes
)

// Outage says why a cluster takes no writes, and which boards would restore them.
type Outage struct {
	Cause string `json:"cause"`
	Text  string `json:"text"` // the headline: one sentence without its full stop
	// Writes resume when Need of Boards, given by name, work again. Both are empty unless the cause is OutageVoters;
	// with OutageMemory, Boards are those that lack it.
	Need   int           `json:"need"`
	Boards []string      `json:"boards"`
	Hint   string        `json:"hint"`
	Steps  problem.Steps `json:"steps,omitzero"`  // Hint as data
	Local  bool          `json:"local,omitempty"` // writes may still work on boards that this one does not reach
	// Clue and LastResort repeat the end of Hint while boards are out of reach: what this board knows of why it does not
	// find them, and the recovery once they have stayed away. Only [Reports] has them.
	Clue       string `json:"clue,omitempty"`
	LastResort string `json:"last_resort,omitempty"`
}

// Advice returns the hint.
func (o Outage) Advice() problem.Remedy { return problem.Received("", o.Hint, o.Steps) }

// Headline returns the sentence that every output puts first while the cluster takes no writes; else "".
func (s Status) Headline() string { return headline(s.Outage, s.Margin) }

// Headline is as in Status.
func (e Explanation) Headline() string { return headline(e.Outage, e.Margin) }

func headline(o *Outage, m Margin) string {
	switch {
	case o != nil:
		return o.Text
	case m.Stopped && m.Text != "":
		// An older agent sends no outage.
		return strings.ToUpper(m.Text[:1]) + m.Text[1:]
	}
	return ""
}
