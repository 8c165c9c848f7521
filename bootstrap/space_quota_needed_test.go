package bootstrap

import "testing"

func TestQuotaNeeded(t *testing.T) {
	for _, c := range []struct {
		size, inUse int64 // MiB
		headroom    bool
		want        int64
	}{
		{40, 10, true, 10},
		{40, 10, false, 40},
		{40, 0, true, 40},
		{100, 10, true, 36},
		{900, 10, true, 600},
		{900, 800, true, 800},
	} {
		if got := (Database{Size: c.size << 20, InUse: c.inUse << 20}).QuotaNeeded(c.headroom); got != c.want<<20 {
			t.Errorf("%+v: %d MiB", c, got>>20)
		}
	}
}
