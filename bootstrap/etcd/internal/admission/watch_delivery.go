package admission

import (
	"context"
	"errors"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"google.golang.org/protobuf/proto"

	"muster/bootstrap"
)

const (
	// revisionWait is how long a watch waits for the memory for a revision that is more than modest.
	revisionWait = time.Minute
	// revisionsPerPass is how much history a watch searches before the other watches of its stream are served.
	revisionsPerPass = 4096
)

// deliver sends a response of etcd, or the next batch of a replay, whose last revision it returns.
func (s *watchStream) deliver(d delivery) (reached int64, err error) {
	w, r := d.watch, d.response
	switch {
	case w != nil && r.Canceled:
		w.ended = true
	case w != nil && w.ended:
		return 0, nil
	case d.from > 0:
		to := min(d.to, d.from+revisionsPerPass)
		return s.sendBatch(d, s.history(w, d.from, to), to, chunkMemory)
	case len(r.Events) > 0 && (w.prevKV || s.client.costs(d.backlog) > smallResponse):
		for err == nil && reached < r.Header.Revision && !w.ended {
			reached, err = s.sendBatch(d, eventsAfter(reached, r.Events), r.Header.Revision, min(d.backlog, chunkMemory))
		}
		return reached, err
	}
	return 0, s.ServerStream.SendMsg(r)
}

// sendBatch sends the first whole revisions of a sequence that ends with the revision last. It uses the wanted amount
// of memory if that is free, and waits only for what the first revision needs.
func (s *watchStream) sendBatch(d delivery, all events, last, wanted int64) (reached int64, err error) {
	if d.watch.prevKV {
		all = s.withPrevious(all)
	}
	memory := smallResponse / s.client.costs(1)
	var held *grant
	defer func() { held.release() }()
	if wanted > memory {
		if held = s.gate.pool.try(claim{client: s.client, bytes: s.client.costs(wanted), guessed: true}); held != nil {
			memory = wanted
		}
	}
	b, err := firstBatch(all, last, memory)
	for err == nil && b.need > 0 {
		held.release()
		if held = s.awaitMemory(b.need); held == nil {
			if s.ctx.Err() == nil {
				s.gate.CountRefusal(bootstrap.LimitRequests)
			}
			// Clients know what to do about a compaction: read the keys again, and watch from there.
			return 0, s.cancel(d, b.reached+1, fmt.Sprintf("muster: the events of revision %d need more memory than "+
				"this member can spare of its %d MiB. Read the keys again, and watch from the revision of that read", b.reached, s.gate.memory>>20))
		}
		b, err = firstBatch(all, last, b.need)
	}
	if errors.Is(err, mvcc.ErrCompacted) {
		return 0, s.cancel(d, s.gate.store.compacted(), "")
	}
	for err == nil && len(b.events) > 0 {
		r, n := s.response(d, b.reached), len(b.events)
		if d.watch.fragment {
			n = fragmentLength(b.events, int(s.gate.store.server.Cfg.MaxRequestBytes))
		}
		r.Events, r.Fragment, b.events = b.events[:n], n < len(b.events), b.events[n:]
		held.sending()
		err = s.ServerStream.SendMsg(r)
	}
	return b.reached, err
}

func (s *watchStream) awaitMemory(memory int64) *grant {
	c := claim{client: s.client, bytes: s.client.costs(memory), lingers: true}
	if memory <= modestBytes(s.gate.memory) {
		return s.gate.pool.await(s.ctx, c)
	}
	ctx, cancel := context.WithTimeout(s.ctx, revisionWait)
	defer cancel()
	return s.gate.pool.await(ctx, c)
}

// cancel ends a watch whose events before a revision cannot be sent.
func (s *watchStream) cancel(d delivery, revision int64, reason string) error {
	if err := s.ctx.Err(); err != nil {
		return err
	}
	r := s.response(d, s.gate.store.revision())
	r.Canceled, r.CompactRevision, r.CancelReason, d.watch.ended = true, revision, reason, true
	return s.ServerStream.SendMsg(r)
}

func (s *watchStream) response(d delivery, revision int64) *pb.WatchResponse {
	h := d.response.Header
	return &pb.WatchResponse{WatchId: d.response.WatchId, Header: &pb.ResponseHeader{ClusterId: h.ClusterId,
		MemberId: h.MemberId, RaftTerm: s.gate.store.server.Term(), Revision: revision}}
}

// batch holds all events up to a revision. If that one revision does not fit, need is its memory instead.
type batch struct {
	events        []*mvccpb.Event
	reached, need int64
}

// firstBatch returns as many whole revisions as fit into memory. Clients rely on getting a revision in one piece.
func firstBatch(all events, last, memory int64) (batch, error) {
	var taken []*mvccpb.Event
	var revision, size int64
	whole := 0 // how many of the events belong to earlier revisions
	for e, err := range all {
		if err != nil {
			return batch{}, err
		}
		if e.Kv.ModRevision != revision {
			if size > memory {
				break
			}
			revision, whole = e.Kv.ModRevision, len(taken)
		}
		if size += memoryOf(e.Kv) + memoryOf(e.PrevKv); size <= memory {
			taken = append(taken, e)
		} else if whole > 0 {
			return batch{events: taken[:whole], reached: revision - 1}, nil
		}
	}
	if size > memory {
		return batch{reached: revision, need: size}, nil
	}
	return batch{events: taken, reached: last}, nil
}

// fragmentLength returns how many events fit into so many bytes, and at least one.
func fragmentLength(events []*mvccpb.Event, bytes int) int {
	const framing = 4
	for i, e := range events {
		if bytes -= proto.Size(e) + framing; bytes < 0 {
			return max(i, 1)
		}
	}
	return len(events)
}
