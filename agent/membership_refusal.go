package agent

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/problem"
)

const (
	// refusalExplainAfter is how long etcd must refuse a change before the board's state says why. Most refusals are
	// transient.
	refusalExplainAfter = 10 * time.Second
	// refusalWarnAfter is when the refusal becomes a warning, which every board shows.
	refusalWarnAfter = time.Minute
	// refusalMemory is how long a refusal is remembered while the change is not tried or gets no answer. On a busy board,
	// such gaps would otherwise restart the clock again and again.
	refusalMemory = 20 * time.Second
)

// refusal tracks a change that etcd keeps refusing. The zero value means none.
type refusal struct {
	action      bootstrap.Action
	err         error
	since, last time.Time
	interrupted bool // since the last refusal, something else was decided or the change failed in another way
}

// note records the result of a change.
func (r *refusal) note(out outcome, now time.Time) {
	same := sameChange(r.action, out.action)
	switch {
	case errors.Is(out.err, errListChanged):
		// The change never reached etcd.
	case out.err == nil && same:
		*r = refusal{}
	case refusalReason(out.err) == "":
		r.interrupted = true
	case same && !r.forgotten(now):
		*r = refusal{action: out.action, err: out.err, since: r.since, last: now}
	default:
		*r = refusal{action: out.action, err: out.err, since: now, last: now}
	}
}

// decided notes the action of this iteration.
func (r *refusal) decided(act bootstrap.Action) {
	r.interrupted = r.interrupted || !sameChange(r.action, act)
}

func (r *refusal) forgotten(now time.Time) bool {
	return r.err == nil || r.interrupted && now.Sub(r.last) > refusalMemory
}

// explanation returns the reason for the board's state once the refusal has lasted, or else "". The state quotes
// unexpected errors already, as failures.
func (r *refusal) explanation(now time.Time) string {
	if refusalText(r.err) == "" || r.interrupted || now.Sub(r.since) < refusalExplainAfter {
		return ""
	}
	return changeSubject(r.action) + refusalText(r.err)
}

// warning reports a change that has been refused for refusalWarnAfter. The usual reason has a kind of its own, because
// only the kind travels to the other boards.
func (r *refusal) warning(now time.Time) problem.Problem {
	if r.forgotten(now) || r.last.Sub(r.since) < refusalWarnAfter {
		return problem.Problem{}
	}
	kind := problem.ChangeRefused
	if errors.Is(r.err, etcd.ErrUnhealthy) {
		kind = problem.ChangeUnhealthy
	}
	return kind.Found("for over a minute, etcd has refused to " + effectOf(r.action.Do).request + ": " +
		changeSubject(r.action) + refusalReason(r.err))
}

// refusalReason returns why etcd has refused a change, or "" if it has not.
func refusalReason(err error) string { return cmp.Or(refusalText(err), etcd.RefusalReason(err)) }

func sameChange(a, b bootstrap.Action) bool {
	return a.Do == b.Do && a.Target == b.Target && a.PeerURL == b.PeerURL && a.Life == b.Life
}

// refusalText explains one of the usual refusals, or returns "". A taken restart lock is reported through the lock's own state.
func refusalText(err error) string {
	switch {
	case errors.Is(err, etcd.ErrUnhealthy):
		return "it considers the cluster unhealthy. The change could break the quorum, because some members are down, " +
			"have not started, or connected less than 5s ago"
	case errors.Is(err, etcd.ErrNotInSync):
		return "the learner has not caught up yet (it has less than 90% of the leader's raft log)"
	case errors.Is(err, etcd.ErrTooManyLearners):
		return "the cluster already has a learner"
	case errors.Is(err, etcd.ErrPeerURLTaken):
		return "another member already has that address"
	case errors.Is(err, etcd.ErrNotLeader):
		return "another member is now the leader"
	}
	return ""
}

// changeSubject names the member or board that a change affects, as a message prefix.
func changeSubject(act bootstrap.Action) string {
	if act.Do == bootstrap.Add {
		return "the board at " + act.PeerURL + ": "
	}
	if act.Target == "" {
		return ""
	}
	name := act.Target
	if i := slices.IndexFunc(act.Members, func(m bootstrap.Member) bool { return m.ID == act.Target }); i >= 0 {
		name = cmp.Or(act.Members[i].Name, name)
	}
	return "member " + name + ": "
}
