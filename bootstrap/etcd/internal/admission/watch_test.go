package admission

import (
	"fmt"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

func eventsAt(revisions ...int64) (all []*mvccpb.Event) {
	for _, revision := range revisions {
		all = append(all, &mvccpb.Event{Kv: &mvccpb.KeyValue{ModRevision: revision}})
	}
	return all
}

// TestWatchQueue gives a stream two watches that were created at revision 10, and a backlog for two responses. Watch 1
// starts at revision 5. A step is an event (e) or progress (p) for a watch, or a delivery (d) that reaches a revision.
func TestWatchQueue(t *testing.T) {
	for name, tt := range map[string]struct{ steps, want string }{
		"history":                           {"", "1:5-10"},
		"new events extend it":              {"e1@11 e1@14", "1:5-14"},
		"and follow it":                     {"d0@10 e1@11", "1@11"},
		"an event that it has included":     {"d0@10 e1@10", ""},
		"an event during its last batch":    {"e1@11 d0@10", "1:11-11"},
		"others pass a long replay":         {"e0@11 d0@7", "0@11 1:8-10"},
		"a full backlog":                    {"d0@10 e0@11 e0@12 e0@13 e0@14", "0@11 0@12 0:13-14"},
		"no event passes its replay":        {"d0@10 e0@11 e0@12 e0@13 d0@0 e0@14", "0@12 0:13-14"},
		"progress only for who is in sync":  {"p1@12 p-1@12 p0@12", "1:5-10 0@12"},
		"progress after the replay":         {"d0@10 p1@10 p-1@10", "1@10 -1@10"},
		"progress that the replay overtook": {"d0@10 p1@9 p-1@9", ""},
	} {
		q := watchQueue{backlog: &clientLimit{limit: 6 * keyOverhead}, all: &watchSet{quota: clientLimit{limit: 2}},
			asked: []*watch{{}, {history: 5}}, watches: map[int64]*watch{}}
		for id := range int64(2) {
			q.all.add(q.client, keyRange{})
			q.add(&pb.WatchResponse{Header: &pb.ResponseHeader{Revision: 10}, WatchId: id, Created: true})
			q.done(0)
		}
		for step := range strings.FieldsSeq(tt.steps) {
			r := &pb.WatchResponse{Header: &pb.ResponseHeader{}}
			if _, err := fmt.Sscanf(step[1:], "%d@%d", &r.WatchId, &r.Header.Revision); err != nil {
				t.Fatal(err)
			}
			if step[0] == 'e' {
				r.Events = eventsAt(r.Header.Revision)
			}
			if step[0] == 'd' {
				q.done(r.Header.Revision)
			} else {
				q.add(r)
			}
		}
		var got []string
		for _, d := range q.deliveries {
			if d.from > 0 {
				got = append(got, fmt.Sprintf("%d:%d-%d", d.response.WatchId, d.from, d.to))
			} else {
				got = append(got, fmt.Sprintf("%d@%d", d.response.WatchId, d.response.Header.Revision))
			}
		}
		if q.close(); strings.Join(got, " ") != tt.want || q.backlog.inUse() != 0 || q.all.quota.inUse() != 0 {
			t.Errorf("%s: %v, want %s; %d bytes and %d watches are left over", name, got, tt.want, q.backlog.inUse(),
				q.all.quota.inUse())
		}
	}
}

func TestBatchesHoldWholeRevisions(t *testing.T) {
	all := eventsAfter(0, eventsAt(3, 3, 5, 7, 7))
	for room, want := range map[int64][3]int64{1: {0, 3, 2}, 2: {2, 4, 0}, 4: {3, 6, 0}, 5: {5, 9, 0}} {
		b, err := firstBatch(all, 9, room*keyOverhead)
		if got := [3]int64{int64(len(b.events)), b.reached, b.need / keyOverhead}; got != want || err != nil {
			t.Errorf("with room for %d events: events, revision and need are %v, want %v: %v", room, got, want, err)
		}
	}
}

func TestDeepestOverlap(t *testing.T) {
	for want, ranges := range map[int64]map[keyRange]int64{
		0: nil,
		3: {{"a", "b"}: 2, {"b", "c"}: 3},
		6: {{"a", "c"}: 2, {"b", "d"}: 3, {"\x00", openEnd}: 1, {"x", "y"}: 4},
	} {
		if got := deepestOverlap(ranges); got != want {
			t.Errorf("%v: %d, want %d", ranges, got, want)
		}
	}
}
