package snapshots

import (
	"context"
	"net"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
)

// hashlessVoter answers all that a comparison asks, except for its hash.
type hashlessVoter struct {
	pb.UnimplementedClusterServer
	pb.UnimplementedMaintenanceServer
	url string
	err error
}

func (v hashlessVoter) MemberList(context.Context, *pb.MemberListRequest) (*pb.MemberListResponse, error) {
	return &pb.MemberListResponse{Header: &pb.ResponseHeader{},
		Members: []*pb.Member{{ID: 1, Name: "one", PeerURLs: []string{v.url}, ClientURLs: []string{v.url}}}}, nil
}

func (hashlessVoter) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	return &pb.StatusResponse{Header: &pb.ResponseHeader{MemberId: 1}}, nil
}

func (v hashlessVoter) HashKV(context.Context, *pb.HashKVRequest) (*pb.HashKVResponse, error) {
	return nil, v.err
}

func TestUnknownHashStopsARestore(t *testing.T) {
	for answer, stops := range map[error]bool{
		rpctypes.ErrGRPCCompacted: false, rpctypes.ErrGRPCFutureRev: false, rpctypes.ErrGRPCRequestTooManyRequests: true,
	} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		v, server := hashlessVoter{url: "http://" + l.Addr().String(), err: answer}, grpc.NewServer()
		pb.RegisterClusterServer(server, v)
		pb.RegisterMaintenanceServer(server, v)
		go server.Serve(l)
		defer server.Stop()
		c, err := Source{}.dial([]string{v.url})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if err := sameHistory(t.Context(), c, 5); (err != nil) != stops {
			t.Errorf("after %q: %v", answer, err)
		}
	}
}
