package reboot

import (
	"context"
	"errors"

	"muster/agent/postgresql"
	"muster/internal/rollout"
)

// Database is this board's PostgreSQL.
type Database interface {
	HandOver(context.Context) error
	Stay(context.Context) error
}

// localDatabase returns nil on a board without PostgreSQL.
func localDatabase() Database {
	if !postgresql.Selected() {
		return nil
	}
	return postgresql.NewClient()
}

// handOver moves PostgreSQL's role to another board. If that fails, the board reboots all the same, because a reboot is
// how an owner repairs it, and Patroni's own failover loses nothing.
func (r *Reboot) handOver(ctx context.Context) error {
	if r.Host.Database != nil {
		r.database = r.Host.Database()
	}
	if r.database == nil {
		return nil
	}
	r.Say("Moving PostgreSQL's work to the other boards")
	return r.attempt.During(ctx, r.Agent, rollout.StageBegin, func() error {
		switch err := r.database.HandOver(ctx); {
		case errors.Is(err, postgresql.ErrAlone):
			r.Say("PostgreSQL will be unavailable until this board is back, because " + err.Error())
		case err != nil && ctx.Err() == nil:
			r.Say("SQL writes may pause during the reboot, because " + err.Error())
		}
		return nil
	})
}

// takeBack lets PostgreSQL start again on a board that does not reboot after all.
func (r *Reboot) takeBack(ctx context.Context) {
	if r.database != nil {
		_ = r.database.Stay(ctx) // the hand-over also expires by itself
	}
}
