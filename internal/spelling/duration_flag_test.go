package spelling

import (
	"testing"
	"time"
)

func TestFlagDuration(t *testing.T) {
	const refused = time.Duration(-1)
	for text, want := range map[string]time.Duration{"90s": 90 * time.Second, "7d": 168 * time.Hour, "0d": 0,
		"1d12h30m": 36*time.Hour + 30*time.Minute, "d": refused, "1.5d": 36 * time.Hour, "-1d": refused, "1d-1h": refused,
		"1d5": refused, "99999999d": refused} {
		if got, err := flagDuration(text); (err != nil) != (want == refused) || err == nil && got != want {
			t.Errorf("%s: %v, %v; want %v", text, got, err, want)
		}
	}
}
