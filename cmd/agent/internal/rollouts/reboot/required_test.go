package reboot

import (
	"testing"
	"time"
)

func TestHardwareClockAgrees(t *testing.T) {
	for text, want := range map[string]bool{"1000000030\n": true, "42\n": false, "": false} {
		if got := hardwareClockAgrees(text, time.Unix(1e9, 0)); got != want {
			t.Errorf("%q: %v", text, got)
		}
	}
}
