package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// ErrReplaced reports that a recovery has put another cluster at the client's endpoints.
var ErrReplaced = errors.New("the cluster was replaced by another one")

const retryPause = 250 * time.Millisecond

// Retry repeats an attempt that a member's restart or an election has broken, for up to ClientConfig.Patience. An
// attempt that failed may have been carried out, so it must be safe to repeat.
func (c *Client) Retry(ctx context.Context, attempt func() error) error {
	err := attempt()
	for end := time.Now().Add(c.patience); transient(err) && time.Now().Before(end); {
		select {
		case <-ctx.Done():
			return err
		case <-time.After(retryPause):
		}
		switch seen, unanswered := c.ReadRevision(ctx); {
		case unanswered != nil: // there is no quorum yet
		case c.cluster != "" && seen.Cluster != c.cluster:
			return fmt.Errorf("%w: the cluster ID is now %s instead of %s", ErrReplaced, seen.Cluster, c.cluster)
		default:
			err = attempt()
		}
	}
	return err
}

// transient reports whether a request may succeed on another member, or a moment later.
func transient(err error) bool {
	// raft's errors, such as a dropped proposal, arrive with the code Unknown.
	passing := []codes.Code{codes.Unavailable, codes.DeadlineExceeded, codes.Canceled, codes.Unknown, codes.Internal}
	if known := (rpctypes.EtcdError{}); errors.As(err, &known) {
		return slices.Contains(passing, known.Code()) || errors.Is(err, rpctypes.ErrAuthOldRevision) ||
			errors.Is(err, rpctypes.Error(rpctypes.ErrGRPCNotSupportedForLearner))
	}
	s, fromGRPC := status.FromError(err)
	return fromGRPC && slices.Contains(passing, s.Code()) || errors.Is(err, context.DeadlineExceeded)
}

// retried is Retry for one request, with a time limit for each attempt.
func retried[T any](ctx context.Context, c *Client, timeout time.Duration,
	read func(context.Context) (T, error)) (answer T, err error) {
	err = c.Retry(ctx, func() (err error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		answer, err = read(ctx)
		return err
	})
	return answer, err
}
