package agent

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
	watchSoon    = 150 * time.Millisecond
	watchMember  = 2 * time.Second
	watchList    = 2 * watchMember
	watchStandby = 5 * time.Second
)

// reading is what one round found. Zero times mean that the read failed.
type reading struct {
	listAt    time.Time
	clusterID string
	members   []etcd.Member
	keys      bootstrap.Keys
	fenced    bool // writes were refused before keys was read
	localAt   time.Time
	local     etcd.Status
}

// alarmed reports whether this board's member tells of an alarm for lack of space: it may
// be the fence.
func (r reading) alarmed() bool {
	return slices.ContainsFunc(r.local.Errors, func(e string) bool { return strings.Contains(e, "NOSPACE") })
}

// watch reads the member list and this board's own member, beside the loop and
// bounded, again and again. It keeps the last good list: its age is a fact.
type watch struct {
	mu     sync.Mutex
	target target
	dialed target // what the connections are for; zero: there are none
	last   reading
	abort  context.CancelFunc // ends the round under way

	kick    wake.Signal // the target changed
	changed wake.Signal // something was read that differs
	offered string      // the seat that a steward's badge shows for this board; the loop's

	// Owned by run:
	client *etcd.Client
	since  time.Time // when it was made
	board  string    // the ID of this one
	turn   int
}

func newWatch(board string) *watch {
	return &watch{board: board, kick: wake.New(), changed: wake.New()}
}

// aim sets what is read.
func (w *watch) aim(t target) {
	w.mu.Lock()
	// Members that are new, or not asked anyway, are no reason to begin again.
	same := w.target.equal(t) || w.dialed.within(t)
	w.target = t
	if !same && w.abort != nil {
		// It may ask over a connection from an address that is gone.
		w.abort()
	}
	w.mu.Unlock()
	if !same {
		w.kick.Send()
	}
}

func (w *watch) aimed() target {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.target
}

func (w *watch) read() reading {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.last
}

// run reads until ctx ends.
func (w *watch) run(ctx context.Context) {
	defer w.hangUp()
	timer := time.NewTimer(0)
	defer timer.Stop()
	now := true // the list is to be read whatever this board's member says
	for {
		select {
		case <-ctx.Done():
			return
		case <-w.kick:
			now = true
		case <-timer.C:
		}
		w.mu.Lock()
		t := w.target
		round, abort := context.WithCancel(ctx)
		w.abort = abort
		w.mu.Unlock()
		if len(t.endpoints) == 0 && t.local == "" {
			abort()
			w.publish(reading{})
			timer.Reset(watchStandby)
			continue
		}
		r, quiet := w.round(round, t, now)
		abort()
		w.publish(r)
		now = r.listAt.IsZero() && !quiet
		switch {
		case now:
			timer.Reset(watchSoon)
		case t.local != "":
			timer.Reset(watchMember)
		default:
			timer.Reset(watchStandby)
		}
	}
}

// connect makes sure that there are connections to members of a target.
func (w *watch) connect(t target) bool {
	if w.client != nil && w.dialed.within(t) {
		return true
	}
	w.hangUp()
	few := t.few(w.board, w.turn)
	c, err := etcd.Dial(few.client())
	if err != nil {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.client, w.since, w.dialed = c, time.Now(), few
	return true
}

func (w *watch) hangUp() {
	if w.client == nil {
		return
	}
	w.client.Close()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.client, w.dialed = nil, target{}
}

// round asks this board's member, and the cluster unless it may rest: then it is
// quiet.
func (w *watch) round(ctx context.Context, t target, now bool) (r reading, quiet bool) {
	if !w.connect(t) {
		return reading{}, false
	}
	before := w.read()
	// The age of an answer counts from before the question.
	asked := time.Now()
	if t.local != "" {
		if s, err := w.client.Status(ctx, t.local); err == nil {
			r.localAt, r.local = asked, s
		}
		// At once: without a quorum the list takes its whole time to fail.
		w.publish(r)
	}
	asked = time.Now()
	if !now && !t.keys && before.listAt.After(asked.Add(-watchList)) && sameVoter(before, r) {
		return r, true
	}
	list, err := w.client.Members(ctx)
	if err != nil || list.ClusterID != t.cluster {
		if time.Since(w.since) > watchMember {
			w.hangUp() // others may answer
			w.turn++
		}
		return r, false
	}
	r.listAt, r.clusterID, r.members = asked, list.ClusterID, list.Members
	if t.keys {
		r.fenced, r.keys = readKeys(ctx, w.client, t.fence)
	}
	return r, false
}

// sameVoter reports whether this board's member answers as before: it votes, follows the
// same leader or leads, and has nothing to complain of.
func sameVoter(before, r reading) bool {
	was, is := before.local, r.local
	return !before.localAt.IsZero() && !r.localAt.IsZero() && !is.Learner && is.Leader != "" && len(is.Errors) == 0 &&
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

// take publishes a list that was read elsewhere.
func (w *watch) take(list etcd.MemberList, at time.Time) {
	r := w.read()
	if !at.After(r.listAt) {
		return
	}
	r.listAt, r.clusterID, r.members = at, list.ClusterID, list.Members
	// Those are of an earlier question.
	r.keys, r.fenced = bootstrap.KeysUnknown, false
	w.publish(r)
}

// publish keeps the last good list and wakes the loop if something is new.
func (w *watch) publish(r reading) {
	w.mu.Lock()
	old := w.last
	if r.listAt.Before(old.listAt) {
		// Not read, or asked before one that was read elsewhere.
		r.listAt, r.clusterID, r.members, r.keys, r.fenced = old.listAt, old.clusterID, old.members, old.keys,
			old.fenced
	}
	w.last = r
	w.mu.Unlock()
	if old.listAt.IsZero() != r.listAt.IsZero() || old.localAt.IsZero() != r.localAt.IsZero() ||
		old.keys != r.keys || old.fenced != r.fenced || old.local.Leader != r.local.Leader ||
		old.local.Learner != r.local.Learner ||
		old.local.Alarms != r.local.Alarms || old.local.AlarmOf != r.local.AlarmOf ||
		!sameMembers(old.members, r.members) {
		w.changed.Send()
	}
}

func sameMembers(a, b []etcd.Member) bool {
	return slices.EqualFunc(a, b, func(x, y etcd.Member) bool {
		return x.Member == y.Member && slices.Equal(x.PeerURLs, y.PeerURLs) && slices.Equal(x.ClientURLs, y.ClientURLs)
	})
}

// offer has the list read at once when a new seat is offered to this board: a standby reads it seldom otherwise.
func (w *watch) offer(seat string) {
	if seat != w.offered && seat != "" {
		w.kick.Send()
	}
	w.offered = seat
}
