package etcd

import (
	"context"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/membershippb"
	"go.etcd.io/etcd/pkg/v3/wait"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"
)

const (
	// publishLook is how often a server is looked at that has a leader and is not ready yet.
	publishLook = 20 * time.Millisecond
	// publishTicks is how many heartbeats the first proposal may take. It costs two disk writes in sequence.
	publishTicks = 3
	// earlyRequests exceeds the number of request IDs that a server draws before StartEtcd returns.
	earlyRequests = 64
)

// repeatPublish proposes a starting member's name and client URLs again when the first proposal may be lost. A server
// serves clients only once it has applied that entry, and repeats it only after its request timeout of 7 s or more
// (etcd v3.7.3 server/etcdserver/server.go, publishV3). A new member never applies the entry if it arrives inside the
// leader's database; a leader that dies or hands over drops it.
//
// The copy has the ID of the pending request, so whichever is applied first makes the server ready. Applying both does
// no harm, and readiness still proves that the member has caught up with a quorum.
func repeatPublish(ctx context.Context, s *etcdserver.EtcdServer, lg *zap.Logger) {
	log, err := raftLogOf(s)
	var requests *wait.Wait
	if err == nil {
		requests, err = serverField[wait.Wait](s, "w")
	}
	if err != nil {
		lg.Warn("this member may serve clients some seconds late", zap.Error(err))
		return
	}
	w := publishWatch{first: publishTicks * time.Duration(s.Cfg.TickMs) * time.Millisecond, most: s.Cfg.ReqTimeout()}
	for oldest := s.NextRequestID() - earlyRequests; awaitLook(ctx, s); {
		l := publishState{leader: s.Lead(), applied: closed(s.ApplyWaitCommit())}
		l.first, _ = log.storage.FirstIndex() // MemoryStorage never fails here
		l.last, _ = log.storage.LastIndex()
		// Any other pending request, such as an alarm, must not get the copy's answer.
		if ids := pendingRequests(*requests, oldest, s.NextRequestID()); len(ids) > 0 {
			if oldest = ids[0]; len(ids) == 1 {
				l.request = ids[0]
			}
		}
		if !w.due(time.Now(), l) || closed(s.ReadyNotify()) {
			continue
		}
		entry, err := proto.Marshal(&pb.InternalRaftRequest{Header: &pb.RequestHeader{ID: l.request},
			ClusterMemberAttrSet: &membershippb.ClusterMemberAttrSetRequest{Member_ID: uint64(s.MemberID()),
				MemberAttributes: &membershippb.Attributes{Name: s.Cfg.Name,
					ClientUrls: s.Cfg.ClientURLs.StringSlice()}}})
		if err == nil {
			// Without a leader the call would block.
			limited, cancel := context.WithTimeout(ctx, w.first)
			err = log.node.Propose(limited, entry)
			cancel()
		}
		lg.Info("the member's attributes were proposed again", zap.Error(err))
	}
}

// awaitLook waits for the next look, longer while there is no leader. It returns false once the server is ready or
// stops.
func awaitLook(ctx context.Context, s *etcdserver.EtcdServer) bool {
	pause := publishLook
	if s.Lead() == 0 {
		pause = pollEvery
	}
	select {
	case <-time.After(pause):
		return true
	case <-s.LeaderChangedNotify():
		return true
	case <-s.ReadyNotify():
	case <-s.StoppingNotify():
	case <-ctx.Done():
	}
	return false
}

// pendingRequests returns the IDs in [from, to) whose result the server waits for. A server counts its IDs up by one.
func pendingRequests(requests wait.Wait, from, to uint64) (ids []uint64) {
	for id := from; id < to; id++ {
		if requests.IsRegistered(id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// publishState is one look at a server that is not ready.
type publishState struct {
	request     uint64 // the only pending request; 0: none, or several
	leader      uint64
	first, last uint64 // indexes of the raft log
	applied     bool   // all that is committed is applied
}

// publishWatch decides when to propose again: at once after a new leader or a received database, and otherwise after
// pauses that double, until they are as long as etcd's own.
type publishWatch struct {
	first, most time.Duration // bounds of the pause

	before publishState
	lost   bool
	pause  time.Duration
	since  time.Time
}

func (w *publishWatch) due(now time.Time, l publishState) bool {
	if l.leader == 0 {
		return false
	}
	before := w.before
	switch w.before = l; {
	case before.leader == 0:
		w.pause, w.since = w.first, now
	case l.leader != before.leader, l.first > before.last+1:
		w.lost = true
	}
	switch {
	case l.request == 0 || l.request != before.request:
		// The publish is unregistered only for an instant, so a request that is alone twice is the publish.
		return false
	case !l.applied:
		// The entry may be among those still to be applied.
		return false
	case w.lost:
		w.lost, w.pause = false, w.first
	case w.pause < w.most && now.Sub(w.since) >= w.pause:
		w.pause *= 2
	default:
		return false
	}
	w.since = now
	return true
}
