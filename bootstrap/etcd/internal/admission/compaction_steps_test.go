package admission

import (
	"slices"
	"testing"

	"go.etcd.io/etcd/server/v3/storage/mvcc"
)

func TestCompactionPlan(t *testing.T) {
	type put struct {
		revision int64
		key      string
		kB       int
	}
	for name, c := range map[string]struct {
		history []put
		want    []int64
	}{
		"small records":                          {[]put{{2, "a", 10}, {3, "b", 10}, {4, "c", 3}, {5, "d", 3}}, nil},
		"two keys are rewritten":                 {[]put{{2, "a", 10}, {3, "b", 10}, {4, "a", 10}, {5, "b", 10}, {6, "a", 10}}, nil},
		"large values stay":                      {[]put{{2, "a", 10}, {3, "b", 10}, {4, "c", 10}, {5, "d", 10}, {6, "e", 10}}, []int64{3, 5}},
		"one is deleted":                         {[]put{{2, "a", 10}, {3, "b", 10}, {4, "a", 0}, {5, "c", 10}}, nil},
		"one grows":                              {[]put{{2, "a", 10}, {3, "b", 10}, {4, "a", 11}, {5, "c", 9}}, []int64{3, 4}},
		"a transaction":                          {[]put{{2, "a", 10}, {2, "b", 10}, {2, "c", 10}, {3, "x", 1}, {4, "d", 10}}, []int64{3}},
		"one exceeds a step":                     {[]put{{2, "x", 1}, {3, "a", 30}, {4, "a", 30}, {5, "b", 30}}, []int64{4}},
		"transactions begin with a small record": {[]put{{2, "x", 1}, {2, "a", 15}, {3, "x", 1}, {3, "b", 15}}, []int64{2}},
		// Revision 1 stands for all that are compacted.
		"old values stay": {[]put{{1, "a", 15}, {1, "b", 15}, {1, "c", 15}, {2, "x", 1}, {3, "y", 1}}, nil},
		"their small neighbours go": {[]put{{1, "x", 1}, {1, "a", 15}, {1, "b", 15}, {1, "y", 1},
			{2, "x", 1}, {3, "y", 1}}, []int64{2}},
		"two neighbours of one go": {[]put{{1, "x", 1}, {1, "a", 15}, {1, "y", 1}, {2, "x", 1}, {3, "y", 1}}, nil},
		"every other one goes": {[]put{{1, "a", 10}, {1, "b", 10}, {1, "c", 10}, {1, "d", 10}, {1, "e", 10},
			{2, "b", 0}, {3, "d", 0}}, []int64{2}},
		"all go": {[]put{{1, "a", 15}, {1, "b", 15}, {1, "c", 15}, {2, "a", 0}, {3, "b", 0}, {4, "c", 0}}, nil},
	} {
		plan := newCompactionPlan(1, 20_000, 20_000)
		for _, p := range c.history {
			plan.add(record{at: mvcc.Revision{Main: p.revision}, key: []byte(p.key), encoded: make([]byte, p.kB*1000)})
		}
		if !slices.Equal(plan.steps, c.want) {
			t.Errorf("%s: steps %v, want %v", name, plan.steps, c.want)
		}
	}
}

// Each step pauses the writes, and reads the database again.
func TestCompactionStepsAtRealSizes(t *testing.T) {
	for name, c := range map[string]struct{ keys, puts, kB, steps int }{
		"many large values, half a second each": {keys: 90, puts: 90, kB: 168, steps: 9},
		"very large values, a second each":      {keys: 20, puts: 20, kB: 700, steps: 4},
		"a few of those are rewritten":          {keys: 4, puts: 60, kB: 700, steps: 0},
	} {
		plan, value := newCompactionPlan(1, leastStep, stepOfFew), make([]byte, c.kB*1000)
		for n := range c.puts {
			plan.add(record{at: mvcc.Revision{Main: int64(2 + n)}, key: []byte{byte(n % c.keys)}, encoded: value})
		}
		if len(plan.steps) != c.steps {
			t.Errorf("%s: %d steps, want %d", name, len(plan.steps), c.steps)
		}
	}
}
