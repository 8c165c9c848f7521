package bootstrap

import (
	"maps"
	"slices"
	"time"
)

const (
	// spreadAgain is how long a board that does not know the plan is left alone after it was told.
	spreadAgain = 5 * time.Second
	// spreadMost is how many boards are told in that time. Right after a founding no badge shows the plan yet, and
	// every board would connect to every other one.
	spreadMost = 4
)

// Spread picks the boards to which this one sends the founding plan. It goes round the board IDs, beginning after its
// own: so boards pick different ones, and those that never take the plan do not stand in the way. The zero value is
// ready.
type Spread struct {
	last string
	told map[string]time.Time
}

// Next returns whom board self tells now, of the living boards whose badges do not show the plan. All are board IDs.
func (s *Spread) Next(now time.Time, self string, lacking []string) (boards []string) {
	if s.told == nil {
		s.last, s.told = self, map[string]time.Time{}
	}
	maps.DeleteFunc(s.told, func(_ string, at time.Time) bool { return now.Sub(at) >= spreadAgain })
	lacking = slices.Sorted(slices.Values(lacking))
	from := max(0, slices.IndexFunc(lacking, func(id string) bool { return id > s.last }))
	for _, id := range slices.Concat(lacking[from:], lacking[:from]) {
		if _, told := s.told[id]; !told && len(s.told) < spreadMost {
			s.last, s.told[id], boards = id, now, append(boards, id)
		}
	}
	slices.Sort(boards)
	return boards
}
