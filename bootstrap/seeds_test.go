package bootstrap

import (
	"strings"
	"testing"
)

func TestFailedSeedsAreNamedOnlyWhileTheFleetIsSought(t *testing.T) {
	failed := []FailedSeed{{"10.0.0.2", "does not answer"}, {"pi.lan", "cannot be looked up"},
		{"10.0.0.3", "does not answer"}}
	const words = ". Each of the seeds 10.0.0.2 and 10.0.0.3 does not answer; seed pi.lan cannot be looked up"
	joiner := empty()
	joiner.Want.JoinOnly = true
	for name, tt := range map[string]struct {
		state State
		named bool
	}{"alone": {empty(), true}, "founding: never": {joiner, true}, "the fleet is whole": {voter(), false}} {
		tt.state.FailedSeeds = failed
		s := Fold(tt.state, tt.state.Observation)
		a := Decide(s)
		if strings.HasSuffix(a.Why, words) != tt.named || (a.Hint != "") != tt.named || len(s.Warnings) > 0 {
			t.Errorf("%s: %q, hint %q, warnings %v", name, a.Why, a.Hint, s.Warnings)
		}
	}
}
