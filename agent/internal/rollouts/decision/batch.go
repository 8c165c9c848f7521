package decision

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/bootstrap"
	"muster/internal/plain"
	"muster/internal/problem"
	"muster/internal/rollout"
)

// In a large fleet, a standby that has passed keeps the lock and hosts a batch: other standbys, its guests, change
// together under that lock. The host stores their IDs before it lets them begin, and keeps the lock until each has said
// that its trial is over. So a guest that dies halts the rollout, and a version without batches sees one long trial.

const (
	// gatherFor is how long a host waits for the boards that it has asked. A board may never answer.
	gatherFor = 5 * time.Second
	// largeFleetGatherFor replaces gatherFor in a large fleet, whose standbys take seconds to learn who holds the lock.
	largeFleetGatherFor = 20 * time.Second
)

// standbys returns the other living standbys, by ID.
func (f Facts) standbys() []peer {
	all := slices.DeleteFunc(f.peers(), func(p peer) bool { return !p.Alive || p.Role != "standby" })
	slices.SortFunc(all, func(a, b peer) int { return cmp.Compare(a.ID, b.ID) })
	return all
}

// mayHost reports whether this board is to look for guests once it has passed. It is asked before the change, because
// an agent that has just started does not see the whole fleet.
func (f Facts) mayHost() bool {
	return bootstrap.Role(*f.State) == "standby" && len(f.standbys())+1 >= rollout.BatchesFrom
}

// hasPassed reports whether a board's gossip metadata shows that it runs with a change that this board has passed. The
// metadata shows a completed reboot only if the reboot was signed.
func (f Facts) hasPassed(p peer, c rollout.Change) bool {
	j := f.Record.Journal
	switch {
	case p.Step != rollout.StepNone || p.Journal != j.Tag():
		return false
	case c.Kind == rollout.Settings:
		return p.Settings == f.Settings
	case c.Kind == rollout.Package:
		return p.runs(c.To)
	}
	return strings.HasPrefix(c.ID, rollout.SignedPrefix) && p.SignedRequests == j.SignedTag()
}

// candidates returns the IDs of the standbys that may take a change together now; none before all voters have passed.
func (f Facts) candidates(c rollout.Change) (ids []string) {
	if _, failed := f.Record.Journal.Failure(c); failed || bootstrap.Role(*f.State) != "standby" || f.full() ||
		f.obstacleAfterPass(c).Why != "" ||
		c.Kind == rollout.Settings && c.ID != f.Record.Journal.Desired().Change().ID {
		return nil
	}
	for _, m := range f.State.Cluster.Members {
		if p := f.boardOf(m); p == nil || p.Rollout == "" || !f.hasPassed(peer{p, rollout.ParseMetadata(p.Rollout)}, c) {
			return nil
		}
	}
	standbys, passed, spare := f.standbys(), 1, f.State.Want.Vote != bootstrap.VoteNever
	for _, p := range standbys {
		if f.hasPassed(p, c) {
			passed, spare = passed+1, spare || p.Vote != bootstrap.VoteNever
		}
	}
	size := rollout.BatchSize(len(standbys)+1, passed)
	for _, p := range standbys {
		switch {
		case p.Step != rollout.StepWaiting || p.Kind != c.Kind:
		case !spare && p.Vote != bootstrap.VoteNever:
			spare = true // it stays as it is, in case a voter fails
		case len(ids) < size:
			ids = append(ids, p.ID)
		}
	}
	return ids
}

// pass ends a trial that has passed. A host tells root the result at once, and keeps the lock. It cannot decide that
// later: a release that was sent may still take effect.
func (f Facts) pass() Decision {
	d, t, s := f.end(rollout.ResultPassed), f.Record.Trial, f.State
	if t.Hosts && f.Lock.heldBy(s.Self.ID, s.Now) {
		d.Store.Last = rollout.Outcome{Change: t.Change, Attempt: t.Attempt, Result: rollout.ResultPassed}
		d.Store.Trial = rollout.Trial{Phase: rollout.Hosting, Change: t.Change, Hosts: true,
			Batch: fmt.Sprint(s.Self.ID, "/", t.Change.ID, "/", f.Record.Journal.Round)}
	}
	return d
}

func hosting(f Facts) Decision {
	r, s := f.Record, f.State
	guests := strings.Fields(r.Trial.Guests)
	left := slices.DeleteFunc(slices.Clone(guests), func(id string) bool { return f.says(id, WordOver) })
	switch {
	case f.Lock.notHeldBy(s.Self.ID, s.Now), len(guests) > 0 && len(left) == 0:
		return f.end(rollout.ResultPassed)
	case len(guests) == 0:
		return f.gather()
	case len(left) < len(guests):
		r.Trial.Guests = strings.Join(left, " ")
		return Decision{Store: &r, Step: rollout.StepChecking}
	case f.lasts(f.Timers.Stalled, f.lostAfter()):
		return Decision{Step: rollout.StepHalted,
			Why:  "its batch of standbys has not finished, and is waiting for " + f.names(left),
			Hint: problem.LockStuck.Remedy()}
	}
	return Decision{Step: rollout.StepChecking, Why: "this board has passed its health check, and holds the rollout " +
		"lock until this batch of standbys finishes: " + f.names(left)}
}

// gather stores the candidates that are ready as the guests.
func (f Facts) gather() Decision {
	r := f.Record
	asked := f.candidates(r.Trial.Change)
	ready := slices.DeleteFunc(slices.Clone(asked), func(id string) bool { return !f.says(id, WordReady) })
	patience := gatherFor
	if f.State.Want.Boards > bootstrap.LargeFleet {
		patience = largeFleetGatherFor
	}
	switch {
	case (len(ready) < len(asked) || f.State.Backlog) && !f.lasts(f.Timers.Hosting, patience):
		return Decision{Step: rollout.StepChecking, Why: "this board has passed its health check, and is selecting " +
			"the next batch of standbys"}
	case len(ready) == 0:
		return f.end(rollout.ResultPassed)
	}
	r.Trial.Guests = strings.Join(ready, " ")
	return Decision{Store: &r, Step: rollout.StepChecking}
}

// stalled reports whether this board waits for guests of which none is at work.
func (f Facts) stalled() bool {
	guests := strings.Fields(f.Record.Trial.Guests)
	return len(guests) > 0 && !slices.ContainsFunc(f.peers(), func(p peer) bool {
		return p.Alive && p.Step.Holds() && p.Step != rollout.StepHalted && slices.Contains(guests, p.ID)
	})
}

// names lists a few boards. One that this agent has not seen goes by its ID.
func (f Facts) names(ids []string) string {
	const most = 3
	known := bootstrap.BoardNames(*f.State)
	var names []string
	for _, id := range ids {
		names = append(names, cmp.Or(known[id], id))
	}
	return plain.List(names, most)
}

// mayJoin reports whether this board can begin the change of a host's note now.
func (f Facts) mayJoin(n Note) bool {
	change, attempt := f.nextChange()
	if rollout.IsRollbackAttempt(attempt) {
		return false
	}
	fits := change.Kind != rollout.Settings || f.Fit.Edition == change.ID && f.Fit.Problem == "" && !f.Fit.Unchanged
	phase := f.Record.Trial.Phase
	return (phase == "" || phase == rollout.Asking) && change.ID != "" && change.ID == n.Change && fits && !f.full() &&
		n.Journal == f.Record.Journal.Tag() && bootstrap.Role(*f.State) == "standby" && f.obstacle(change).Why == ""
}

// follow answers a host, once for each batch and word. To the word to begin, it begins, or stores that it never will. A
// board that declines takes the change later.
func (f Facts) follow() (d Decision, called bool) {
	host, n := f.call()
	if r := f.Record; n.Word == WordAsk && n.Batch != r.Offered && f.mayJoin(n) {
		change, _ := f.nextChange()
		r.Offered = n.Batch
		// If the card refuses the record, the host need not wait.
		return Decision{Store: &r, Step: rollout.StepSkipped, Kind: change.Kind}, true
	}
	if n.Word != WordBegin || n.Batch == f.Record.Batch {
		return Decision{}, false
	}
	if r := f.Record; f.mayJoin(n) {
		change, attempt := f.nextChange()
		d = f.begin(rollout.Trial{Change: change, Attempt: attempt, Host: host}, false)
		d.Step, d.Kind = rollout.StepSkipped, change.Kind // shown only if the card refuses the record
	} else {
		d.Store = &r
	}
	d.Store.Batch = n.Batch
	return d, true
}

// coveringHolder returns the ID of the board under whose rollout lock this board makes its change.
func (f Facts) coveringHolder() string { return cmp.Or(f.Record.Trial.Host, f.State.Self.ID) }
