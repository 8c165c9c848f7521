package etcd

import (
	"context"
	"slices"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/pkg/v3/traceutil"
	"go.etcd.io/etcd/server/v3/auth"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/txn"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
)

const (
	// keyOverhead is what one key of a response takes beyond its name and value: the message, its revision in the
	// index's answer, and its framing.
	keyOverhead = 200
	// measuredKeys is how many keys are held at once while a range is measured.
	measuredKeys = 16
)

// rangesOfDelete returns what a deletion reads for its response.
func rangesOfDelete(r *pb.DeleteRangeRequest) []*pb.RangeRequest {
	if !r.GetPrevKv() {
		return nil
	}
	return []*pb.RangeRequest{{Key: r.GetKey(), RangeEnd: r.GetRangeEnd()}}
}

// rangesOfTxn returns what a transaction may read for its response, in either branch.
func rangesOfTxn(r *pb.TxnRequest) (ranges []*pb.RangeRequest) {
	for _, op := range slices.Concat(r.GetSuccess(), r.GetFailure()) {
		if read := op.GetRequestRange(); read != nil {
			ranges = append(ranges, read)
		}
		ranges = append(ranges, rangesOfDelete(op.GetRequestDeleteRange())...)
		ranges = append(ranges, rangesOfTxn(op.GetRequestTxn())...)
	}
	return ranges
}

// readMemory returns the bytes of memory that answering the ranges takes, or a number above most. etcd copies all keys
// and values out of the database and then encodes them, so it holds them twice (etcd v3.7.3
// server/etcdserver/txn/range.go). A range that etcd will refuse counts as nothing. paging is held for all but the
// first keys of a range, so that many callers together hold little.
func readMemory(ctx context.Context, s *etcdserver.EtcdServer, ranges []*pb.RangeRequest, most int64,
	paging *sync.Mutex) (need int64) {
	user, err := s.AuthInfoFromCtx(ctx)
	if err != nil {
		return 0
	}
	if user == nil {
		user = &auth.AuthInfo{}
	}
	ranges = slices.DeleteFunc(ranges, func(r *pb.RangeRequest) bool {
		return r.GetCountOnly() || s.AuthStore().IsRangePermitted(user, r.GetKey(), r.GetRangeEnd()) != nil
	})
	for _, r := range ranges {
		need += rangeMemory(ctx, s.KV(), r, most-need, paging)
	}
	return need
}

func rangeMemory(ctx context.Context, kv mvcc.KV, r *pb.RangeRequest, most int64, paging *sync.Mutex) (need int64) {
	from, end := r.GetKey(), r.GetRangeEnd()
	switch {
	case len(end) == 0:
		end = nil // one key
	case len(end) == 1 && end[0] == 0:
		end = []byte{} // all that follow
	}
	limit := r.GetLimit()
	if !txn.IsDefaultOrdering(r.GetSortTarget(), r.GetSortOrder()) || txn.HasRevisionFilters(r) {
		limit = 0 // etcd loads the whole range first
	}
	page := mvcc.RangeOptions{Limit: 1, Rev: r.GetRevision(),
		FastKeysOnly: r.GetKeysOnly() && r.GetSortTarget() != pb.RangeRequest_VALUE}
	// One transaction for each page, so that a defragmentation does not wait for all callers.
	read := func() (*mvcc.RangeResult, error) {
		if page.Limit > 1 {
			paging.Lock()
			defer paging.Unlock()
		}
		tx := kv.Read(mvcc.ConcurrentReadTxMode, traceutil.TODO())
		defer tx.End()
		return tx.Range(ctx, from, end, page)
	}
	for keys := int64(0); need <= most; page.Limit = measuredKeys {
		found, err := read()
		if err != nil {
			return need
		}
		for _, kv := range found.KVs {
			need += 2*int64(len(kv.GetKey())+len(kv.GetValue())) + keyOverhead
			if keys++; keys == limit {
				return need
			}
		}
		if end == nil || int64(len(found.KVs)) < page.Limit {
			return need
		}
		from = slices.Concat(found.KVs[len(found.KVs)-1].GetKey(), []byte{0})
	}
	return need
}
