package etcd

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/etcd/server/v3/etcdserver/api/rafthttp"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"muster/bootstrap"
)

// HealthInterval is how long etcd wants voters to have been connected before it adds a member.
const HealthInterval = etcdserver.HealthInterval

// promotedHeader names, in a request to add a learner, the voter that the caller has just promoted.
const promotedHeader = "muster-promoted"

// AfterPromotion returns the context for [Client.AddLearner] in a growing cluster, in which member has just become a
// voter. That voter need not have been connected for [HealthInterval]. Only the leader makes this exception.
func AfterPromotion(ctx context.Context, member string) context.Context {
	return metadata.AppendToOutgoingContext(ctx, promotedHeader, member)
}

// nextLearner serves [AfterPromotion]. etcd checks a new learner as if it raised the quorum, which it does not
// (v3.7.3 server/etcdserver/server.go, mayAddMember). The wait would only keep a growing cluster at two voters, neither
// of which may fail. etcd checks the caller's permission before it refuses.
func nextLearner(server *atomic.Pointer[etcdserver.EtcdServer]) grpc.ServerOption {
	return grpc.ChainUnaryInterceptor(func(ctx context.Context, request any, _ *grpc.UnaryServerInfo,
		next grpc.UnaryHandler) (any, error) {
		response, err := next(ctx, request)
		add, ok := request.(*pb.MemberAddRequest)
		if !ok || !add.GetIsLearner() || !errors.Is(err, rpctypes.ErrGRPCUnhealthy) {
			return response, err
		}
		s, promoted := server.Load(), metadata.ValueFromIncomingContext(ctx, promotedHeader)
		urls, bad := types.NewURLs(add.GetPeerURLs())
		if s == nil || len(promoted) != 1 || bad != nil || !onlyNewVoterIsYoung(linksOf(s), promoted[0]) {
			return response, err
		}
		return proposeLearner(ctx, s, membership.NewMemberAsLearner("", urls, "", new(time.Now())))
	})
}

// link is a leader's connection to another member.
type link struct {
	member      string
	learner, up bool
	age         time.Duration
}

// linksOf returns the connections of s; nil unless it leads.
func linksOf(s *etcdserver.EtcdServer) (links []link) {
	transport, err := serverField[rafthttp.Transporter](s, "r", "transport")
	if err != nil || s.Leader() != s.MemberID() {
		return nil
	}
	for _, m := range s.Cluster().Members() {
		if since := (*transport).ActiveSince(m.ID); m.ID != s.MemberID() {
			links = append(links, link{member: bootstrap.FormatID(uint64(m.ID)), learner: m.IsLearner,
				up: !since.IsZero(), age: time.Since(since)})
		}
	}
	return links
}

// onlyNewVoterIsYoung reports whether all other members are connected voters, and all but the promoted one have been
// connected for HealthInterval.
func onlyNewVoterIsYoung(links []link, promoted string) bool {
	return len(links) > 0 && !slices.ContainsFunc(links, func(l link) bool {
		return l.learner || !l.up || l.age < HealthInterval && l.member != promoted
	})
}

// proposeLearner proposes the change as AddMember does, and waits until it is applied. Each member still validates it
// then. What that validation would refuse keeps etcd's first refusal, so that the caller asks again.
func proposeLearner(ctx context.Context, s *etcdserver.EtcdServer, m *membership.Member) (*pb.MemberAddResponse,
	error) {
	log, err := raftLogOf(s)
	taken := slices.ContainsFunc(s.Cluster().Members(), func(o *membership.Member) bool {
		return slices.ContainsFunc(o.PeerURLs, func(url string) bool { return slices.Contains(m.PeerURLs, url) })
	})
	if err != nil || taken || s.IsIDRemoved(uint64(m.ID)) {
		return nil, rpctypes.ErrGRPCUnhealthy
	}
	text, err := json.Marshal(m)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, s.Cfg.ReqTimeout())
	defer cancel()
	if log.node.ProposeConfChange(ctx, &raftpb.ConfChange{Type: raftpb.ConfChangeAddLearnerNode.Enum(),
		Id: new(s.NextRequestID()), NodeId: new(uint64(m.ID)), Context: text}) != nil {
		return nil, rpctypes.ErrGRPCTimeout
	}
	for s.Cluster().Member(m.ID) == nil {
		select {
		case <-time.After(probeInterval):
		case <-ctx.Done():
			return nil, rpctypes.ErrGRPCTimeout
		}
	}
	return &pb.MemberAddResponse{Member: &pb.Member{ID: uint64(m.ID), PeerURLs: m.PeerURLs, IsLearner: true},
		Header: &pb.ResponseHeader{ClusterId: uint64(s.Cluster().ID()), MemberId: uint64(s.MemberID()),
			RaftTerm: s.Term()}}, nil
}
