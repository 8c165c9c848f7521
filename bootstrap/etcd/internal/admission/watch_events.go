package admission

import (
	"cmp"
	"errors"
	"iter"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3rpc"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"google.golang.org/protobuf/proto"
)

// events is a sequence that can be read more than once.
type events = iter.Seq2[*mvccpb.Event, error]

func eventsAfter(revision int64, all []*mvccpb.Event) events {
	return func(yield func(*mvccpb.Event, error) bool) {
		for _, e := range all {
			if e.Kv.ModRevision > revision && !yield(e, nil) {
				return
			}
		}
	}
}

// withPrevious adds the previous values. As in etcd, an event goes without one that was compacted.
func (s *watchStream) withPrevious(all events) events {
	return func(yield func(*mvccpb.Event, error) bool) {
		for e, err := range all {
			if err == nil && !v3rpc.IsCreateEvent(e) {
				found, failed := s.gate.store.get(s.ctx, e.Kv.Key, nil, mvcc.RangeOptions{Rev: e.Kv.ModRevision - 1})
				if failed == nil && len(found.KVs) > 0 {
					e = &mvccpb.Event{Type: e.Type, Kv: e.Kv, PrevKv: found.KVs[0]}
				} else if !errors.Is(failed, mvcc.ErrCompacted) {
					err = failed
				}
			}
			if !yield(e, err) {
				return
			}
		}
	}
}

// history yields a watch's events between two revisions, from the database.
func (s *watchStream) history(w *watch, from, to int64) events {
	db := s.gate.store
	return func(yield func(*mvccpb.Event, error) bool) {
		// etcd announces events just before their records can be read.
		for db.revision() < to && s.ctx.Err() == nil {
			time.Sleep(time.Millisecond)
		}
		if w.keys.end == "" {
			found, err := db.get(s.ctx, []byte(w.keys.key), nil, mvcc.RangeOptions{FastKeysOnly: true})
			if err == nil && len(found.KVs) == 1 && found.KVs[0].ModRevision < from {
				return // most watches that resume are quiet
			}
		}
		for at, more := (mvcc.Revision{Main: from}), true; more; {
			var page []*mvccpb.Event
			var err error
			if page, at, more, err = db.eventPage(w, at, to); err != nil || s.ctx.Err() != nil {
				yield(nil, cmp.Or(err, s.ctx.Err()))
				return
			}
			for _, e := range page {
				if !yield(e, nil) {
					return
				}
			}
		}
	}
}

// eventPage returns a few of a watch's events, like [store.records].
func (s *store) eventPage(w *watch, from mvcc.Revision, upTo int64) (page []*mvccpb.Event, next mvcc.Revision, more bool,
	err error) {
	var memory int64
	var damage error
	next, more, err = s.records(from, upTo, func(r record) bool {
		if !w.keys.contains(r.key) {
			return true
		}
		e := &mvccpb.Event{Kv: &mvccpb.KeyValue{}}
		if damage = proto.Unmarshal(r.encoded, e.Kv); r.deleted {
			e.Type, e.Kv.ModRevision = mvccpb.Event_DELETE, r.at.Main
		}
		if !slices.ContainsFunc(w.filters, func(drops mvcc.FilterFunc) bool { return drops(e) }) {
			page, memory = append(page, e), memory+memoryOf(e.Kv)
		}
		return damage == nil && memory < smallResponse
	})
	// A compaction is announced before it drops records, so this check must follow the read.
	if err == nil && s.compacted() > from.Main {
		err = mvcc.ErrCompacted
	}
	return page, next, more, cmp.Or(err, damage)
}
