// Package poll provides the loop with which a command checks a condition repeatedly until its context ends.
package poll

import (
	"context"
	"time"
)

// Often is how often a command that waits asks the agent.
const Often = 200 * time.Millisecond

// Every runs the body of a range loop at once, and then at each interval until ctx ends.
func Every(ctx context.Context, interval time.Duration) func(func() bool) {
	return func(body func() bool) {
		for tick := time.Tick(interval); body(); {
			select {
			case <-tick:
			case <-ctx.Done():
			}
			if ctx.Err() != nil {
				return
			}
		}
	}
}
