package etcd

import (
	"bytes"
	"cmp"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// A page of keys is about pageBytes large, and has no more than pageKeys of them. etcd limits a page only by the number
// of keys, so that number follows the size of the last page. A page above pageLimit is dropped unread.
const (
	pageBytes = 1 << 20
	pageLimit = 4 << 20
	pageKeys  = 4000
	pageStep  = 8 // keys on the first page, and the factor by which that number grows or shrinks at most
	// pagesAhead is how many pages a range may hold before it is split.
	pagesAhead = 4
	// keyOverhead is the memory of a decoded key, beside its name and value.
	keyOverhead = 128
)

// openEnd is the end of a range that reaches to the last key.
const openEnd = "\x00"

// pager chooses the requests that read a prefix. For each page etcd counts all keys up to the end of the range, so
// pages of one long range would take quadratic time. The pager therefore reads a long range as several short ones.
type pager struct {
	next  *pb.RangeRequest
	outer [][]byte // ends of the ranges that were split, the widest first
}

func newPager(prefix string, revision int64) *pager {
	return &pager{next: &pb.RangeRequest{Key: []byte(cmp.Or(prefix, "\x00")),
		RangeEnd: []byte(clientv3.GetPrefixRangeEnd(prefix)), Limit: pageStep, Revision: revision}}
}

// advance takes the answer to p.next, and reports whether another request follows.
func (p *pager) advance(r *pb.RangeResponse) bool {
	next := p.next
	// A header has the store's present revision, not the one that was asked for.
	next.Revision = cmp.Or(next.Revision, r.Header.GetRevision())
	if !r.More {
		n := len(p.outer)
		if n > 0 {
			next.Key, next.RangeEnd, p.outer = next.RangeEnd, p.outer[n-1], p.outer[:n-1]
		}
		return n > 0
	}
	size := int64(1)
	for _, kv := range r.Kvs {
		size += int64(keyOverhead + len(kv.Key) + len(kv.Value))
	}
	last := r.Kvs[len(r.Kvs)-1].Key
	if r.Count > pagesAhead*pageKeys {
		p.split(r.Kvs[0].Key, last)
	}
	next.Key = slices.Concat(last, []byte{0})
	next.Limit = min(max(next.Limit*pageBytes/size, 1), next.Limit*pageStep, pageKeys)
	return true
}

// split ends the range early. The prefix that a page's first and last key share hints at where the next few pages lie.
// A poor guess costs one request, and no key.
func (p *pager) split(first, last []byte) {
	shared := 0
	for shared < min(len(first), len(last)) && first[shared] == last[shared] {
		shared++
	}
	prefixes := [][]byte{last[:max(shared-1, 1)], last[:max(shared, 1)], last[:min(shared+1, len(last))]}
	if shared == 0 {
		prefixes[0] = []byte{last[0] | 0x0f} // binary keys: a sixteenth of all
	}
	for _, prefix := range prefixes {
		end, outer := []byte(clientv3.GetPrefixRangeEnd(string(prefix))), p.next.RangeEnd
		if string(end) != openEnd && (string(outer) == openEnd || bytes.Compare(end, outer) < 0) {
			p.outer, p.next.RangeEnd = append(p.outer, outer), end
			return
		}
	}
}
