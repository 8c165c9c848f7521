package fleet

import (
	"os"
	"strconv"
	"testing"
)

// Seed returns the seed of a random scenario: that in MUSTER_SEED, or else the usual one. It prints the seed, so that a
// failed run can be repeated.
func Seed(t testing.TB, usual uint64) uint64 {
	t.Helper()
	seed := usual
	if text := os.Getenv("MUSTER_SEED"); text != "" {
		var err error
		if seed, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("MUSTER_SEED: %v", err)
		}
	}
	t.Logf("MUSTER_SEED=%d", seed)
	return seed
}
