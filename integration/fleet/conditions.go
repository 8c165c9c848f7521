package fleet

import (
	"fmt"
	"maps"
	"slices"

	"muster/integration/outside"
)

// ListsAsOff wants each board to list exactly these boards as off, by name with their standing.
func ListsAsOff(want map[string]string) outside.Condition {
	return outside.Each(func(s outside.Status) error {
		got := map[string]string{}
		for _, b := range s.Boards {
			if !b.Alive {
				got[b.Name] = b.Standing
			}
			if b.Left != (want[b.Name] == "left") {
				return fmt.Errorf("%s: left is %v", b.Name, b.Left)
			}
		}
		if !maps.Equal(got, want) {
			return fmt.Errorf("off are %v, want %v", got, want)
		}
		return nil
	})
}

// Warns wants every board to have the warning with this ID, or none to have it.
func Warns(id string, want bool) outside.Condition {
	return outside.Each(func(s outside.Status) error {
		if slices.Contains(s.Board.WarningIDs, id) != want {
			return fmt.Errorf("the warnings are %q; want %s among them: %v", s.Board.Warnings, id, want)
		}
		return nil
	})
}

// HealthyMembers wants so many voters that answer, whoever runs them.
func HealthyMembers(n int) func(outside.Status) error {
	return func(s outside.Status) error {
		healthy := 0
		for _, m := range s.Members {
			if m.Healthy != nil && *m.Healthy && !m.Learner {
				healthy++
			}
		}
		if healthy != n {
			return fmt.Errorf("%s sees %d healthy voters, want %d", s.Board.Name, healthy, n)
		}
		return nil
	}
}
