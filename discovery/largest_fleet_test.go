package discovery

import (
	"fmt"
	"testing"
)

// largestFleet is the most boards that a profile accepts.
const largestFleet = 500

// A board that is forgotten when it dies would be neither reported nor looked for.
func TestLargestFleetRemembersItsDead(t *testing.T) {
	c := manyConfig(0, largestFleet)
	c.Address = manyAddress(largestFleet)
	v := start(t, c).view
	var last string
	for i := range largestFleet - 1 {
		n := node(t, 10+i, 1, fmt.Sprintf("127.2.0.1:%d", 1000+i))
		if _, err := v.put(n); err != nil {
			t.Fatal(err)
		}
		last = n.Name
	}
	v.gone(last)
	if boards, _, absent := v.countBoards(); boards != largestFleet-1 || len(absent) != 1 {
		t.Errorf("%d boards live, and %d are missed", boards, len(absent))
	}
}

func TestBoundsFitTheLargestFleet(t *testing.T) {
	// memberlist adds a name, an address and a few numbers to each board's metadata. The rest is for the shared state.
	const perNode, shared = MaxMetadata + 150, 160 << 10
	for name, c := range map[string]struct{ bound, needed int }{
		"tables by node": {maxEntries, mostNodes(largestFleet)},
		"messages":       {maxMessages, largestFleet},
		"beacons":        {maxBeacons, largestFleet},
		"beacon answers": {maxAnswers, largestFleet},
		"push/pull":      {maxCiphertext, largestFleet*perNode + shared},
	} {
		if c.bound < c.needed {
			t.Errorf("%s: room for %d, and %d are needed", name, c.bound, c.needed)
		}
	}
}
