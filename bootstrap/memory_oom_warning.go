package bootstrap

import (
	"slices"
	"strings"
	"time"

	"muster/internal/problem"
)

// outOfMemoryFor is how long boards warn after the kernel has killed an etcd. etcd is back within seconds, and the
// owner may look only the next day.
const outOfMemoryFor = 24 * time.Hour

// ranOutOfMemory reports whether the kernel has lately killed this board's etcd for lack of memory.
func ranOutOfMemory(s State) bool {
	return !s.Etcd.OutOfMemory.IsZero() && s.Now.Sub(s.Etcd.OutOfMemory) < outOfMemoryFor
}

// outOfMemory warns on every board of those where memory ran out.
func outOfMemory(s State) []problem.Problem {
	var names []string
	if ranOutOfMemory(s) {
		names = append(names, s.Self.Name)
	}
	for _, p := range s.Peers {
		if p.Alive && p.OutOfMemory {
			names = append(names, p.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	slices.Sort(names)
	what := "memory ran out on " + strings.Join(names, ", ")
	return Warn(problem.MemoryRanOut.Found(what + " within the last day, and the kernel killed etcd, which restarts " +
		"automatically").Briefly(what))
}
