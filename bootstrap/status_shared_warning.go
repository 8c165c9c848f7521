package bootstrap

import (
	"slices"
	"time"

	"muster/internal/problem"
)

// SharedWarning is what a board tells the others of its worst warning. The facts stay on the board, because gossip
// metadata is small and must change rarely. The zero value means unknown.
type SharedWarning struct {
	ID string `json:"ID,omitempty" gossip:"wi"`
	// Grade is sent too, so that an older board can grade a kind that it does not know. It is Fine if the board has no
	// warning to share.
	Grade problem.Grade `json:"Grade" gossip:"wg"`
	// Specific says that its remedy is not the usual one of its kind, or contains facts.
	Specific bool `json:"Specific,omitempty" gossip:"ws"`
}

// crashWarning is what a board shares while its agent keeps crashing.
func crashWarning() SharedWarning {
	return SharedWarning{ID: problem.AgentCrashes.ID, Grade: problem.AgentCrashes.Grade}
}

// unlessFine returns the zero value in place of the statement that there is no warning.
func (w SharedWarning) unlessFine() SharedWarning {
	if w.Grade == problem.Fine {
		return SharedWarning{}
	}
	return w
}

// ofLargeFleetStandby returns what a standby of a large fleet publishes. Hundreds of them may witness the same fault, or
// get the same weak warning at once, as from one power supply. Those stay unknown to the others.
func (w SharedWarning) ofLargeFleetStandby() SharedWarning {
	if kind := problem.Lookup(problem.Warning, w.ID); kind == nil || kind.Witness || w.Grade != problem.Broken {
		return SharedWarning{}
	}
	return w
}

// Sharing is what Fold remembers about this board's worst warning.
type Sharing struct {
	Latest SharedWarning `json:"Latest"`
	Since  time.Time     `json:"Since"` // when Latest last changed
	Shown  SharedWarning `json:"Shown"` // what the gossip metadata says
}

// shareAfter is how long a change of the worst warning must last before it is published. Each change wakes all boards,
// and some warnings come and go within a moment, for example while the agent restarts.
const shareAfter = 2 * time.Second

func foldSharing(s State) Sharing {
	next := s.Sharing
	if worst := worstWarning(s.Warnings); worst != next.Latest {
		next.Latest, next.Since = worst, s.Now
	}
	// A healthy start says so together with its first state, which saves a change.
	healthyStart := next.Shown.Grade == "" && next.Latest.Grade == problem.Fine
	if healthyStart || lasts(next.Since, s.Now, s.gossipTime(shareAfter)) {
		next.Shown = next.Latest
	}
	return next
}

// worstWarning returns the first warning of the gravest grade among those that other boards cannot detect.
func worstWarning(all []problem.Problem) SharedWarning {
	worst := SharedWarning{Grade: problem.Fine}
	for _, w := range all {
		kind := problem.Lookup(problem.Warning, w.ID)
		if kind == nil || !kind.Shared() {
			continue
		}
		shared := SharedWarning{ID: w.ID, Grade: w.Grade, Specific: !slices.Equal(w.Remedy.Steps, kind.Usual().Steps)}
		if w.Grade == problem.Broken {
			return shared
		}
		if worst.ID == "" {
			worst = shared
		}
	}
	return worst
}
