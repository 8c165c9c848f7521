package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// A span ends at spanKeys keys, which every member accepts in one deletion, or at spanBytes of their names.
	spanKeys  = 128
	spanBytes = 64 << 10
	// pieceSpans is the most that one request deletes. A member with plain etcd refuses nothing, so it is small.
	pieceSpans = 8
	// listBytes bounds the names that one listing keeps.
	listBytes = 4 << 20

	deleteRetryPause = 250 * time.Millisecond
)

// DeleteRequestTimeout suits the client of a Deletion: a member lets a request wait for memory for 20 s.
const DeleteRequestTimeout = 30 * time.Second

// ErrNoProgress says that a Deletion made no progress for as long as it was to wait.
var ErrNoProgress = errors.New("no progress")

// Deletion deletes the keys below a prefix in pieces, because a member holds all keys of one request in memory. Its
// methods ride over failovers. It stores nothing: another Deletion continues with the keys that are left.
type Deletion struct {
	client     *Client
	kv         pb.KVClient
	first, end []byte
	patience   time.Duration
	spared     int64 // keys that were written after this revision stay; 0: none
	announce   func(key []byte)
}

// Deletion prepares the deletion of a prefix; "" means all keys. patience is how long a step is retried.
func (c *Client) Deletion(prefix string, patience time.Duration) *Deletion {
	return &Deletion{client: c, kv: pb.NewKVClient(c.c.ActiveConnection()), patience: patience,
		first: []byte(cmp.Or(prefix, "\x00")), end: []byte(clientv3.GetPrefixRangeEnd(prefix))}
}

// Spare makes Run leave the keys alone that it finds written after a revision.
func (d *Deletion) Spare(after int64) { d.spared = after }

// Announce makes Run call a function with each key that it has listed, before it deletes the key.
func (d *Deletion) Announce(to func(key []byte)) { d.announce = to }

// Count returns the number of keys below the prefix, and the cluster's revision.
func (d *Deletion) Count(ctx context.Context) (keys, revision int64, err error) {
	err = d.retry(ctx, "count keys", func() error {
		ctx, cancel := context.WithTimeout(ctx, d.client.timeout)
		defer cancel()
		r, err := d.kv.Range(ctx, &pb.RangeRequest{Key: d.first, RangeEnd: d.end, CountOnly: true})
		keys, revision = r.GetCount(), r.GetHeader().GetRevision()
		return err
	})
	return keys, revision, err
}

// Run passes over the keys once, in their order, and calls deleted with the size of each piece. Keys that clients write
// meanwhile may stay.
func (d *Deletion) Run(ctx context.Context, deleted func(keys int64)) error {
	p := deletionPass{Deletion: d, from: d.first, piece: pieceSpans, deleted: deleted}
	for !p.listedAll || len(p.spans) > 0 {
		if err := d.retry(ctx, "delete keys", func() error { return p.step(ctx) }); err != nil {
			return err
		}
	}
	return nil
}

// Complete is Run, Count and, if asked, Compact. It calls progress with the sum of the deleted keys, and returns how
// many are left.
func (d *Deletion) Complete(ctx context.Context, compact bool,
	progress func(deleted int64, compacting bool)) (left int64, err error) {
	var deleted int64
	if err := d.Run(ctx, func(keys int64) { deleted += keys; progress(deleted, false) }); err != nil {
		return 0, err
	}
	left, revision, err := d.Count(ctx)
	if err != nil || !compact {
		return left, err
	}
	progress(deleted, true)
	return left, d.Compact(ctx, revision)
}

// Compact drops the history of all keys before a revision, which takes deleted keys out of the members' memory.
func (d *Deletion) Compact(ctx context.Context, revision int64) error {
	// Only a physical compaction is made in steps. One that is refused as too old waits for the earlier ones.
	compact := func() error {
		_, err := d.kv.Compact(ctx, &pb.CompactionRequest{Revision: revision, Physical: true})
		if errors.Is(rpctypes.Error(err), rpctypes.ErrCompacted) {
			return nil
		}
		return err
	}
	// The work takes minutes and shows no progress, so patience counts only from a failure. Keep-alives find a dead
	// member.
	if compact() != nil {
		if err := d.retry(ctx, "compact the history", compact); err != nil {
			return err
		}
	}
	d.client.recountAll(ctx)
	return nil
}

// recountAll is Recount on the voters, so that warnings end on an idle cluster too. A member that misses it counts at
// its next writes.
func (c *Client) recountAll(ctx context.Context) {
	list, _ := c.Members(ctx)
	for _, m := range list.Members {
		if m.Learner || !m.Started {
			continue
		}
		if conn, err := c.connPool.connection(m.ClientURLs[0], c.c.Dial); err == nil {
			ctx, cancel := context.WithTimeout(ctx, c.timeout)
			_ = recount(ctx, conn)
			cancel()
		}
	}
}

// retry repeats an attempt while its error may pass.
func (d *Deletion) retry(ctx context.Context, what string, attempt func() error) error {
	passing := []codes.Code{codes.Unavailable, codes.DeadlineExceeded, codes.Canceled, codes.ResourceExhausted,
		codes.Unknown, codes.Internal}
	for begun := time.Now(); ; {
		err := attempt()
		switch {
		case err == nil:
			return nil
		case ctx.Err() != nil:
			return fmt.Errorf("%s: %w", what, ctx.Err())
		case !slices.Contains(passing, status.Code(err)) && !errors.Is(err, rpctypes.ErrGRPCNotSupportedForLearner) &&
			!errors.Is(err, rpctypes.ErrGRPCAuthOldRevision):
			return fmt.Errorf("%s: %w", what, rpctypes.Error(err))
		case time.Since(begun) >= d.patience:
			return fmt.Errorf("%s: %w for %v: %s", what, ErrNoProgress, d.patience, status.Convert(err).Message())
		}
		select {
		case <-ctx.Done():
		case <-time.After(deleteRetryPause):
		}
	}
}

// keySpan is a run of keys that begins where the one before ends, unless spared keys lie between them.
type keySpan struct {
	first []byte // nil unless it follows spared keys
	end   []byte // exclusive
	keys  int64
}

// deletionPass is the progress of Deletion.Run.
type deletionPass struct {
	*Deletion
	deleted   func(keys int64)
	from      []byte    // all keys before it are done
	spans     []keySpan // listed, and not deleted yet
	listedAll bool
	piece     int  // spans in one request
	unsure    bool // the last request failed, and may have been applied
}

// step deletes the next piece, or makes pieces smaller.
func (p *deletionPass) step(ctx context.Context) error {
	if len(p.spans) == 0 {
		// A listing that breaks off is good as far as it came.
		if err := p.list(ctx); len(p.spans) == 0 {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, p.client.timeout)
	defer cancel()
	n := min(p.piece, len(p.spans))
	if gap := slices.IndexFunc(p.spans[1:n], func(s keySpan) bool { return s.first != nil }); gap >= 0 {
		n = gap + 1
	}
	if first := p.spans[0].first; first != nil {
		p.from = first
	}
	r, err := p.kv.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: p.from, RangeEnd: p.spans[n-1].end})
	switch {
	case deletionTooLarge(err) && n > 1:
		p.piece = n / 2
		return nil
	case deletionTooLarge(err):
		p.spans, p.listedAll = nil, false // clients have added keys to the span
		return err
	case err != nil:
		p.unsure = true
		return err
	}
	keys := r.Deleted
	if p.unsure && keys == 0 {
		for _, s := range p.spans[:n] {
			keys += s.keys
		}
	}
	p.from, p.spans, p.unsure = p.spans[n-1].end, p.spans[n:], false
	p.deleted(keys)
	return nil
}

// deletionTooLarge reports whether a smaller deletion may succeed. etcd has two errors with the code of a member's
// refusal, and neither depends on the size.
func deletionTooLarge(err error) bool {
	return status.Code(err) == codes.ResourceExhausted && !errors.Is(err, rpctypes.ErrGRPCRequestTooManyRequests) &&
		!errors.Is(err, rpctypes.ErrGRPCNoSpace)
}

// list divides the remaining keys into spans. It reads one stream without a limit: for each read with a limit, etcd
// counts the rest of the range, which would take quadratic time.
func (p *deletionPass) list(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(p.client.timeout, cancel)
	defer silence.Stop()
	stream, err := p.kv.RangeStream(ctx, &pb.RangeRequest{Key: p.from, RangeEnd: p.end, KeysOnly: true},
		grpc.MaxCallRecvMsgSize(math.MaxInt32))
	if err != nil {
		return err
	}
	var span keySpan
	for kept, spared := 0, false; kept < listBytes; silence.Reset(p.client.timeout) {
		r, err := stream.Recv()
		if p.listedAll = err == io.EOF; p.listedAll {
			break
		} else if err != nil {
			return err
		}
		chunk, size := r.GetRangeResponse().GetKvs(), 0
		for i, kv := range chunk {
			if p.spares(kv.ModRevision) {
				spared = true
				continue
			}
			if p.announce != nil {
				p.announce(kv.Key)
			}
			if spared {
				span.first, spared = slices.Clone(kv.Key), false
			}
			span.keys, size = span.keys+1, size+len(kv.Key)
			if span.keys == spanKeys || size >= spanBytes || i == len(chunk)-1 || p.spares(chunk[i+1].ModRevision) {
				span.end = slices.Concat(kv.Key, []byte{0})
				p.spans = append(p.spans, span)
				kept, span, size = kept+len(span.first)+len(span.end), keySpan{}, 0
			}
		}
	}
	return nil
}

func (d *Deletion) spares(written int64) bool { return d.spared > 0 && written > d.spared }
