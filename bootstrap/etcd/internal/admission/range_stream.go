package admission

import (
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
)

// chunkMemory is the memory of one message of a stream, unless a single key or revision takes more.
const chunkMemory = 512 << 10

// serveRange sends a streamed read in chunks of a limited size. etcd doubles the number of keys in a chunk while they
// are small, and then meets large ones with that number. So etcd is only asked for the count, for which it checks the
// request and the caller, and fixes the revision.
func (g *Gate) serveRange(s grpc.ServerStream, c client, handle func(grpc.ServerStream) error) error {
	counted := &countStream{ServerStream: s}
	if err := handle(counted); err != nil {
		return err
	}
	r, last := counted.request, counted.response
	if left := last.Count; left > 0 && !r.CountOnly {
		if r.Revision <= 0 {
			r.Revision = last.Header.Revision
		}
		if last.More = r.Limit > 0 && r.Limit < left; last.More {
			left = r.Limit
		}
		held, err := g.await(s.Context(), c, c.costs(g.streamMemory(r, left)), "Try again later")
		if err != nil {
			return err
		}
		defer held.release()
		s = grantedStream{s, held}
		if last.Kvs, err = g.sendChunks(s, r, left); err != nil {
			return err
		}
	}
	return s.SendMsg(&pb.RangeStreamResponse{RangeResponse: last})
}

// streamMemory returns what a streamed read of so many keys holds at once: a chunk with one key too many, and the keys
// that were read with that one.
func (g *Gate) streamMemory(r *pb.RangeRequest, keys int64) int64 {
	s := g.scanner.sizes()
	if s == nil {
		return chunkMemory + responseMemory(1, int64(g.store.server.Cfg.MaxRequestBytes))
	}
	_, all := s.span(keys, namesOnly(r))
	_, one := s.span(1, namesOnly(r))
	return min(all, 2*chunkMemory+one)
}

// sendChunks sends so many keys, except for the last chunk, which it returns.
func (g *Gate) sendChunks(s grpc.ServerStream, r *pb.RangeRequest, left int64) (chunk []*mvccpb.KeyValue, _ error) {
	var memory int64
	for kv, err := range g.store.keys(s.Context(), r, g.scanner.sizes().step(chunkMemory, namesOnly(r))) {
		switch {
		case errors.Is(err, mvcc.ErrCompacted):
			return nil, rpctypes.ErrGRPCCompacted
		case err != nil && s.Context().Err() != nil:
			return nil, contextError(s.Context())
		case err != nil:
			return nil, err
		case r.KeysOnly:
			kv.Value = nil
		}
		chunk, memory = append(chunk, kv), memory+memoryOf(kv)
		if left--; left == 0 {
			break
		}
		if memory >= chunkMemory {
			if err := s.SendMsg(&pb.RangeStreamResponse{RangeResponse: &pb.RangeResponse{Kvs: chunk}}); err != nil {
				return nil, err
			}
			chunk, memory = nil, 0
		}
	}
	return chunk, nil
}

// countStream turns a streamed read into a count, and keeps the answer.
type countStream struct {
	grpc.ServerStream
	request  *pb.RangeRequest
	response *pb.RangeResponse
}

func (s *countStream) RecvMsg(m any) error {
	err := s.ServerStream.RecvMsg(m)
	r := m.(*pb.RangeRequest)
	s.request = proto.CloneOf(r)
	r.CountOnly = true
	return err
}

func (s *countStream) SendMsg(m any) error {
	s.response = m.(*pb.RangeStreamResponse).RangeResponse
	return nil
}

// grantedStream tells a grant of each message.
type grantedStream struct {
	grpc.ServerStream
	held *grant
}

func (s grantedStream) SendMsg(m any) error {
	s.held.sending()
	return s.ServerStream.SendMsg(m)
}
