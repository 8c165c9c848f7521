package control

import (
	"muster/internal/problem"
)

// The possible values of Outage.Cause.
const (
	OutageVoters     = "voters"     // too few voters are working
	OutageData       = "data"       // too many voters have lost their data, so only a recovery helps
	OutageLeader     = "leader"     // enough voters are online, but they cannot elect a leader
	OutageMemory     = "memory"     // the kernel kills etcd on too many voters for lack of memory
	OutageUnanswered = "unanswered" // this board gets no response from a quorum, for an unknown reason
	OutageAlarm      = "alarm"      // the cluster has a quorum, but an etcd alarm blocks writes
)

// Outage says why a cluster does not accept writes, and which boards are needed to end that.
type Outage struct {
	Cause string `json:"cause"`
	Text  string `json:"text"` // the headline: one sentence, without the final period
	// Writes resume once Need of the boards named in Boards are working again. Both fields are set if the cause is
	// OutageVoters. With OutageMemory, Boards names the boards that lack memory. Otherwise both are empty.
	Need   int           `json:"need"`
	Boards []string      `json:"boards"`
	Hint   string        `json:"hint"`
	Steps  problem.Steps `json:"steps,omitempty"` // the hint as structured steps
	Local  bool          `json:"local,omitempty"` // writes may still work on boards that this one cannot reach
	// Clue and LastResort repeat the end of Hint while boards are unreachable. Clue is what this board has observed
	// about why it cannot find them. LastResort describes the recovery, and is set once they have been offline for a
	// while. Both appear only in [Reports].
	Clue       string `json:"clue,omitempty"`
	LastResort string `json:"last_resort,omitempty"`
}

// Remedy returns the hint with its steps.
func (o Outage) Remedy() problem.Remedy { return problem.Advice{Hint: o.Hint, Steps: o.Steps}.Remedy() }

// Headline returns the sentence that all output starts with while the cluster does not accept writes. At other times it
// returns "".
func (s Status) Headline() string { return headline(s.Outage) }

// Headline is the same as [Status.Headline].
func (e Explanation) Headline() string { return headline(e.Outage) }

func headline(o *Outage) string {
	if o == nil {
		return ""
	}
	return o.Text
}
