package control

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// ErrLost says that a board may have accepted a request for a change, but its answer has not arrived.
var ErrLost = errors.New("the connection was lost")

const (
	// gapPatience is how long a client waits for its board after the connection was lost. It allows for a router's
	// restart, and for the growing pauses between ssh logins.
	gapPatience = 5 * time.Minute
	// gapPause is the time between two attempts. The transport decides how often it logs in to an ssh host.
	gapPause = time.Second
)

// sameBoard is a context key. It marks a request that no other board may answer.
type sameBoard struct{}

// AcrossGaps calls try until it succeeds or fails for another reason than the connection, or until the board has been
// unreachable for some minutes. All requests with try's context go to the board that gets the command's changes. They
// must be safe to repeat, because a request may arrive although its response does not. try is called only once on the
// control socket, and if no board has answered the command yet.
func (c *Client) AcrossGaps(ctx context.Context, try func(context.Context) error) error {
	return c.resume(ctx, func() int64 { return 0 }, try)
}

// resume is AcrossGaps for work that takes long. Whenever progress has grown, the next failure begins a new gap.
func (c *Client) resume(ctx context.Context, progress func() int64, try func(context.Context) error) error {
	ctx = context.WithValue(ctx, sameBoard{}, true)
	var gapBegan time.Time
	for {
		before := progress()
		err := try(ctx)
		if ctx.Err() != nil || !isGap(err) || c.fleet == nil || c.fleet.Target().ID == "" {
			return err
		}
		if gapBegan.IsZero() || progress() > before {
			gapBegan = time.Now()
			c.note(fmt.Sprintf("%v. Trying to resume for up to %s", err, Span(gapPatience)))
		}
		if time.Since(gapBegan) >= gapPatience {
			return fmt.Errorf("gave up after %s without a connection: %w", Span(gapPatience), err)
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(gapPause):
		}
	}
}

func isGap(err error) bool {
	return errors.Is(err, ErrLost) || errors.Is(err, ErrNoAgent) || errors.Is(err, context.DeadlineExceeded)
}
