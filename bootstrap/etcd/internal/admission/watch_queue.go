package admission

import (
	"maps"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
)

// watch is one watch of a stream.
type watch struct {
	keys             keyRange
	filters          []mvcc.FilterFunc
	prevKV, fragment bool
	history          int64  // the old revision at which it starts; 0: etcd sends all of its events
	refusal          string // why it is not created

	newest int64     // the last revision that was queued
	replay *delivery // its delivery from the database, until that is complete
	ended  bool      // the client was told so; only the sender uses this
}

// delivery is something that a client is still to get: a response of etcd, or a span of revisions.
type delivery struct {
	watch    *watch
	response *pb.WatchResponse // of a replay, only the header and the ID
	backlog  int64             // the bytes that the response counts as
	from, to int64             // the revisions of a replay
}

// watchQueue orders the deliveries of one stream. Events that the backlog has no room for are dropped, and replayed
// from the database when their turn comes. Each watch gets each of its events once and in order, and no progress
// notification passes an event.
type watchQueue struct {
	client  client
	backlog *clientLimit
	all     *watchSet

	asked      []*watch // etcd answers requests for new watches in their order
	watches    map[int64]*watch
	deliveries []*delivery
	refused    []*delivery // held for a moment, while the events of other watches pass
	replays    int
	newest     int64 // of all watches
}

// add takes a response of etcd.
func (q *watchQueue) add(r *pb.WatchResponse) {
	w := q.watches[r.WatchId]
	switch {
	case r.Created:
		q.addCreated(r)
	case r.Canceled:
		if w != nil {
			delete(q.watches, r.WatchId)
			q.all.remove(q.client, w.keys)
		}
		q.deliveries = append(q.deliveries, &delivery{watch: w, response: r})
	// etcd, too, withholds progress from watches that lag.
	case r.WatchId == clientv3.InvalidWatchID:
		if q.replays == 0 && r.Header.Revision >= q.newest {
			q.keep(nil, r)
		}
	case w == nil:
	case len(r.Events) > 0:
		q.addEvents(w, r)
	case w.replay == nil && r.Header.Revision >= w.newest:
		q.keep(w, r)
	}
}

func (q *watchQueue) addCreated(r *pb.WatchResponse) {
	w := q.asked[0]
	q.asked = q.asked[1:]
	if w.refusal != "" {
		r.CancelReason = w.refusal
		q.refused = append(q.refused, &delivery{response: r})
		return
	}
	q.releaseRefused() // clients match answers to requests by their order
	q.deliveries = append(q.deliveries, &delivery{response: r})
	if r.Canceled {
		q.all.remove(q.client, w.keys)
	} else if q.watches[r.WatchId] = w; w.history > 0 {
		q.advance(w, r.Header.Revision)
		q.replayFrom(w, r, w.history)
	}
}

func (q *watchQueue) releaseRefused() {
	q.deliveries, q.refused = append(q.deliveries, q.refused...), nil
}

func (q *watchQueue) addEvents(w *watch, r *pb.WatchResponse) {
	// etcd starts a watch a moment before it reads the revision for its answer, so the replay may include these.
	first := slices.IndexFunc(r.Events, func(e *mvccpb.Event) bool { return e.Kv.ModRevision > w.newest })
	if first < 0 {
		return
	}
	r.Events = r.Events[first:]
	q.advance(w, r.Events[len(r.Events)-1].Kv.ModRevision)
	if w.replay != nil {
		w.replay.to = w.newest
	} else if !q.keep(w, r) {
		q.replayFrom(w, r, r.Events[0].Kv.ModRevision)
	}
}

func (q *watchQueue) advance(w *watch, revision int64) {
	w.newest, q.newest = revision, max(q.newest, revision)
}

// keep queues a response if the backlog has room for it.
func (q *watchQueue) keep(w *watch, r *pb.WatchResponse) bool {
	bytes := int64(2 * keyOverhead)
	for _, e := range r.Events {
		bytes += memoryOf(e.Kv)
	}
	if !q.backlog.take(q.client, bytes) {
		return false
	}
	q.deliveries = append(q.deliveries, &delivery{watch: w, response: r, backlog: bytes})
	return true
}

func (q *watchQueue) replayFrom(w *watch, r *pb.WatchResponse, revision int64) {
	w.replay = &delivery{watch: w, response: &pb.WatchResponse{Header: r.Header, WatchId: r.WatchId}, from: revision,
		to: w.newest}
	q.deliveries = append(q.deliveries, w.replay)
	q.replays++
}

// done removes the first delivery. A replay that has only reached a revision goes to the end of the queue, so that it
// does not hold up the other watches.
func (q *watchQueue) done(reached int64) {
	d := q.deliveries[0]
	q.deliveries[0], q.deliveries = nil, q.deliveries[1:]
	switch {
	case d.from == 0:
		q.backlog.give(q.client, d.backlog)
	case reached < d.to && !d.watch.ended:
		d.from = reached + 1
		q.deliveries = append(q.deliveries, d)
	default:
		d.watch.replay = nil
		q.replays--
	}
}

// close gives back all that the stream holds.
func (q *watchQueue) close() {
	for _, d := range q.deliveries {
		q.backlog.give(q.client, d.backlog)
	}
	for _, w := range slices.AppendSeq(q.asked, maps.Values(q.watches)) {
		if w.refusal == "" {
			q.all.remove(q.client, w.keys)
		}
	}
}
