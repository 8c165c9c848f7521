package bootstrap

import (
	"maps"
	"slices"
	"time"
)

const (
	// spreadAgain is the minimum interval between two sends of the plan to one board.
	spreadAgain = 5 * time.Second
	// spreadMax limits the sends per spreadAgain. Right after a founding no board's gossip metadata shows the plan yet,
	// and every board would otherwise connect to every other.
	spreadMax = 4
)

// Spread picks the boards to which this board sends the founding plan. It cycles through the board IDs, starting after
// its own, so that senders pick different boards and a board that never accepts the plan blocks no other. The zero
// value is ready to use.
type Spread struct {
	last string
	told map[string]time.Time
}

// Next returns the boards that self sends the plan to now. lacking are the living boards whose gossip metadata does not
// show the plan. All are board IDs.
func (s *Spread) Next(now time.Time, self string, lacking []string) (boards []string) {
	if s.told == nil {
		s.last, s.told = self, map[string]time.Time{}
	}
	maps.DeleteFunc(s.told, func(_ string, at time.Time) bool { return now.Sub(at) >= spreadAgain })
	lacking = slices.Sorted(slices.Values(lacking))
	from := max(0, slices.IndexFunc(lacking, func(id string) bool { return id > s.last }))
	for _, id := range slices.Concat(lacking[from:], lacking[:from]) {
		if _, told := s.told[id]; !told && len(s.told) < spreadMax {
			s.last, s.told[id], boards = id, now, append(boards, id)
		}
	}
	slices.Sort(boards)
	return boards
}
