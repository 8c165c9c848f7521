package failover

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/storage/mvcc"

	"muster/bootstrap/etcd/internal/embedded"
)

// Tracker ends the calls that wait for an answer which will not come; etcd would hold them for its request timeout.
//
// A member's proposals reach the leader in order, and are applied in order (raft v3.7.0 node.go; etcd v3.7.5
// server/etcdserver/api/rafthttp/peer.go). So a call that still waits when a later proposal of this member, the
// barrier, has been applied was lost on its way. DESIGN.md has the reasoning.
type Tracker struct {
	mu      sync.Mutex
	waiting map[*waitingCall]time.Time // when each turned to the leader
	asleep  bool                       // Run waits for wake
	wake    chan struct{}
	resumed <-chan struct{}        // closed at the end of the last pause; nil: there is none
	member  atomic.Pointer[Member] // nil before Run
}

// waitingCall is a call that depends on the leader.
type waitingCall struct {
	kind   callKind
	key    string // of a queueCall
	cancel context.CancelFunc
	ended  error // why a sweep has ended the call; under the lock of Tracker
}

// Member is what [Tracker] needs of the server.
type Member struct {
	leaderChanged func() <-chan struct{}
	// barrier proposes an entry that changes nothing, and waits until this member has applied it.
	barrier             func(context.Context) error
	hasKey              func(ctx context.Context, key string) bool
	heartbeat, election time.Duration
}

// MemberOf adapts a running server.
func MemberOf(s *etcdserver.EtcdServer) Member {
	return Member{
		leaderChanged: s.LeaderChangedNotify,
		barrier: func(ctx context.Context) error {
			// Listing alarms passes through the log, needs no permission, and works during every alarm.
			_, err := s.Alarm(ctx, &pb.AlarmRequest{Action: pb.AlarmRequest_GET})
			return err
		},
		hasKey: func(ctx context.Context, key string) bool {
			var r *mvcc.RangeResult
			var err error
			read := embedded.Attached(s, func() { r, err = s.KV().Range(ctx, []byte(key), nil, mvcc.RangeOptions{}) })
			return !read || err != nil || len(r.KVs) > 0 // unknown is not absent
		},
		heartbeat: time.Duration(s.Cfg.TickMs) * time.Millisecond,
		election:  s.Cfg.ElectionTimeout(),
	}
}

// New returns a tracker, which ends no calls until [Tracker.Run] is running.
func New() *Tracker {
	return &Tracker{waiting: map[*waitingCall]time.Time{}, wake: make(chan struct{}, 1)}
}

// add notes that a call turns to the leader now, unless ctx shows that the call is over. During a pause, all calls but
// those about leases wait here.
func (f *Tracker) add(ctx context.Context, c *waitingCall) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if c.kind != leaseCall {
		f.awaitResumption(ctx)
	}
	if ctx.Err() != nil {
		return
	}
	f.waiting[c] = time.Now()
	if f.asleep {
		f.asleep = false
		select {
		case f.wake <- struct{}{}:
		default:
		}
	}
}

// remove notes that a call waits no more. It returns the error with which a sweep has ended the call before, if any.
func (f *Tracker) remove(c *waitingCall) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.waiting, c)
	return c.ended
}

// Run sweeps after each change of the leader, and twice per election timeout while calls wait, until ctx ends.
func (f *Tracker) Run(ctx context.Context, m Member) {
	f.member.Store(&m)
	var elected time.Time
	for changed := m.leaderChanged(); ; {
		if f.fallAsleep() {
			select {
			case <-f.wake:
			case <-changed:
			case <-ctx.Done():
			}
		}
		select {
		case <-time.After(m.election / 2):
		case <-changed:
			changed, elected = m.leaderChanged(), time.Now()
		case <-ctx.Done():
			return
		}
		f.sweep(ctx, m, sweep{begun: time.Now(), elected: elected, patience: m.election}, changed)
	}
}

// fallAsleep reports whether no call waits. The next one then wakes Run.
func (f *Tracker) fallAsleep() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.asleep = len(f.waiting) == 0
	return f.asleep
}

// sweep ends the calls in doubt that two barriers overtake. It gives up when the leader changes, because a barrier may
// be lost too.
func (f *Tracker) sweep(ctx context.Context, m Member, s sweep, changed <-chan struct{}) {
	if !f.inDoubt(ctx, m, s) {
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		select {
		case <-changed:
			cancel()
		case <-ctx.Done():
		}
	}()
	if m.barrier(ctx) != nil {
		return
	}
	// Two kinds of proposals may be behind the first barrier: one whose goroutine had not reached raft yet, and one
	// that a former leader passes on to its successor.
	select {
	case <-time.After(m.heartbeat):
	case <-ctx.Done():
		return
	}
	if !f.inDoubt(ctx, m, s) || m.barrier(ctx) != nil || !f.inDoubt(ctx, m, s) {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for c, sent := range f.waiting {
		if c.ended = s.doubt(c.kind, sent); c.ended != nil {
			delete(f.waiting, c)
			c.cancel()
		}
	}
}

// inDoubt reports whether any call is in doubt. It first forgets the queueCalls whose key is written: they wait for
// other clients, and must keep their place.
func (f *Tracker) inDoubt(ctx context.Context, m Member, s sweep) (found bool) {
	var queued []*waitingCall
	f.mu.Lock()
	for c, sent := range f.waiting {
		switch {
		case s.doubt(c.kind, sent) == nil:
		case c.kind == queueCall:
			queued = append(queued, c)
		default:
			found = true
		}
	}
	f.mu.Unlock()
	for _, c := range queued {
		if m.hasKey(ctx, c.key) {
			_ = f.remove(c) // only this goroutine ends calls
		} else {
			found = true
		}
	}
	return found
}
