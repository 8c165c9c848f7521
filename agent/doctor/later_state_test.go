package doctor

import (
	"slices"
	"testing"
)

func TestStateOfALaterVersionIsGradedByItsStanding(t *testing.T) {
	for standing, want := range map[string]bool{"wrong": true, "busy": false, "well": false} {
		w := healthy(6)
		r := w.report(5)
		r.State, r.Standing, r.Why, r.Hint = "fan/stopped", standing, "its fan has stopped", "replace the fan"
		got := slices.ContainsFunc(findings(w.Reports), func(f Finding) bool {
			return f.Check == r.State && f.Grade == Broken && slices.Equal(f.Help, []string{r.Hint})
		})
		if got != want {
			t.Errorf("%s: reported as broken: %v", standing, got)
		}
	}
}
