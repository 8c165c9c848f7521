package bootstrap

import (
	"strings"
	"time"

	"muster/internal/problem"
)

// A board keeps refusing clients once it has refused persistentRefusals over at least persistentFor. Neither a burst
// nor a person who tries an oversized request a few times gets there.
const (
	persistentRefusals = 5
	persistentFor      = 10 * time.Second
	// refusalMemory is the pause that ends a streak. It outlasts the back-off of usual clients.
	refusalMemory = time.Minute
)

// RefusalStreak counts the refusals at one limit that have followed each other closely. The zero value has none.
type RefusalStreak struct {
	count       int64
	first, last time.Time
}

// Add counts a refusal.
func (r *RefusalStreak) Add(now time.Time) {
	if r.count == 0 || now.Sub(r.last) >= refusalMemory {
		*r = RefusalStreak{first: now}
	}
	r.count, r.last = r.count+1, now
}

// Persists reports whether clients keep being refused.
func (r *RefusalStreak) Persists(now time.Time) bool {
	return r.count >= persistentRefusals && r.last.Sub(r.first) >= persistentFor && now.Sub(r.last) < refusalMemory
}

// Limits is a set of a member's hard limits.
type Limits int

// The limits, as bits.
const (
	LimitKeys Limits = 1 << iota
	LimitRevisions
	LimitLeases
	LimitConnections
	LimitStreams
	LimitCalls
	LimitWatches
	LimitRequests // the memory that one request or one lease may take
)

// refusalWarnings warns of the limits at which this board's member keeps refusing clients.
func refusalWarnings(s State) []problem.Problem {
	if s.Etcd.Proc != ProcRunning || s.Etcd.Load.Refusing == 0 {
		return nil
	}
	refuses := func(limits Limits, why string) string {
		var what []string
		for _, l := range []struct {
			limit Limits
			noun  string
		}{{LimitKeys, "new keys"}, {LimitRevisions, "writes"}, {LimitLeases, "new leases"},
			{LimitConnections, "connections"}, {LimitStreams, "streams"}, {LimitCalls, "concurrent calls"},
			{LimitWatches, "watches"}, {LimitRequests, "requests"}} {
			if s.Etcd.Load.Refusing&limits&l.limit != 0 {
				what = append(what, l.noun)
			}
		}
		if len(what) == 0 {
			return ""
		}
		return "etcd on this board keeps refusing " + strings.Join(what, " and ") + ", because " + why
	}
	return Warn(
		problem.LimitKeys.Found(refuses(LimitKeys, problem.LimitKeys.Brief)),
		problem.LimitRevisions.Found(refuses(LimitRevisions, problem.LimitRevisions.Brief)),
		problem.LimitLeases.Found(refuses(LimitLeases, problem.LimitLeases.Brief)),
		problem.LimitClients.Found(refuses(LimitConnections|LimitStreams|LimitCalls|LimitWatches,
			"it has as many as the board's memory allows")),
		problem.LimitRequests.Found(refuses(LimitRequests, "they need more memory than a member can spare")))
}
