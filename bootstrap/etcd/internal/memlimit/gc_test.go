package memlimit

import "testing"

func TestGCPercent(t *testing.T) {
	for _, tt := range []struct {
		name               string
		memory, live, rate int64 // in MiB
		want               int
	}{
		{"idle", 512, 16, 0, 50},
		{"idle on a large board", 8192, 16, 0, 100},
		{"busy", 512, 16, 8, 200},
		{"saturated", 512, 16, 900, 400},
		{"saturated on a large board", 8192, 16, 900, 800},
		{"large responses", 1024, 200, 900, 100},
		{"a large heap", 512, 256, 900, 25},
	} {
		if got := gcPercent(tt.memory<<20, tt.live<<20, tt.rate<<20); got != tt.want {
			t.Errorf("%s: %d, want %d", tt.name, got, tt.want)
		}
	}
}
