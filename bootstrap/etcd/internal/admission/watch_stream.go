package admission

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3rpc"
	"google.golang.org/grpc"

	"muster/bootstrap"
)

// unansweredWatches is how many new watches may wait for their client to read the answer, as in etcd's own buffer.
const unansweredWatches = 128

// watchStream stands between etcd and a client's watches. For a watch that starts in the past or falls behind, etcd
// loads all missed events at once, and stops all writes meanwhile (etcd v3.7.5 server/storage/mvcc/watchable_store.go,
// syncWatchers). So etcd only sees watches that start now and never lag, and missed events are sent from here in
// batches. etcd still checks permissions, assigns IDs and matches new events.
type watchStream struct {
	grpc.ServerStream
	gate       *Gate
	client     client
	ctx        context.Context
	fail       context.CancelCauseFunc
	sender     sync.WaitGroup
	unanswered chan struct{} // one element for each such watch

	mu      sync.Mutex
	queue   watchQueue
	sending bool
	holding bool // a goroutine will release the queue's refusals
}

func (g *Gate) serveWatches(stream grpc.ServerStream, c client, handle func(grpc.ServerStream) error) error {
	s := &watchStream{ServerStream: stream, gate: g, client: c, unanswered: make(chan struct{}, unansweredWatches),
		queue: watchQueue{client: c, backlog: g.backlog, all: g.watches, watches: map[int64]*watch{}}}
	s.ctx, s.fail = context.WithCancelCause(stream.Context())
	err := handle(s)
	if ended := stream.Context().Err(); ended == nil && s.ctx.Err() != nil {
		err = context.Cause(s.ctx)
	} else if ended != nil && ended != context.Canceled {
		err = ended // only this context says "no leader" to a client that requires one
	}
	s.fail(nil)
	s.sender.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.queue.close()
	return err
}

func (s *watchStream) Context() context.Context { return s.ctx }

func (s *watchStream) RecvMsg(m any) error {
	if err := s.ServerStream.RecvMsg(m); err != nil {
		return err
	}
	r := m.(*pb.WatchRequest).GetCreateRequest()
	if r == nil {
		return nil
	}
	select {
	case s.unanswered <- struct{}{}:
	case <-s.ctx.Done():
		return s.ctx.Err()
	}
	// Previous values can be far larger than their events, so they too are loaded here.
	w := &watch{keys: keyRange{cmp.Or(string(r.Key), "\x00"), string(r.RangeEnd)}, filters: v3rpc.FiltersFromRequest(r),
		prevKV: r.PrevKv, fragment: r.Fragment}
	r.PrevKv, r.Fragment = false, false
	if db := s.gate.store; r.StartRevision > 0 && r.StartRevision <= db.revision() && r.StartRevision >= db.compacted() {
		w.history, r.StartRevision = r.StartRevision, 0
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	// etcd's handler does not wait for the goroutine that receives.
	if err := s.ctx.Err(); err != nil {
		return err
	}
	if !s.gate.watches.add(s.client, w.keys) {
		s.gate.CountRefusal(bootstrap.LimitWatches)
		w.refusal = fmt.Sprintf("muster: this member has %d MiB of memory and has reached its limit of %d watches. "+
			"Cancel some, watch a prefix instead of individual keys, or use another member", s.gate.memory>>20, s.gate.watches.quota.limit)
		r.StartRevision = -1 // etcd refuses that, in the order of the requests
	}
	s.queue.asked = append(s.queue.asked, w)
	return nil
}

// SendMsg never waits for the client.
func (s *watchStream) SendMsg(m any) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.queue.add(m.(*pb.WatchResponse)); len(s.queue.refused) > 0 && !s.holding {
		s.holding = true
		s.sender.Go(s.holdRefusals)
	}
	s.startSending()
	return nil
}

func (s *watchStream) startSending() {
	if !s.sending {
		s.sending = true
		s.sender.Go(s.send)
	}
}

// holdRefusals answers the refused watches after a pause. They count as unanswered meanwhile, which bounds them.
func (s *watchStream) holdRefusals() {
	select {
	case <-time.After(refusalPause):
	case <-s.ctx.Done():
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.holding = false
	s.queue.releaseRefused()
	s.startSending()
}

// send works the queue off.
func (s *watchStream) send() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.queue.deliveries) > 0 && s.ctx.Err() == nil {
		d := *s.queue.deliveries[0] // a replay may be extended meanwhile
		s.mu.Unlock()
		reached, err := s.deliver(d)
		if err != nil {
			s.fail(err)
		}
		if d.response.Created {
			<-s.unanswered
		}
		s.mu.Lock()
		s.queue.done(reached)
	}
	s.sending = false
}
