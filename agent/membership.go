package agent

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"muster/agent/internal/monitor"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/problem"
)

// retryDelay is the pause after a failed change. The failure itself wakes the loop, which would otherwise spin.
const retryDelay = 200 * time.Millisecond

// settleTime suppresses a repeat of a successful change, which the monitor's cached list may not show yet.
const settleTime = time.Second

// errListChanged means that the member list changed after the decision. The loop decides again.
var errListChanged = errors.New("the member list changed in the meantime")

// memberChanger runs quorum changes in the background, because a request to a member that just died takes seconds to
// fail.
type memberChanger struct {
	task
	last     bootstrap.Action // the last successful change
	lastAt   time.Time
	failedAt time.Time
	seat     bootstrap.Seat // the last seat that this board assigned as the leader's agent
	refusal  refusal
}

// tooSoon reports whether retryDelay or settleTime still blocks the action.
func (c *memberChanger) tooSoon(act bootstrap.Action, now time.Time) bool {
	if now.Sub(c.failedAt) < retryDelay {
		return true
	}
	return now.Sub(c.lastAt) < settleTime && sameChange(act, c.last)
}

// outcome is the result of a task.
type outcome struct {
	action  bootstrap.Action
	seat    bootstrap.Seat   // Add: the assigned seat
	lockTTL time.Duration    // TakeRestartLock: lifetime of the restart lock, counted from the field from
	idle    bool             // ReleaseRestartLock: the lock was not held. Compact: the history was gone already
	list    *etcd.MemberList // read after the change; nil if that failed
	at      time.Time        // just before list was requested
	from    time.Time        // just before the change
	err     error

	warning problem.Problem           // pruning: a warning for the owner
	reports bootstrap.DatabaseReports // of the members' sizes
}

// startQuorumChange starts an action that goes through the quorum, in the background.
func (a *Agent) startQuorumChange(ctx context.Context, act bootstrap.Action) {
	if a.changer.tooSoon(act, a.board.state.Now) {
		return
	}
	t := a.fleet.monitor.Target()
	begun := a.changer.begin(ctx, func(ctx context.Context) outcome { return changeMembership(ctx, t, act) })
	if begun && act.Do == bootstrap.ReleaseRestartLock {
		// A restart lock that is being released must not permit a restart.
		a.restart.lock = bootstrap.RestartLock{Unknown: true}
	}
}

// changeMembership verifies that the member list still matches the decision's, makes one change, and rereads the list.
func changeMembership(ctx context.Context, t monitor.Target, act bootstrap.Action) (out outcome) {
	out.action = act
	if len(t.Endpoints) == 0 {
		out.err = errors.New("cannot reach any etcd member")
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
		out.err = fmt.Errorf("reached cluster %s, but expected cluster %s (another etcd may be using a member's "+
			"address)", before.ClusterID, t.Cluster)
		return out
	case !bootstrap.SameSeats(act.Members, members(before.Members)):
		out.err = errListChanged
	case effectOf(act.Do).quorum == nil:
		out.err = fmt.Errorf("internal error: the action %q cannot be sent to the cluster. This is a bug. Collect a "+
			"bug report with `agent report`", act.Do)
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

// handleChangeResult records and logs the result of a quorum change.
func (a *Agent) handleChangeResult(out outcome) {
	a.changer.busy = false
	if f := a.fleet; f != nil {
		if out.list != nil {
			f.monitor.Record(*out.list, out.at)
		}
		// The leader may have changed too.
		f.monitor.Refresh.Send()
	}
	act := out.action
	if out.err != nil {
		a.changer.failedAt = time.Now()
	}
	a.changer.refusal.note(out, time.Now())
	a.restart.lock = a.restart.lock.After(act.Do, time.Now(), out.from.Add(out.lockTTL), out.err)
	if isTransient(out.err) {
		// Decide repeats the action for as long as it applies.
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

// isTransient reports whether an error usually clears within moments and is not worth logging.
func isTransient(err error) bool {
	for _, passing := range []error{errListChanged, etcd.ErrUnhealthy, etcd.ErrNotInSync, etcd.ErrTooManyLearners,
		etcd.ErrPeerURLTaken, etcd.ErrNotLeader, bootstrap.ErrRestartLockTaken, bootstrap.ErrNoRestartLock} {
		if errors.Is(err, passing) {
			return true
		}
	}
	return false
}

func addLearner(ctx context.Context, c *etcd.Client, t monitor.Target, list etcd.MemberList, out *outcome) error {
	act := out.action
	leader, err := dialLeader(ctx, c, t, list)
	if err != nil {
		return fmt.Errorf("cannot add a learner at %s: %w", act.PeerURL, err)
	}
	defer leader.Close()
	out.seat = bootstrap.Seat{Board: act.Board, Life: act.Life}
	out.seat.Member, err = leader.AddLearner(ctx, act.PeerURL)
	return err
}

// promote asks the leader too. A follower would forward the request without the caller's certificate, so access control
// would refuse it until it times out (etcd v3.7.5 server/etcdserver/cluster_util.go, promoteMemberHTTP).
func promote(ctx context.Context, c *etcd.Client, t monitor.Target, list etcd.MemberList, out *outcome) error {
	leader, err := dialLeader(ctx, c, t, list)
	if err != nil {
		return fmt.Errorf("cannot promote member %s: %w", out.action.Target, err)
	}
	defer leader.Close()
	return leader.Promote(ctx, out.action.Target)
}

func removeAtLeader(ctx context.Context, c *etcd.Client, t monitor.Target, list etcd.MemberList, out *outcome) error {
	leader, err := dialLeader(ctx, c, t, list)
	if err != nil {
		return fmt.Errorf("cannot remove member %s: %w", out.action.Target, err)
	}
	defer leader.Close()
	return leader.Remove(ctx, out.action.Target)
}

// dialLeader connects to the leader alone. Any member accepts a membership change, but checks quorum safety against its
// own connections (etcd v3.7.5 server/etcdserver/server.go, mayRemoveMember). A leaving member would count voters that
// are connected to it but not to each other, and only the leader can tell that it wrongly counts a voter as inactive.
func dialLeader(ctx context.Context, c *etcd.Client, t monitor.Target, list etcd.MemberList) (*etcd.Client, error) {
	leads := ""
	for _, url := range t.Endpoints {
		if s, err := c.Status(ctx, url); err == nil && s.Leader != "" {
			leads = s.Leader
			break
		}
	}
	i := slices.IndexFunc(list.Members, func(m etcd.Member) bool { return m.ID == leads && len(m.ClientURLs) > 0 })
	if i < 0 {
		return nil, fmt.Errorf("%w: none of the reachable members reports a leader", etcd.ErrNotLeader)
	}
	t.Endpoints = list.Members[i].ClientURLs
	return etcd.Dial(t.Client())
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
