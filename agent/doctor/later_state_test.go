package doctor

import (
	"slices"
	"testing"

	"muster/internal/problem"
)

func TestStateOfALaterVersionIsGradedByItsStanding(t *testing.T) {
	for standing, want := range map[string]bool{"wrong": true, "busy": false, "well": false} {
		w := healthy(6)
		r := w.report(5)
		r.State, r.Standing, r.Why, r.Hint = "fan/stopped", standing, "its fan has stopped", "replace the fan"
		got := slices.ContainsFunc(findings(w.Reports), func(f Finding) bool {
			return f.ID == r.State && f.Grade == problem.Broken && slices.Equal(f.Remedy.Steps.Lines(), []string{r.Hint})
		})
		if got != want {
			t.Errorf("%s: reported as broken: %v", standing, got)
		}
	}
}
