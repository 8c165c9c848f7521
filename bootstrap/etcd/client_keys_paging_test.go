package etcd

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

// TestPager: whatever the keys look like, each is read once, and the server counts far fewer than for one long range.
func TestPager(t *testing.T) {
	const n = 200_000
	random := func(i int) []byte { sum := sha256.Sum256(fmt.Append(nil, i)); return sum[:8] }
	for name, c := range map[string]struct {
		prefix string
		key    func(i int) string
	}{
		"numbers":         {"", func(i int) string { return fmt.Sprint(i) }},
		"padded numbers":  {"key/", func(i int) string { return fmt.Sprintf("key/%09d", i) }},
		"hex":             {"", func(i int) string { return fmt.Sprintf("/%x", random(i)) }},
		"directories":     {"/r/", func(i int) string { return fmt.Sprintf("/r/ns-%d/pods/%x", i%40, random(i)) }},
		"the last bytes":  {"\xff", func(i int) string { return fmt.Sprintf("\xff\xff%c\xff%d", i%9, i) }},
		"no shared bytes": {"", func(i int) string { return string(random(i)) }},
	} {
		t.Run(name, func(t *testing.T) {
			stored := []string{"\x00", "/r0", "key0", "\xff\xff\xff"}
			for i := range n {
				stored = append(stored, c.key(i))
			}
			slices.Sort(stored)
			var read []string
			requests, counted := 0, 0
			for p, more := newPager(c.prefix, 1), true; more; requests++ {
				from, _ := slices.BinarySearch(stored, string(p.next.Key))
				to, _ := slices.BinarySearch(stored, string(p.next.RangeEnd))
				if string(p.next.RangeEnd) == openEnd {
					to = len(stored)
				}
				r := &pb.RangeResponse{Count: int64(to - from), More: int64(to-from) > p.next.Limit}
				for _, key := range stored[from:min(to, from+int(p.next.Limit))] {
					read, r.Kvs = append(read, key), append(r.Kvs, &mvccpb.KeyValue{Key: []byte(key)})
				}
				counted, more = counted+to-from, p.advance(r)
			}
			want := slices.DeleteFunc(stored, func(key string) bool { return !strings.HasPrefix(key, c.prefix) })
			if !slices.Equal(read, want) {
				t.Errorf("read %d keys, want each of %d once", len(read), len(want))
			}
			// One long range in pages of 1,000 keys would count each key 100 times.
			if requests > 2*n/pageKeys || counted > 25*n {
				t.Errorf("%d requests count %d keys to read %d", requests, counted, n)
			}
		})
	}
}
