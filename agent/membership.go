package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"muster/agent/internal/monitor"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// retryDelay is how long nothing is tried after something failed: what woke the loop may
// have been the failure.
const retryDelay = 200 * time.Millisecond

// settleTime is how long the same thing is not done again after it worked: what is read
// beside the loop may not show it yet.
const settleTime = time.Second

// errListChanged says that the quorum lists other members by now than those on
// which a decision debounced. It is decided again.
var errListChanged = errors.New("the member list has changed meanwhile")

// memberChanger carries out what goes through the quorum: a member that just died takes seconds to be found out.
type memberChanger struct {
	task
	last     bootstrap.Action // that worked
	lastAt   time.Time
	failedAt time.Time
	seat     bootstrap.Seat // the last one that this board gave as steward
	refusal  refusal
}

// tooSoon reports whether it is too early for this.
func (c *memberChanger) tooSoon(act bootstrap.Action, now time.Time) bool {
	if now.Sub(c.failedAt) < retryDelay {
		return true
	}
	return now.Sub(c.lastAt) < settleTime && sameChange(act, c.last)
}

// outcome is what came of one operation.
type outcome struct {
	action  bootstrap.Action
	seat    bootstrap.Seat   // Add: the seat
	lockTTL time.Duration    // TakeTurn: how long it is this board's, counted from before the change
	idle    bool             // ReleaseTurn: there was nothing to give back
	list    *etcd.MemberList // as the quorum said afterwards; nil if that is not known
	at      time.Time        // from before it was asked
	from    time.Time        // from before the change
	err     error

	warning string // of the archive: what the owner should know
}

// startQuorumChange begins an action that the quorum carries out.
func (a *Agent) startQuorumChange(ctx context.Context, act bootstrap.Action) {
	if a.changer.tooSoon(act, a.board.state.Now) {
		return
	}
	t := a.fleet.monitor.Target()
	begun := a.changer.begin(ctx, func(ctx context.Context) outcome { return changeMembership(ctx, t, act) })
	if begun && act.Do == bootstrap.ReleaseTurn {
		// While it is given back it is nothing to go down by.
		a.restart.lock = bootstrap.Turn{Unknown: true}
	}
}

// changeMembership makes sure that the quorum lists what the decision debounced on, makes the
// one change, and reads the list again.
func changeMembership(ctx context.Context, t monitor.Target, act bootstrap.Action) (out outcome) {
	out.action = act
	if len(t.Endpoints) == 0 {
		out.err = errors.New("no member of the cluster answers")
		return out
	}
	c, err := etcd.Dial(t.Client())
	if err != nil {
		out.err = err
		return out
	}
	defer c.Close()
	before, err := c.Members(ctx)
	switch {
	case err != nil:
		out.err = err
		return out
	case before.ClusterID != t.Cluster:
		out.err = fmt.Errorf("cluster %s answered instead of %s", before.ClusterID, t.Cluster)
		return out
	case !bootstrap.SameSeats(act.Members, members(before.Members)):
		out.err = errListChanged
	case effectOf(act.Do).quorum == nil:
		out.err = fmt.Errorf("%q does not go through the quorum", act.Do)
	default:
		out.from = time.Now()
		out.err = effectOf(act.Do).quorum(ctx, c, t, before, &out)
	}
	out.at = time.Now()
	if after, err := c.Members(ctx); err == nil && after.ClusterID == t.Cluster {
		out.list = &after
	}
	return out
}

// handleChangeResult takes what came of an operation.
func (a *Agent) handleChangeResult(out outcome) {
	a.changer.busy = false
	if f := a.fleet; f != nil {
		if out.list != nil {
			f.monitor.Record(*out.list, out.at)
		}
		// Who leads may have changed with it.
		f.monitor.Refresh.Send()
	}
	act := out.action
	if out.err != nil {
		a.changer.failedAt = time.Now()
	}
	a.changer.refusal.note(out, time.Now())
	a.restart.lock = a.restart.lock.After(act.Do, time.Now(), out.from.Add(out.lockTTL), out.err)
	if isTransient(out.err) {
		// The same decision follows for as long as it is right.
		return
	}
	a.reports.failed(act, out.err)
	if out.err != nil {
		return
	}
	a.changer.last, a.changer.lastAt = act, time.Now()
	if out.idle {
		return
	}
	e := a.board.log.Info().Str("state", string(act.Row)).Str("do", string(act.Do))
	if act.Target != "" {
		e = e.Str("member_id", act.Target)
	}
	switch act.Do {
	case bootstrap.Add:
		a.changer.seat = out.seat
		e = e.Str("member_id", out.seat.Member).Str("board", act.Board).Str("life", act.Life).
			Str("peer_url", act.PeerURL)
	case bootstrap.Update:
		e = e.Str("peer_url", act.PeerURL)
		if f := a.fleet; f != nil && out.list != nil && act.PeerURL == f.peerURL() {
			if err := a.board.confirmAddress(act, out.list.Members); err != nil {
				a.reports.failed(act, err)
			}
		}
	}
	e.Msg(effectOf(act.Do).done)
}

// isTransient reports whether an error passes by itself within moments and is no news.
func isTransient(err error) bool {
	for _, passing := range []error{errListChanged, etcd.ErrUnhealthy, etcd.ErrNotInSync, etcd.ErrTooManyLearners,
		etcd.ErrPeerURLTaken, etcd.ErrNotLeader, bootstrap.ErrTurnTaken, bootstrap.ErrNoTurns} {
		if errors.Is(err, passing) {
			return true
		}
	}
	return false
}

func addLearner(ctx context.Context, c *etcd.Client, _ monitor.Target, _ etcd.MemberList, out *outcome) (err error) {
	act := out.action
	out.seat = bootstrap.Seat{Board: act.Board, Life: act.Life}
	out.seat.Member, err = c.AddLearner(ctx, act.PeerURL)
	return err
}

func promote(ctx context.Context, c *etcd.Client, _ monitor.Target, _ etcd.MemberList, out *outcome) error {
	return c.Promote(ctx, out.action.Target)
}

// removeAtLeader asks the leader itself to remove a member. Any member takes the
// request, and counts who is connected as seen from there (etcd v3.7.3
// server/etcdserver/server.go, mayRemoveMember): one that leaves would count
// voters that reach each other through nobody else.
func removeAtLeader(ctx context.Context, c *etcd.Client, t monitor.Target, list etcd.MemberList, out *outcome) error {
	id := out.action.Target
	leads := ""
	for _, url := range t.Endpoints {
		if s, err := c.Status(ctx, url); err == nil && s.Leader != "" {
			leads = s.Leader
			break
		}
	}
	i := slices.IndexFunc(list.Members, func(m etcd.Member) bool { return m.ID == leads && len(m.ClientURLs) > 0 })
	if i < 0 {
		return fmt.Errorf("remove member %s: %w: nobody that answers says who leads", id, etcd.ErrNotLeader)
	}
	t.Endpoints = list.Members[i].ClientURLs
	leader, err := etcd.Dial(t.Client())
	if err != nil {
		return err
	}
	defer leader.Close()
	return leader.Remove(ctx, id)
}

func update(ctx context.Context, c *etcd.Client, _ monitor.Target, _ etcd.MemberList, out *outcome) error {
	return c.UpdatePeerURL(ctx, out.action.Target, out.action.PeerURL)
}

func transfer(ctx context.Context, c *etcd.Client, t monitor.Target, list etcd.MemberList, out *outcome) error {
	leader := t.Local
	for _, m := range list.Members {
		if m.ID == out.action.From && len(m.ClientURLs) > 0 {
			leader = m.ClientURLs[0]
		}
	}
	return c.MoveLeader(ctx, leader, out.action.Target)
}

func fence(ctx context.Context, c *etcd.Client, _ monitor.Target, _ etcd.MemberList, _ *outcome) error {
	return c.Fence(ctx)
}

func unfence(ctx context.Context, c *etcd.Client, _ monitor.Target, _ etcd.MemberList, _ *outcome) error {
	return c.Unfence(ctx)
}

// refusalWarnAfter is how long etcd must refuse one change before it is told: most refusals
// pass within moments, and are no news.
const refusalWarnAfter = 10 * time.Second

// refusal is that etcd keeps refusing one change. The zero value means that it does not.
type refusal struct {
	action bootstrap.Action
	why    string
	since  time.Time
}

// note takes what came of a change.
func (r *refusal) note(out outcome, now time.Time) {
	if errors.Is(out.err, errListChanged) {
		return // that was not asked of etcd at all
	}
	why := refusalText(out.err)
	if why == "" {
		*r = refusal{}
		return
	}
	if !sameChange(r.action, out.action) {
		*r = refusal{action: out.action, since: now}
	}
	r.why = changeSubject(out.action) + why
}

// decided forgets a refusal when something else is to be done.
func (r *refusal) decided(act bootstrap.Action) {
	if !sameChange(r.action, act) {
		*r = refusal{}
	}
}

// told is what an owner should know of it by now, "" if nothing.
func (r *refusal) warning(now time.Time) string {
	if r.since.IsZero() || now.Sub(r.since) < refusalWarnAfter {
		return ""
	}
	return r.why
}

func sameChange(a, b bootstrap.Action) bool {
	return a.Do == b.Do && a.Target == b.Target && a.PeerURL == b.PeerURL && a.Life == b.Life
}

// refusalText says in words what etcd minds, "" if it minds nothing. Who has the turn to go
// down is told by the turn itself.
func refusalText(err error) string {
	switch {
	case errors.Is(err, etcd.ErrUnhealthy):
		return "members are down, not started, or connected for less than 5 s, and the change could cost the quorum"
	case errors.Is(err, etcd.ErrNotInSync):
		return "the learner lacks more than a tenth of the leader's log"
	case errors.Is(err, etcd.ErrTooManyLearners):
		return "the cluster has a learner already"
	case errors.Is(err, etcd.ErrPeerURLTaken):
		return "another member is listed at that address"
	case errors.Is(err, etcd.ErrNotLeader):
		return "leadership is another member's by now"
	}
	return ""
}

// about names the member or board that a change is about.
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
