package etcd

import (
	"context"

	"muster/bootstrap"
)

// Names of earlier releases.

// Deprecated: Use [bootstrap.DiskState].
type DataState = bootstrap.DiskState

// Deprecated: Use the values of [bootstrap.DiskState].
const (
	DataUnknown = bootstrap.DiskUnknown
	DataEmpty   = bootstrap.DiskEmpty
	DataUnborn  = bootstrap.DiskUnborn
	DataMember  = bootstrap.DiskMember
	DataDamaged = bootstrap.DiskDamaged
)

// Deprecated: Use [bootstrap.Progress].
type Progress = bootstrap.Progress

var (
	// Deprecated: Use [bootstrap.ErrTurnTaken].
	ErrTurnTaken = bootstrap.ErrTurnTaken
	// Deprecated: Use [bootstrap.ErrNoTurns].
	ErrNoTurns = bootstrap.ErrNoTurns
)

// PID returns the child's process ID. It is not valid after Done.
//
// Deprecated: End the child with [Child.Stop], not with a signal.
func (c *Child) PID() int { return c.cmd.Process.Pid }

// AfterPromotion returns ctx.
//
// Deprecated: Repeat [Client.AddLearner] while it returns [ErrUnhealthy], as it does for up to [HealthInterval] after a
// promotion.
func AfterPromotion(ctx context.Context, member string) context.Context { return ctx }
