package api

import (
	"context"

	"muster/agent/internal/resumable"
)

// runToCompletion finishes an operation of a few steps even if its caller disconnects, so each step needs its own
// timeout. If the operation fails after the caller has gone, it is recorded as unfinished.
func runToCompletion[T any](caller context.Context, run *resumable.Run,
	do func(context.Context) (T, error)) (T, error) {
	out, err := do(context.WithoutCancel(caller))
	switch {
	case err == nil:
		run.Finish()
	case caller.Err() == nil:
		run.Drop()
	default:
		run.Stop()
	}
	return out, err
}
