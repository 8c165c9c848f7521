package agent

import (
	"context"
	"strings"
	"sync/atomic"
	"time"

	"muster/agent/control"
	"muster/agent/internal/api"
	"muster/agent/internal/peer"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// accessRetry is the least time between two attempts to change access control. It also outlasts the child's next
// report, so that a success is not repeated.
const accessRetry = 5 * time.Second

// access is the fleet's share of the work on etcd's access control.
type access struct {
	offered control.AccessChoice // to the other boards
	triedAt time.Time
	busy    atomic.Bool
}

const accessRecord peer.Record[control.AccessChoice] = "access"

// shareAccessChoice offers the owner's choice to the other boards.
func (f *fleet) shareAccessChoice() {
	if choice := f.issuer.Access(); choice != f.access.offered {
		f.access.offered = choice
		f.router.Offer(accessRecord, choice)
	}
}

// hearAccessChoice merges another board's copy of the owner's choice.
func (a *Agent) hearAccessChoice(heard control.AccessChoice) {
	if err := a.fleet.issuer.HearAccess(heard); err != nil {
		a.board.log.Error().Err(err).Msg("could not store whether access control is on or off, will retry. If this " +
			"repeats, check this board's disk")
	}
}

// enforceAccess turns access control on, or records its state, in the background.
func (f *fleet) enforceAccess(ctx context.Context, s bootstrap.State, server *api.Server) {
	work, failed := f.enableAccess, "could not turn on access control, will retry"
	if !bootstrap.EnablesAccess(s) {
		if !bootstrap.FollowsAccess(s) {
			return
		}
		work, failed = f.followAccess, "could not record the state of access control, will retry"
	}
	if s.Now.Sub(f.access.triedAt) < accessRetry || f.access.busy.Swap(true) {
		return
	}
	f.access.triedAt = s.Now
	config := f.monitor.Target().Client()
	go func() {
		defer f.access.busy.Store(false)
		c, err := etcd.Dial(config)
		if err == nil {
			defer c.Close()
			err = work(ctx, c, server)
		}
		if err != nil {
			f.log.Warn().Err(err).Msg(failed)
		}
	}()
}

func (f *fleet) enableAccess(ctx context.Context, c *etcd.Client, server *api.Server) error {
	choice := f.issuer.Access()
	granted, err := c.EnsureAccess(ctx, f.issuer.Applications())
	if err != nil {
		return err
	}
	if state, err := c.Access(ctx); state != etcd.AccessOn {
		return err
	}
	text := "access control is on now, which is the default for a fleet with TLS"
	if len(granted) > 0 {
		text += ". These applications had no role, and were given one for all keys: " + strings.Join(granted, ", ")
	}
	f.log.Warn().Msg(text)
	if !choice.Off {
		return nil
	}
	// The cluster's data has a later choice, which no agent saw because the members lost TLS right after it.
	return server.RememberAccess(ctx, &f.issuer, choice.Next(false))
}

func (f *fleet) followAccess(ctx context.Context, c *etcd.Client, server *api.Server) error {
	return c.FollowAccess(ctx, func() error {
		f.log.Info().Msg("access control was enabled with etcdctl, which ends the effect of `agent access off`")
		return server.RememberAccess(ctx, &f.issuer, f.issuer.Access().Next(false))
	})
}
