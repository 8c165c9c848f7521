package admission

import (
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// The gate has no statistics here, as before the first scan has ended.
func TestManyPutsAreSizedByTheirNames(t *testing.T) {
	g := New(8<<20, Space{})
	for _, tt := range []struct {
		name            string
		keys, nameBytes int
		refused         bool
	}{
		{"a few keys always pass", assuredChanges, 10_000, false},
		{"short names", 1000, 32, false},
		{"long names", 1000, 1024, true},
		{"too many keys", 4000, 1, true},
	} {
		puts := slices.Repeat([]*pb.PutRequest{{Key: make([]byte, tt.nameBytes)}}, tt.keys)
		err := g.admitApply(t.Context(), &requestCost{writes: true, puts: puts})
		if refused := err != nil; refused != tt.refused || refused && !strings.Contains(err.Error(), "Change fewer keys") {
			t.Errorf("%s: %v, want refused: %v", tt.name, err, tt.refused)
		}
	}
}
