package etcd

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// hinderedKV passes calls to a real member, with faults.
type hinderedKV struct {
	pb.KVClient
	most              int64 // keys that a deletion may have; 0: any number
	loseEvery         int   // of so many answers to deletions one is lost
	breaksAt          int   // keys after which a listing breaks; 0: never
	always            error
	deletions, listed int
	largest           int64
}

func (k *hinderedKV) DeleteRange(ctx context.Context, r *pb.DeleteRangeRequest,
	_ ...grpc.CallOption) (*pb.DeleteRangeResponse, error) {
	if k.deletions++; k.always != nil {
		return nil, k.always
	}
	count, err := k.Range(ctx, &pb.RangeRequest{Key: r.Key, RangeEnd: r.RangeEnd, CountOnly: true})
	if err != nil {
		return nil, err
	}
	if k.most > 0 && count.Count > k.most {
		return nil, status.Error(codes.ResourceExhausted, "muster: too many keys")
	}
	k.largest = max(k.largest, count.Count)
	done, err := k.KVClient.DeleteRange(ctx, r)
	if k.loseEvery > 0 && k.deletions%k.loseEvery == 0 {
		return nil, rpctypes.ErrGRPCLeaderChanged
	}
	return done, err
}

func (k *hinderedKV) RangeStream(ctx context.Context, r *pb.RangeRequest,
	options ...grpc.CallOption) (pb.KV_RangeStreamClient, error) {
	k.listed++
	s, err := k.KVClient.RangeStream(ctx, r, options...)
	if k.breaksAt > 0 {
		s = &compactedListing{s, k.breaksAt}
	}
	return s, err
}

type compactedListing struct {
	pb.KV_RangeStreamClient
	keys int
}

func (s *compactedListing) Recv() (*pb.RangeStreamResponse, error) {
	if s.keys == 0 {
		return nil, rpctypes.ErrGRPCCompacted
	}
	r, err := s.KV_RangeStreamClient.Recv()
	if chunk := r.GetRangeResponse(); chunk != nil {
		chunk.Kvs = chunk.Kvs[:min(len(chunk.Kvs), s.keys)]
		s.keys -= len(chunk.Kvs)
	}
	return r, err
}

func TestDeletionTooLarge(t *testing.T) {
	received := func(err error) error { return status.Error(status.Code(err), status.Convert(err).Message()) }
	for err, want := range map[error]bool{
		nil: false,
		status.Error(codes.ResourceExhausted, "muster: too many keys"): true,
		status.Error(codes.ResourceExhausted, "in other words"):        true,
		status.Error(codes.Unavailable, "muster: too many streams"):    false,
		received(rpctypes.ErrGRPCRequestTooManyRequests):               false,
		received(rpctypes.ErrGRPCNoSpace):                              false,
	} {
		if got := deletionTooLarge(err); got != want {
			t.Errorf("%v: got %v, want %v", err, got, want)
		}
	}
}

func TestDeletion(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	spawnAll(t, cs)
	c := dial(t, cs...)
	c.timeout = time.Minute
	neighbours := []string{"a", "a0", "\xfe"}
	for _, key := range neighbours {
		if _, err := c.c.Put(t.Context(), key, "stays"); err != nil {
			t.Fatal(err)
		}
	}
	for _, tt := range []struct {
		name, prefix string
		keys, added  int // added: written into one span after the first piece
		kv           hinderedKV
		largest      int64
		listings     int
	}{
		{"nothing", "a/", 0, 0, hinderedKV{}, 0, 1},
		{"a member that refuses nothing", "a/", 5000, 0, hinderedKV{}, 1024, 1},
		{"the end of all keys", "\xff", 300, 0, hinderedKV{}, 300, 1},
		{"long names", "a/" + strings.Repeat("n", 8<<10), 300, 0, hinderedKV{}, 64, 1},
		{"refusals", "a/", 2000, 0, hinderedKV{most: 128}, 128, 1},
		{"a span that grows", "a/", 2000, 500, hinderedKV{most: 128}, 128, 2},
		{"lost answers", "a/", 3000, 0, hinderedKV{loseEvery: 2}, 1024, 1},
		{"broken listings", "a/", 1500, 0, hinderedKV{breaksAt: 600}, 1024, 3},
	} {
		t.Run(tt.name, func(t *testing.T) {
			putMany(t, c, tt.prefix, tt.keys, "v")
			d, total := c.Deletion(tt.prefix, time.Minute), int64(0)
			tt.kv.KVClient, d.kv = d.kv, &tt.kv
			err := d.Run(t.Context(), func(keys int64) {
				if total == 0 {
					putMany(t, c, tt.prefix+"1500/", tt.added, "v")
				}
				total += keys
			})
			if err != nil || total != int64(tt.keys+tt.added) || tt.kv.largest > tt.largest || tt.kv.listed != tt.listings {
				t.Errorf("%d keys in pieces of up to %d, by %d listings: %v", total, tt.kv.largest, tt.kv.listed, err)
			}
			if left, _, err := c.Deletion("", time.Minute).Count(t.Context()); err != nil || int(left) != len(neighbours) {
				t.Errorf("%d keys are left: %v", left, err)
			}
		})
	}
	t.Run("later writes are spared", func(t *testing.T) {
		putMany(t, c, "a/", 3000, "v")
		d := c.Deletion("a/", time.Minute)
		_, revision, err := d.Count(t.Context())
		later := []string{"a/", "a/1", "a/2/new", "a/2/newer", "a/z"}
		for i := range later {
			if i == 1 { // one of the old keys
				r, _ := c.c.Get(t.Context(), "a/", clientv3.WithPrefix(), clientv3.WithLimit(200))
				later[i] = string(r.Kvs[199].Key)
			}
			_, failed := c.c.Put(t.Context(), later[i], "later")
			err = errors.Join(err, failed)
		}
		d.Spare(revision)
		d.kv = &hinderedKV{KVClient: d.kv, breaksAt: 700}
		err = errors.Join(err, d.Run(t.Context(), func(int64) {}))
		r, failed := c.c.Delete(t.Context(), "a/", clientv3.WithPrefix(), clientv3.WithPrevKV())
		if err := errors.Join(err, failed); err != nil || len(r.PrevKvs) != len(later) {
			t.Fatalf("%v, %v", r, err)
		}
		for _, kv := range r.PrevKvs {
			if string(kv.Value) != "later" {
				t.Errorf("%s is left", kv.Key)
			}
		}
	})
	t.Run("lasting errors", func(t *testing.T) {
		for always, want := range map[error]error{rpctypes.ErrGRPCNoLeader: ErrNoProgress,
			status.Error(codes.ResourceExhausted, "muster: never"): ErrNoProgress,
			rpctypes.ErrGRPCPermissionDenied:                       rpctypes.ErrPermissionDenied} {
			d := c.Deletion("a", deleteRetryPause)
			d.kv = &hinderedKV{KVClient: d.kv, always: always}
			if err := d.Run(t.Context(), nil); !errors.Is(err, want) {
				t.Errorf("%v became %v", always, err)
			}
		}
	})
	t.Run("a compaction frees large values at once, and can be repeated", func(t *testing.T) {
		putMany(t, c, "large/", 20, strings.Repeat("v", 500_000))
		d := c.Deletion("", time.Minute)
		ran := d.Run(t.Context(), func(int64) {})
		left, revision, err := d.Count(t.Context())
		if err := errors.Join(ran, err, d.Compact(t.Context(), revision)); err != nil || left > 0 {
			t.Fatalf("%d keys are left: %v", left, err)
		}
		if s, err := c.Status(t.Context(), c.c.Endpoints()[0]); err != nil || s.DBInUse > 1<<20 {
			t.Errorf("%d bytes are in use: %v", s.DBInUse, err)
		}
		if _, err := c.c.Get(t.Context(), "a", clientv3.WithRev(revision-1)); !errors.Is(err, rpctypes.ErrCompacted) {
			t.Errorf("a read of the history: %v", err)
		}
		d.patience = time.Nanosecond // a compaction that works may take longer
		if err := d.Compact(t.Context(), revision); err != nil {
			t.Error(err)
		}
	})
}
