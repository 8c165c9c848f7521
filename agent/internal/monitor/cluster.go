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

// How often the cluster is read: quickly until it has answered once, then
// slowly; a standby asks a member over the network and asks seldom. The list takes
// a round of messages between all voters: one whose member tells nothing new reads
// it half as often as it asks that member.
const (
	pollRetry   = 150 * time.Millisecond
	pollMember  = 2 * time.Second
	pollList    = 2 * pollMember
	pollStandby = 5 * time.Second
)

// Reading is what one round found. Zero times mean that the read failed.
type Reading struct {
	ListAt    time.Time
	ClusterID string
	Members   []etcd.Member
	Keys      bootstrap.Keys
	Fenced    bool // writes were refused before keys was read
	LocalAt   time.Time
	Local     etcd.Status
}

// NoSpace reports whether this board's member tells of an alarm for lack of space: it may
// be the fence.
func (r Reading) NoSpace() bool {
	return slices.ContainsFunc(r.Local.Errors, func(e string) bool { return strings.Contains(e, "NOSPACE") })
}

// Cluster reads the member list and this board's own member, beside the loop and
// bounded, again and again. It keeps the last good list: its age is a fact.
type Cluster struct {
	mu     sync.Mutex
	target Target
	dialed Target // what the connections are for; zero: there are none
	last   Reading
	abort  context.CancelFunc // ends the round under way

	Refresh wake.Signal // the target changed
	Changed wake.Signal // something was read that differs
	offered string      // the seat that a steward's badge shows for this board; the loop's

	// Owned by run:
	client  *etcd.Client
	since   time.Time // when it was made
	board   string    // the ID of this one
	attempt int
}

func NewCluster(board string) *Cluster {
	return &Cluster{board: board, Refresh: wake.New(), Changed: wake.New()}
}

// SetTarget sets what is read.
func (c *Cluster) SetTarget(t Target) {
	c.mu.Lock()
	// Members that are new, or not asked anyway, are no reason to begin again.
	same := c.target.Equal(t) || c.dialed.within(t)
	c.target = t
	if !same && c.abort != nil {
		// It may ask over a connection from an address that is gone.
		c.abort()
	}
	c.mu.Unlock()
	if !same {
		c.Refresh.Send()
	}
}

func (c *Cluster) Target() Target {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.target
}

func (c *Cluster) Read() Reading {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last
}

// Run reads until ctx ends.
func (c *Cluster) Run(ctx context.Context) {
	defer c.disconnect()
	timer := time.NewTimer(0)
	defer timer.Stop()
	force := true // the list is to be read whatever this board's member says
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
			c.publish(Reading{})
			timer.Reset(pollStandby)
			continue
		}
		r, skipped := c.poll(round, t, force)
		abort()
		c.publish(r)
		force = r.ListAt.IsZero() && !skipped
		switch {
		case force:
			timer.Reset(pollRetry)
		case t.Local != "":
			timer.Reset(pollMember)
		default:
			timer.Reset(pollStandby)
		}
	}
}

// connect makes sure that there are connections to members of a target.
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

// poll asks this board's member, and the cluster unless it may rest: then it is
// quiet.
func (c *Cluster) poll(ctx context.Context, t Target, force bool) (r Reading, skipped bool) {
	if !c.connect(t) {
		return Reading{}, false
	}
	before := c.Read()
	// The age of an answer counts from before the question.
	asked := time.Now()
	if t.Local != "" {
		if s, err := c.client.Status(ctx, t.Local); err == nil {
			r.LocalAt, r.Local = asked, s
		}
		// At once: without a quorum the list takes its whole time to fail.
		c.publish(r)
	}
	asked = time.Now()
	if !force && !t.Keys && before.ListAt.After(asked.Add(-pollList)) && sameVoter(before, r) {
		return r, true
	}
	list, err := c.client.Members(ctx)
	if err != nil || list.ClusterID != t.Cluster {
		if time.Since(c.since) > pollMember {
			c.disconnect() // others may answer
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

// sameVoter reports whether this board's member answers as before: it votes, follows the
// same leader or leads, and has nothing to complain of.
func sameVoter(before, r Reading) bool {
	was, is := before.Local, r.Local
	return !before.LocalAt.IsZero() && !r.LocalAt.IsZero() && !is.Learner && is.Leader != "" && len(is.Errors) == 0 &&
		is.MemberID == was.MemberID && is.Leader == was.Leader && is.Term == was.Term && !was.Learner &&
		len(was.Errors) == 0
}

// readKeys tells whether any key was ever written: the revision of a store that
// nobody wrote to is 1 (etcd v3.7.3 server/storage/mvcc/kvstore.go). The fence is
// read first, so that a later write cannot have come between.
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

// Record publishes a list that was read elsewhere.
func (c *Cluster) Record(list etcd.MemberList, at time.Time) {
	r := c.Read()
	if !at.After(r.ListAt) {
		return
	}
	r.ListAt, r.ClusterID, r.Members = at, list.ClusterID, list.Members
	// Those are of an earlier question.
	r.Keys, r.Fenced = bootstrap.KeysUnknown, false
	c.publish(r)
}

// publish keeps the last good list and wakes the loop if something is new.
func (c *Cluster) publish(r Reading) {
	c.mu.Lock()
	old := c.last
	if r.ListAt.Before(old.ListAt) {
		// Not read, or asked before one that was read elsewhere.
		r.ListAt, r.ClusterID, r.Members, r.Keys, r.Fenced = old.ListAt, old.ClusterID, old.Members, old.Keys,
			old.Fenced
	}
	c.last = r
	c.mu.Unlock()
	if old.ListAt.IsZero() != r.ListAt.IsZero() || old.LocalAt.IsZero() != r.LocalAt.IsZero() ||
		old.Keys != r.Keys || old.Fenced != r.Fenced || old.Local.Leader != r.Local.Leader ||
		old.Local.Learner != r.Local.Learner ||
		old.Local.Alarms != r.Local.Alarms || old.Local.AlarmOf != r.Local.AlarmOf ||
		!SameMembers(old.Members, r.Members) {
		c.Changed.Send()
	}
}

func SameMembers(a, b []etcd.Member) bool {
	return slices.EqualFunc(a, b, func(x, y etcd.Member) bool {
		return x.Member == y.Member && slices.Equal(x.PeerURLs, y.PeerURLs) && slices.Equal(x.ClientURLs, y.ClientURLs)
	})
}

// SeatOffered has the list read at once when a new seat is offered to this board: a standby reads it seldom otherwise.
func (c *Cluster) SeatOffered(seat string) {
	if seat != c.offered && seat != "" {
		c.Refresh.Send()
	}
	c.offered = seat
}
