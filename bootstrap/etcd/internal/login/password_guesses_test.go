package login

import (
	"testing"
	"time"
)

func TestAWrongGuessPausesTheQuickComparison(t *testing.T) {
	var g guesses
	for i, step := range []struct {
		guess string
		at    time.Duration
		want  bool
	}{
		{"secret", 0, true}, {"secret", 0, true}, {"wrong", 0, false}, {"secret", guessPause - 1, false},
		{"secret", guessPause, true},
	} {
		if got := g.match("secret", step.guess, time.Unix(1e9, 0).Add(step.at)); got != step.want {
			t.Errorf("step %d: %v", i, got)
		}
	}
}
