// Package monitor polls etcd in the background, so that the agent's loop never waits for the network. The loop says
// what to poll and reads the latest results, which package bootstrap interprets.
//
// [Cluster] reads the member list and the local member's status. [Hashes] compares the members' data.
//
// Each Run method needs its own goroutine. Only the loop may call [Cluster.SeatOffered]. The other methods are safe for
// concurrent use.
package monitor

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"muster/agent/internal/wake"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// Polling intervals. A read of the member list costs a round of messages between all voters, so a voter whose status is
// unchanged reads the list half as often as its status.
const (
	pollRetry   = 150 * time.Millisecond // until the member list has been read
	pollMember  = 2 * time.Second        // status of the local member
	pollList    = 2 * pollMember         // member list, while the local status is unchanged
	pollStandby = 5 * time.Second        // without a local member, each poll crosses the network
)

// Reading is the result of polling. A zero time means that the corresponding read has not succeeded.
type Reading struct {
	ListAt    time.Time // when the member list was requested
	ClusterID string
	Members   []etcd.Member
	Keys      bootstrap.Keys
	Fenced    bool      // the write fence was up before Keys was read
	LocalAt   time.Time // when the local member's status was requested
	Local     etcd.Status
	FailedAt  time.Time // when the member list was last requested in vain
}

// Cluster polls the member list and the local member's status, with a timeout on each request. After a failed read it
// retains the last good list, whose age the decision takes into account.
type Cluster struct {
	mu     sync.Mutex
	target Target
	dialed Target // the target of the open connections; zero if there are none
	last   Reading
	seen   Revision
	abort  context.CancelFunc // cancels the poll in progress

	reached map[string]int64 // by cluster ID: the revision that the next read must reach
	rewind  bootstrap.Rewind

	database    bootstrap.Database
	lock        RolloutLock
	watchesLock bool

	Refresh wake.Signal // send to have the member list read at once
	Changed wake.Signal // fires when the reading has changed
	Hashes  *Hashes     // fires Changed too
	offered string      // the last argument of SeatOffered; owned by the loop

	// Owned by Run:
	client  *etcd.Client
	since   time.Time // when client was dialed
	board   string    // this board's ID
	attempt int       // counts failovers to other members; see Target.subset
}

// NoSpace reports whether the local member shows a NOSPACE alarm, which may be the write fence.
func (r Reading) NoSpace() bool {
	return slices.ContainsFunc(r.Local.Errors, func(e string) bool { return strings.Contains(e, "NOSPACE") })
}

// NewCluster returns a monitor without a target. board is this board's ID.
func NewCluster(board string) *Cluster {
	changed := wake.New()
	return &Cluster{board: board, Refresh: wake.New(), Changed: changed, Hashes: newHashes(changed),
		reached: map[string]int64{}}
}

// SetTarget sets the members to poll and the facts to read.
func (c *Cluster) SetTarget(t Target) {
	c.mu.Lock()
	// A change among members that are not connected needs no new poll.
	same := c.target.Equal(t) || c.dialed.within(c.target) && c.dialed.within(t)
	c.target = t
	if !same && c.abort != nil {
		// The poll may be using a connection from an address that is gone.
		c.abort()
	}
	c.mu.Unlock()
	if !same {
		c.Refresh.Send()
	}
}

// Target returns the current target.
func (c *Cluster) Target() Target {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.target
}

// Read returns the latest reading.
func (c *Cluster) Read() Reading {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last
}

// Run polls until ctx ends.
func (c *Cluster) Run(ctx context.Context) {
	defer c.disconnect()
	timer := time.NewTimer(0)
	defer timer.Stop()
	force := true    // read the list even if the local status is unchanged
	var polled int64 // the revision at the last poll
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.Refresh:
			force = true
		case <-timer.C:
		}
		c.mu.Lock()
		t := c.target
		round, abort := context.WithCancel(ctx)
		c.abort = abort
		c.mu.Unlock()
		if len(t.Endpoints) == 0 && t.Local == "" {
			abort()
			c.publish(Reading{FailedAt: time.Now()})
			timer.Reset(pollStandby)
			continue
		}
		r, skipped := c.poll(round, t, force)
		c.publish(r)
		next := time.Now().Add(pollStandby)
		if force = r.ListAt.IsZero() && !skipped; !force {
			// The revision comes first: after a start, clients soon write past the revisions that were lost.
			c.readRevision(round, t, r)
			c.readRolloutLock(round, t)
			if revision := c.Revision().Number; t.Local == "" && revision != polled {
				polled = revision
				c.followRevision(round, t, next)
			}
		}
		abort()
		switch {
		case force:
			pause, _ := t.retries()
			timer.Reset(pause)
		case t.Local != "":
			timer.Reset(pollMember)
		default:
			timer.Reset(time.Until(next))
		}
	}
}

// Record publishes a member list that the caller read at the given time, unless a newer one is known.
func (c *Cluster) Record(list etcd.MemberList, at time.Time) {
	r := c.Read()
	if !at.After(r.ListAt) {
		return
	}
	r.ListAt, r.ClusterID, r.Members = at, list.ClusterID, list.Members
	// These were read with the older list.
	r.Keys, r.Fenced = bootstrap.KeysUnknown, false
	c.publish(r)
}

// SameMembers reports whether two member lists are equal, including their order and URLs.
func SameMembers(a, b []etcd.Member) bool {
	return slices.EqualFunc(a, b, func(x, y etcd.Member) bool {
		return x.Member == y.Member && slices.Equal(x.PeerURLs, y.PeerURLs) && slices.Equal(x.ClientURLs, y.ClientURLs)
	})
}

// SeatOffered triggers a read of the member list when the leader's agent offers this board a new seat, because a
// standby polls seldom. seat is the offered member's ID, or "".
func (c *Cluster) SeatOffered(seat string) {
	if seat != c.offered && seat != "" {
		c.Refresh.Send()
	}
	c.offered = seat
}

// connect ensures that the client is connected to members of t, and reports success.
func (c *Cluster) connect(t Target) bool {
	if c.client != nil && c.dialed.within(t) {
		return true
	}
	c.disconnect()
	subset := t.subset(c.board, c.attempt)
	client, err := etcd.Dial(subset.Client())
	if err != nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.client, c.since, c.dialed = client, time.Now(), subset
	return true
}

func (c *Cluster) disconnect() {
	if c.client == nil {
		return
	}
	c.client.Close()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.client, c.dialed = nil, Target{}
}

// poll reads the local member's status and the member list. Unless force is set, it skips the list while the last one
// is recent and the local status is unchanged.
func (c *Cluster) poll(ctx context.Context, t Target, force bool) (r Reading, skipped bool) {
	if !c.connect(t) {
		return Reading{FailedAt: time.Now()}, false
	}
	before := c.Read()
	// Take the time before the request, so that an answer never seems newer than it is.
	asked := time.Now()
	if t.Local != "" {
		if s, err := c.client.Status(ctx, t.Local); err == nil {
			r.LocalAt, r.Local = asked, s
		} else if ctx.Err() != nil && c.Target().Local == t.Local {
			// SetTarget cancelled the request, so the local member has not failed to answer. The next poll follows at once.
			r.LocalAt, r.Local = before.LocalAt, before.Local
		}
		// Publish now: without a quorum, reading the list blocks until its timeout.
		c.publish(r)
	}
	asked = time.Now()
	if !force && !t.Keys && before.ListAt.After(asked.Add(-pollList)) && sameVoter(before, r) {
		return r, true
	}
	list, err := c.client.Members(ctx)
	if err != nil || list.ClusterID != t.Cluster {
		r.FailedAt = asked
		if _, patience := t.retries(); time.Since(c.since) > patience {
			c.disconnect() // fail over to other members
			c.attempt++
		}
		return r, false
	}
	r.ListAt, r.ClusterID, r.Members = asked, list.ClusterID, list.Members
	if t.Keys {
		r.Fenced, r.Keys = readKeys(ctx, c.client, t.Fence)
	}
	return r, false
}

// sameVoter reports whether both readings show the same voter, with the same leader and term and without errors.
func sameVoter(before, r Reading) bool {
	was, is := before.Local, r.Local
	return !before.LocalAt.IsZero() && !r.LocalAt.IsZero() && !is.Learner && is.Leader != "" && len(is.Errors) == 0 &&
		is.MemberID == was.MemberID && is.Leader == was.Leader && is.Term == was.Term && !was.Learner &&
		len(was.Errors) == 0
}

// readKeys finds out whether any key was ever written: an unwritten store has revision 1 (etcd v3.7.5
// server/storage/mvcc/kvstore.go). It reads the fence first, so that no write can follow the revision of a fenced
// cluster.
func readKeys(ctx context.Context, c *etcd.Client, fence bool) (fenced bool, keys bootstrap.Keys) {
	if fence {
		var err error
		if fenced, err = c.Fenced(ctx); err != nil {
			return false, bootstrap.KeysUnknown
		}
	}
	revision, err := c.Revision(ctx)
	switch {
	case err != nil:
		return false, bootstrap.KeysUnknown
	case revision == 1:
		return fenced, bootstrap.KeysNone
	}
	return fenced, bootstrap.KeysSome
}

// publish stores a reading, retaining the newest member list, and signals Changed if the reading differs.
func (c *Cluster) publish(r Reading) {
	c.mu.Lock()
	old := c.last
	if r.ListAt.Before(old.ListAt) {
		// The list was not read, or Record has stored a newer one.
		r.ListAt, r.ClusterID, r.Members, r.Keys, r.Fenced = old.ListAt, old.ClusterID, old.Members, old.Keys,
			old.Fenced
	}
	if r.FailedAt.IsZero() {
		r.FailedAt = old.FailedAt
	}
	c.last = r
	c.mu.Unlock()
	if old.ListAt.IsZero() != r.ListAt.IsZero() || old.LocalAt.IsZero() != r.LocalAt.IsZero() ||
		old.Keys != r.Keys || old.Fenced != r.Fenced || old.Local.Leader != r.Local.Leader ||
		old.Local.Learner != r.Local.Learner || old.Local.Downgrading != r.Local.Downgrading ||
		old.Local.Alarms != r.Local.Alarms || old.Local.AlarmOf != r.Local.AlarmOf ||
		!SameMembers(old.Members, r.Members) {
		c.Changed.Send()
	}
}
