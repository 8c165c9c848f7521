package etcd

import (
	"context"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/membershippb"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// repeatAnnouncement lets a starting member serve clients without waiting for etcd's request timeout of 7 s.
//
// A starting member proposes an entry with its name and client URL, and is ready once it has applied that entry (etcd
// v3.7.5 server/etcdserver/server.go, publishV3). A member that needs the leader's database often never sees the entry.
// Either the database already contains it, or loading the database closes the connection that carries the proposal. So
// the member proposes the same entry again, at growing intervals, until it is ready or etcd itself repeats it.
func repeatAnnouncement(ctx context.Context, s *etcdserver.EtcdServer) {
	ctx, cancel := context.WithTimeout(ctx, s.Cfg.ReqTimeout())
	defer cancel()
	self := uint64(s.MemberID())
	for pause := time.Duration(s.Cfg.TickMs) * time.Millisecond; ; {
		select {
		case <-s.ReadyNotify():
			return
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		if s.Leader() == 0 {
			continue // raft still holds the first proposal back
		}
		data, err := proto.Marshal(&pb.InternalRaftRequest{
			Header: &pb.RequestHeader{ID: firstRequestID(s.NextRequestID())},
			ClusterMemberAttrSet: &membershippb.ClusterMemberAttrSetRequest{Member_ID: self,
				MemberAttributes: &membershippb.Attributes{Name: s.Cfg.Name, ClientUrls: s.Cfg.ClientURLs.StringSlice()}}})
		if err != nil {
			return
		}
		// If this fails too, the next round or etcd's timeout follows.
		_ = s.Process(ctx, &raftpb.Message{Type: raftpb.MsgProp.Enum(), From: &self, To: &self,
			Entries: []*raftpb.Entry{{Data: data}}})
		pause *= 2
	}
}

// firstRequestID returns the ID of a server's first request, which is its announcement, from one of the next 254. The
// lowest byte of an ID counts the requests (etcd v3.7.5 pkg/idutil/id.go).
func firstRequestID(later uint64) uint64 { return later&^0xff + 1 }
