package etcd

import (
	"context"
	"math"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"

	"muster/bootstrap/etcd/internal/embedded"
)

// largestAnnouncement is generous for a name and a URL. Larger entries are not worth decoding.
const largestAnnouncement = 1024

// announcementRepeater lets a new member serve clients without waiting for etcd's request timeout of 7 s.
//
// A starting member proposes an entry with its name and client URL, and is ready once it has applied that entry. The
// leader often applies it first, and then includes it in the database that it sends. The member never sees the entry,
// and waits in vain (etcd v3.7.5 server/etcdserver/server.go, publishV3). So the leader proposes the same entry again.
// It changes nothing, and ends the wait.
//
// Only learners get this help. A voter may be restarting at another address, and its old announcement could overwrite
// the new one.
type announcementRepeater struct {
	log      embedded.RaftLog
	repeated uint64 // the learner that was helped last; there is one at a time
}

func (a *announcementRepeater) poll(ctx context.Context, s *etcdserver.EtcdServer) {
	if a.log.Transfers.Load() == 0 {
		return
	}
	leader, peers := leaderView(s)
	for id, p := range peers {
		if !p.IsLearner || p.State != tracker.StateReplicate || id == a.repeated {
			continue
		}
		a.repeated = id
		if data := lastAnnouncement(a.log.Between(0, math.MaxUint64), id); data != nil {
			// If this fails, the learner repeats the announcement itself after its timeout.
			go s.Process(ctx, &raftpb.Message{Type: raftpb.MsgProp.Enum(), From: &leader, To: &leader,
				Entries: []*raftpb.Entry{{Data: data}}})
		}
	}
}

// lastAnnouncement returns the data of the newest entry in which a member announces itself, or nil.
func lastAnnouncement(entries []*raftpb.Entry, member uint64) []byte {
	for _, e := range slices.Backward(entries) {
		if e.GetType() != raftpb.EntryNormal || len(e.GetData()) > largestAnnouncement {
			continue
		}
		var request pb.InternalRaftRequest
		if proto.Unmarshal(e.GetData(), &request) == nil && request.GetClusterMemberAttrSet().GetMember_ID() == member {
			return e.GetData()
		}
	}
	return nil
}
