package memlimit

import (
	"slices"
	"testing"
)

func TestConnectionsToShed(t *testing.T) {
	all := func() []connection {
		return []connection{{0, 5, "modest", 200 << 10}, {0, 4, "greedy", 4 << 20}, {0, 1, "greedy", 10},
			{0, 3, "greedy", 0}, {0, 2, "greedy", 5 << 20}}
	}
	for name, tt := range map[string]struct {
		closed []connection
		want   []uint64
	}{
		"within the limit":       {surplus(all(), 5), nil},
		"beyond the limit":       {surplus(all(), 3), []uint64{3, 4}},
		"memory runs out":        {heaviest(all()), []uint64{2, 4}},
		"no client is the cause": {heaviest(all()[2:4]), nil},
	} {
		var got []uint64
		for _, c := range tt.closed {
			got = append(got, c.socket)
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: sockets %v are closed, want %v", name, got, tt.want)
		}
	}
}
