package failover

import (
	"context"
	"errors"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

// PauseKey in the metadata of a MoveLeader request asks a follower to pause its clients' writes, because the leader is
// about to hand over. The leader would silently drop whatever is forwarded to it meanwhile (raft v3.7.0 raft.go,
// stepLeader), and a write that is lost in this way cannot safely be repeated.
//
// The follower sends the response's header once its earlier writes are over. The pause ends with the request, with a
// change of the leader, or when raft would have given the hand-over up. Any other etcd answers "not leader" at once.
const PauseKey = "muster-pause-writes"

// asksForPause reports whether a call carries PauseKey. etcd checks the caller's permission for MoveLeader before it
// says "not leader", so only those who may move the leader can pause a member.
func asksForPause(ctx context.Context, refusal error) bool {
	return errors.Is(refusal, rpctypes.ErrGRPCNotLeader) && len(metadata.ValueFromIncomingContext(ctx, PauseKey)) > 0
}

// pause makes new writes wait until it returns.
func (f *Tracker) pause(ctx context.Context) {
	m := f.member.Load()
	if m == nil {
		return
	}
	changed := m.leaderChanged()
	ctx, cancel := context.WithTimeout(ctx, m.election+2*m.heartbeat)
	defer cancel()
	f.mu.Lock()
	f.resumed = ctx.Done()
	f.mu.Unlock()
	// A write that takes longer than a heartbeat waits for a disk, and has reached the leader's log.
	for end := time.Now().Add(m.heartbeat); f.writing() && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
	if grpc.SendHeader(ctx, nil) != nil {
		return
	}
	select {
	case <-changed:
	case <-ctx.Done():
	}
}

// writing reports whether a plain write is under way. Locks and elections are not awaited, because they may last for
// ever.
func (f *Tracker) writing() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for c := range f.waiting {
		if c.kind == writeCall {
			return true
		}
	}
	return false
}

// awaitResumption returns when no pause is in force, or ctx has ended. The caller holds f.mu, which is released while it
// waits.
func (f *Tracker) awaitResumption(ctx context.Context) {
	for f.resumed != nil && ctx.Err() == nil {
		resumed := f.resumed
		f.mu.Unlock()
		select {
		case <-resumed:
		case <-ctx.Done():
		}
		f.mu.Lock()
		if f.resumed == resumed && ctx.Err() == nil {
			f.resumed = nil
		}
	}
}
