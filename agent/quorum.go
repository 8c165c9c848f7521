package agent

import (
	"context"
	"errors"
	"fmt"
	"time"

	"muster/agent/internal/monitor"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// throughQuorum begins an action that the quorum carries out.
func (a *Agent) throughQuorum(ctx context.Context, act bootstrap.Action) {
	if a.changer.justDid(act, a.board.state.Now) {
		return
	}
	t := a.fleet.monitor.Target()
	begun := a.changer.begin(ctx, func(ctx context.Context) outcome { return changeMembership(ctx, t, act) })
	if begun && act.Do == bootstrap.ReleaseTurn {
		// While it is given back it is nothing to go down by.
		a.restart.lock = bootstrap.Turn{Unknown: true}
	}
}

// changeMembership makes sure that the quorum lists what the decision rested on, makes the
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
	a.restart.lock = a.restart.lock.After(act.Do, time.Now(), out.from.Add(out.turn), out.err)
	if notYet(out.err) {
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

// notYet reports whether an error passes by itself within moments and is no news.
func notYet(err error) bool {
	for _, passing := range []error{errListChanged, etcd.ErrUnhealthy, etcd.ErrNotInSync, etcd.ErrTooManyLearners,
		etcd.ErrPeerURLTaken, etcd.ErrNotLeader, bootstrap.ErrTurnTaken, bootstrap.ErrNoTurns} {
		if errors.Is(err, passing) {
			return true
		}
	}
	return false
}
