package etcd

import (
	"context"
	"errors"
	"fmt"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"google.golang.org/grpc/codes"

	"muster/bootstrap"
)

// HealthInterval is how long etcd wants voters to have been connected before it adds a member.
const HealthInterval = etcdserver.HealthInterval

// Refusals of a cluster: nothing was changed. After any other error of a call
// that changes something it is not known whether it did; Members tells.
var (
	// ErrPeerURLTaken: another member has that peer URL.
	ErrPeerURLTaken = errors.New("the peer URL is already used by another member")
	// ErrNotInSync: the learner lacks more than a tenth of the leader's log.
	ErrNotInSync = errors.New("the learner is not in sync")
	// ErrUnhealthy: the change could cost the quorum now, since members are down,
	// not started, or connected for less than 5 s (etcd v3.7.5
	// server/etcdserver/server.go, HealthInterval). Try again later.
	ErrUnhealthy = errors.New("the cluster is not healthy enough")
	// ErrTooManyLearners: there is a learner already.
	ErrTooManyLearners = errors.New("too many learners")
	// ErrNotLeader: leadership is another member's by now.
	ErrNotLeader = errors.New("the member is not the leader")
	// ErrNoSuchMember: no member has that ID, or one that had it was removed.
	ErrNoSuchMember = errors.New("no such member")
)

// refusals are etcd's words for them. A refused promotion of a learner that was
// never started is "not enough started members" too.
var refusals = []struct{ etcd, ours error }{
	{rpctypes.ErrPeerURLExist, ErrPeerURLTaken},
	{rpctypes.ErrMemberLearnerNotReady, ErrNotInSync},
	{rpctypes.ErrUnhealthy, ErrUnhealthy},
	{rpctypes.ErrMemberNotEnoughStarted, ErrUnhealthy},
	{rpctypes.ErrTooManyLearners, ErrTooManyLearners},
	{rpctypes.ErrMemberNotFound, ErrNoSuchMember},
	{rpctypes.ErrNotLeader, ErrNotLeader},
}

// refusal turns an error of etcd into one of ours, if there is one.
func refusal(err error) error {
	for _, r := range refusals {
		if errors.Is(err, r.etcd) {
			return r.ours
		}
	}
	return err
}

// RefusalReason returns etcd's own words if it has answered a call with an error. It returns "" for a timeout or a
// missing leader, which say nothing about the call.
func RefusalReason(err error) string {
	answer, ok := errors.AsType[rpctypes.EtcdError](err)
	if !ok || answer.Code() == codes.Unavailable || answer.Code() == codes.DeadlineExceeded {
		return ""
	}
	return answer.Error()
}

// AddLearner adds a member that does not vote yet and returns its ID, which etcd
// makes of the URL and the second in which it is added. The same URL added twice
// within one second, with a removal between, yields [ErrNoSuchMember].
func (c *Client) AddLearner(ctx context.Context, peerURL string) (id string, err error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	r, err := c.c.MemberAddAsLearner(ctx, []string{peerURL})
	if err != nil {
		return "", fmt.Errorf("cannot add learner at %s: %w", peerURL, refusal(err))
	}
	return bootstrap.FormatID(r.Member.GetID()), nil
}

// Promote makes a learner a voter. The answer is quicker and clearer from the
// leader: a follower asks it again and again until the time is over, unless the
// leader says that the learner is not in sync or not one. With access control, only the leader succeeds.
func (c *Client) Promote(ctx context.Context, id string) error {
	return c.change(ctx, "promote", id, func(ctx context.Context, n uint64) error {
		_, err := c.c.MemberPromote(ctx, n)
		return err
	})
}

// Remove removes a member. Its server ends by itself when it hears of it.
func (c *Client) Remove(ctx context.Context, id string) error {
	return c.change(ctx, "remove", id, func(ctx context.Context, n uint64) error {
		_, err := c.c.MemberRemove(ctx, n)
		return err
	})
}

// UpdatePeerURL tells the cluster where a member is now. The same URL again is
// no error.
func (c *Client) UpdatePeerURL(ctx context.Context, id, peerURL string) error {
	return c.change(ctx, "update peer url of", id, func(ctx context.Context, n uint64) error {
		_, err := c.c.MemberUpdate(ctx, n, []string{peerURL})
		return err
	})
}

func (c *Client) change(ctx context.Context, what, id string, call func(context.Context, uint64) error) error {
	n, err := parseID(id)
	if err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	if err := call(ctx, n); err != nil {
		return fmt.Errorf("cannot %s member %s: %w", what, id, refusal(err))
	}
	return nil
}

// Revision is the store's revision by a linearizable read. It is 1 as long as no
// key was ever written; changes of the membership and alarms do not raise it.
func (c *Client) Revision(ctx context.Context) (int64, error) {
	seen, err := c.ReadRevision(ctx)
	return seen.Revision, err
}

// ReadRevision is Revision with the ID of the cluster that answered.
func (c *Client) ReadRevision(ctx context.Context) (bootstrap.RevisionRead, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	// Any key will do; the revision is in the header.
	r, err := c.c.Get(ctx, "revision", clientv3.WithCountOnly())
	if err != nil {
		return bootstrap.RevisionRead{}, fmt.Errorf("cannot read the cluster's revision: %w", err)
	}
	return bootstrap.RevisionRead{Revision: r.Header.GetRevision(),
		Cluster: bootstrap.FormatID(r.Header.GetClusterId())}, nil
}
