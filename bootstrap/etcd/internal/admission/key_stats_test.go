package admission

import (
	"math/rand/v2"
	"slices"
	"testing"

	"go.etcd.io/etcd/server/v3/storage/mvcc"

	"muster/bootstrap"
)

func TestHistogramBoundsAnyChoice(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var h histogram
	all := make([]int, 2000)
	for i := range all {
		all[i] = random.IntN(1 << random.IntN(24))
		h.add(all[i])
	}
	slices.Sort(all)
	var n, sum int64
	for _, size := range slices.Backward(all) {
		if n, sum = n+1, sum+int64(size); h.sumLargest(n) < sum || h.sumLargest(n) > 2*sum {
			t.Fatalf("the %d largest have %d bytes, and the bound is %d", n, sum, h.sumLargest(n))
		}
	}
}

func TestCensusCountsEachKeyOnce(t *testing.T) {
	c := newKeyStats(10, 10)
	at := func(revision int64) mvcc.Revision { return mvcc.Revision{Main: revision} }
	for _, r := range []record{
		{at: at(5), key: []byte("old"), version: 7},
		{at: at(11), key: []byte("old"), version: 8},
		{at: at(12), key: make([]byte, bootstrap.ShortName+bootstrap.KeyMemory), version: 1},
		{at: at(13), key: []byte("old"), deleted: true},
	} {
		c.add(r)
	}
	if c.keys != 2 || c.revisions != 4 || c.index != 3*bootstrap.KeyMemory {
		t.Errorf("%d keys, %d revisions, an index of %d bytes", c.keys, c.revisions, c.index)
	}
	if live := c.load().Live(); live != (bootstrap.Load{Keys: 2, Revisions: 1}) {
		t.Errorf("one key with a long name is alive, not %+v", live)
	}
}

func TestCensusKeepsTheLargeLeases(t *testing.T) {
	c := newKeyStats(0, 0)
	const puts = 3 * trackedLeases
	for n := range int64(puts) {
		c.add(record{lease: 1})
		c.add(record{lease: 2 + n})
	}
	if c.leased[1] != puts || len(c.leased) > trackedLeases {
		t.Errorf("%d leases are followed, the large one with %d puts", len(c.leased), c.leased[1])
	}
}

func TestUnfinishedCompactionAddsNoKeysToTheIndex(t *testing.T) {
	c := newKeyStats(100, 0)
	for n := range int64(100) {
		c.add(record{at: mvcc.Revision{Main: n + 1}, version: n + 1})
	}
	if c.index != bootstrap.KeyMemory {
		t.Errorf("one key counts as %d", c.index/bootstrap.KeyMemory)
	}
}
