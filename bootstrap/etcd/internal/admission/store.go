package admission

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/etcdserver"
	servererrors "go.etcd.io/etcd/server/v3/etcdserver/errors"
	"go.etcd.io/etcd/server/v3/storage/backend"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"google.golang.org/protobuf/encoding/protowire"
)

// store reads the member's database in short transactions. None is opened within another, because a defragmentation
// blocks new ones while it waits for the open ones.
type store struct {
	server *etcdserver.EtcdServer

	mu     sync.RWMutex
	closed bool

	confirmed atomic.Pointer[time.Time] // keepUp has found that the member has all writes up to this time
}

func openStore(server *etcdserver.EtcdServer) *store {
	s := &store{server: server}
	// The server closes its database only after the attached goroutines have ended.
	server.GoAttach(func() {
		<-server.StoppingNotify()
		s.close()
	})
	select {
	case <-server.StoppingNotify(): // too late to attach
		s.close()
	default:
	}
	return s
}

func (s *store) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
}

// whileOpen runs read unless the server stops.
func (s *store) whileOpen(read func() error) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.closed {
		return rpctypes.ErrGRPCStopped
	}
	return read()
}

func (s *store) view(read func(backend.UnsafeReader) error) error {
	return s.whileOpen(func() error { return View(s.server, read) })
}

// catchUp waits until the member has all writes that were acknowledged so far, as etcd does before a read.
func (s *store) catchUp(ctx context.Context) error {
	for {
		switch err := s.server.LinearizableReadNotify(ctx); {
		case err == nil:
			return nil
		case ctx.Err() != nil:
			return contextError(ctx)
		case errors.Is(err, servererrors.ErrStopped):
			return rpctypes.ErrGRPCStopped
		case !errors.Is(err, servererrors.ErrLeaderChanged):
			return rpctypes.ErrGRPCTimeout
		}
	}
}

// tolerableLag is how old the data may be by which a lock or an election is sized.
const tolerableLag = time.Second

// keepUp is like catchUp, but lets the member lack the writes of the last moment. So a series of calls rarely waits for
// the leader.
func (s *store) keepUp(ctx context.Context) error {
	now := time.Now()
	if last := s.confirmed.Load(); last != nil && now.Sub(*last) < tolerableLag {
		return nil
	}
	if err := s.catchUp(ctx); err != nil {
		return err
	}
	s.confirmed.Store(&now)
	return nil
}

// position changes whenever the data may have. A received database does not change the applied index.
type position struct {
	file    backend.Backend
	applied uint64
}

func (s *store) position() position { return position{s.server.Backend(), s.server.AppliedIndex()} }

// revision returns the newest revision, and compacted the oldest that can be read.
func (s *store) revision() int64  { return s.server.KV().Rev() }
func (s *store) compacted() int64 { return s.server.KV().FirstRev() }

// get reads a range as a request spells it. The newest revision stands in for a future one, which the member may reach
// before etcd runs the call.
func (s *store) get(ctx context.Context, key, end []byte, o mvcc.RangeOptions) (found *mvcc.RangeResult, err error) {
	if len(end) == 0 {
		end = nil
	} else if string(end) == openEnd {
		end = []byte{}
	}
	err = s.whileOpen(func() error {
		found, err = s.server.KV().Range(ctx, key, end, o)
		if errors.Is(err, mvcc.ErrFutureRev) {
			o.Rev = 0
			found, err = s.server.KV().Range(ctx, key, end, o)
		}
		return err
	})
	return found, err
}

// openEnd as the end of a range means all keys that follow.
const openEnd = "\x00"

// count returns the number of keys in a range, from the index. If that fails, so does the call itself.
func (s *store) count(ctx context.Context, r *pb.RangeRequest) int64 {
	found, err := s.get(ctx, r.Key, r.RangeEnd, mvcc.RangeOptions{Rev: r.Revision, CountOnly: true})
	if err != nil {
		return 0
	}
	return int64(found.Count)
}

// keys yields a range in the order of keys, and holds step of them at a time.
func (s *store) keys(ctx context.Context, r *pb.RangeRequest, step int64) iter.Seq2[*mvccpb.KeyValue, error] {
	return func(yield func(*mvccpb.KeyValue, error) bool) {
		page := mvcc.RangeOptions{Limit: min(step, loadedKeys(r)), Rev: r.Revision, FastKeysOnly: namesOnly(r)}
		for from := r.Key; ; {
			found, err := s.get(ctx, from, r.RangeEnd, page)
			if err != nil {
				yield(nil, err)
				return
			}
			for _, kv := range found.KVs {
				if !yield(kv, nil) {
					return
				}
			}
			if len(r.RangeEnd) == 0 || int64(len(found.KVs)) < page.Limit {
				return
			}
			from = slices.Concat(found.KVs[len(found.KVs)-1].Key, []byte{0})
		}
	}
}

// record is one revision of a key, as the database stores it. Its bytes are valid only within their transaction.
type record struct {
	at             mvcc.Revision
	deleted        bool
	encoded, key   []byte
	version, lease int64
}

// recordsPerPage is how many records one transaction reads.
const recordsPerPage = 256

// records visits one page of the history, from a position up to a revision, while visit returns true. It returns the
// next position, and whether more may follow.
func (s *store) records(from mvcc.Revision, upTo int64, visit func(record) bool) (next mvcc.Revision, more bool,
	err error) {
	next = from
	begin := mvcc.RevToBytes(from, mvcc.NewRevBytes())
	end := mvcc.RevToBytes(mvcc.Revision{Main: upTo + 1}, mvcc.NewRevBytes())
	err = s.view(func(tx backend.UnsafeReader) error {
		// A limited read prefers the newest records, which are still in the write buffer, to those in the file (etcd
		// v3.7.5 server/storage/backend/read_tx.go). So all before the first record that it offers is read first.
		first, _ := tx.UnsafeRange(schema.Key, begin, end, 1)
		if len(first) == 0 {
			return nil
		}
		positions, values := tx.UnsafeRange(schema.Key, begin, first[0], recordsPerPage)
		if more = len(positions) > 0; !more {
			positions, values = tx.UnsafeRange(schema.Key, begin, end, recordsPerPage)
			more = len(positions) == recordsPerPage
		}
		for i, position := range positions {
			r, err := parseRecord(position, values[i])
			if err != nil {
				return err
			}
			// After a commit, a cached copy of the buffer repeats records of the file.
			if next.GreaterThan(r.at) {
				more = true
				break
			}
			if next = (mvcc.Revision{Main: r.at.Main, Sub: r.at.Sub + 1}); !visit(r) {
				more = true
				break
			}
		}
		return nil
	})
	return next, more, err
}

// parseRecord reads the fields of a [mvccpb.KeyValue] without copying its value.
func parseRecord(position, encoded []byte) (record, error) {
	const keyField, versionField, leaseField = 1, 4, 6
	r := record{at: mvcc.BytesToRev(position), deleted: mvcc.IsTombstone(position), encoded: encoded}
	for rest := encoded; len(rest) > 0; {
		field, _, length := protowire.ConsumeField(rest)
		if length < 0 {
			return r, fmt.Errorf("cannot decode revision %d of the database, which may be damaged: %w", r.at.Main, protowire.ParseError(length))
		}
		value := rest[protowire.SizeTag(field):length]
		switch number, _ := protowire.ConsumeVarint(value); field {
		case keyField:
			r.key, _ = protowire.ConsumeBytes(value)
		case versionField:
			r.version = int64(number)
		case leaseField:
			r.lease = int64(number)
		}
		rest = rest[length:]
	}
	return r, nil
}
