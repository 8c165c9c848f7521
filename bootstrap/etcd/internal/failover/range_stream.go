package failover

import (
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
)

// repeatRangeStream repeats a streamed read like a plain one, as long as nothing has been sent.
func repeatRangeStream(server any, s grpc.ServerStream, next grpc.StreamHandler) error {
	r := &rangeStream{ServerStream: s}
	if err := s.RecvMsg(&r.request); err != nil {
		return err
	}
	for repeats := 0; ; {
		switch err := next(server, r); {
		case usersChanged(err) && r.complete:
			// etcd reports that only after the last message. A count has it check the caller's permission again.
			r.request.CountOnly, r.request.Serializable, r.request.Revision = true, true, 0
		case r.begun:
			return err
		case usersChanged(err):
		case leaderChanged(err) && repeats < maxRepeats:
			repeats++
		default:
			return err
		}
	}
}

// rangeStream gives each handler its own copy of the request, and lets only one answer through.
type rangeStream struct {
	grpc.ServerStream
	request         pb.RangeRequest
	begun, complete bool // the first message of the answer was sent, and the last
}

func (r *rangeStream) RecvMsg(m any) error {
	proto.Merge(m.(*pb.RangeRequest), &r.request)
	return nil
}

func (r *rangeStream) SendMsg(m any) error {
	if r.complete {
		return nil
	}
	err := r.ServerStream.SendMsg(m)
	// Only the last message has a header.
	r.begun, r.complete = true, err == nil && m.(*pb.RangeStreamResponse).GetRangeResponse().GetHeader() != nil
	return err
}
