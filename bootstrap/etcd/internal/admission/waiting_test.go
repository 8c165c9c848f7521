package admission

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"google.golang.org/grpc"
)

func TestCandidatesCountAsWrites(t *testing.T) {
	q := newWriteQueue(512 << 20)
	d := costOf(&v3electionpb.CampaignRequest{Name: []byte("e"), Value: make([]byte, 1<<20)})
	for n := range 16 {
		if _, err := q.await(t.Context(), client{address: "greedy"}, &d); err != nil {
			t.Fatalf("candidate %d: %v", n, err)
		}
	}
	if _, err := q.await(t.Context(), client{address: "greedy"}, &d); !errors.Is(err, rpctypes.ErrGRPCRequestTooManyRequests) {
		t.Errorf("one more candidate: %v", err)
	}
	put := costOf(&pb.PutRequest{Value: make([]byte, 1<<20)})
	if _, err := q.await(t.Context(), client{address: "modest"}, &put); err != nil {
		t.Errorf("another client's write: %v", err)
	}
}

// askingClient asks for one watch after the other, and reads a response only when told to.
type askingClient struct {
	grpc.ServerStream
	ctx  context.Context
	read chan struct{}
}

func (c askingClient) Context() context.Context { return c.ctx }

func (c askingClient) RecvMsg(m any) error {
	m.(*pb.WatchRequest).RequestUnion = &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{}}
	return nil
}

func (c askingClient) SendMsg(any) error {
	<-c.read
	return nil
}

func TestUnreadAnswersStopNewWatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		c := askingClient{ctx: ctx, read: make(chan struct{})}
		defer close(c.read)
		defer cancel()
		answered := 0
		go New(512<<20, Space{}).serveWatches(c, client{}, func(s grpc.ServerStream) error {
			for ; answered < 10*unansweredWatches && s.RecvMsg(&pb.WatchRequest{}) == nil; answered++ {
				_ = s.SendMsg(&pb.WatchResponse{Created: true, Canceled: true})
			}
			return nil
		})
		for read := range 2 {
			if synctest.Wait(); answered != unansweredWatches+read {
				t.Fatalf("%d requests are answered after the client has read %d answers", answered, read)
			}
			c.read <- struct{}{}
		}
	})
}
