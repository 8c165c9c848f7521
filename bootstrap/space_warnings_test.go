package bootstrap

import (
	"testing"
	"time"
)

func TestAdviceToDeleteEndsOnceAFileHasShrunk(t *testing.T) {
	for name, c := range map[string]struct {
		sizes  []int64
		filled bool
	}{
		"the next round has begun": {[]int64{100, 100, 100}, true},
		"a voter does not answer":  {[]int64{100, 0, 100}, true},
		"one file has shrunk":      {[]int64{100, 5, 100}, false},
	} {
		s := noSpace().later(0, inRound("b"))
		if !s.Upkeep.Filled {
			t.Fatal("live data does not fill the quota at first")
		}
		s = s.later(time.Second, inRound(), sized(99, c.sizes...))
		if s.Upkeep.Filled != c.filled {
			t.Errorf("%s: filled is %v", name, s.Upkeep.Filled)
		}
	}
}

func TestAdviceToDeleteEndsOnceTheKeysAreFew(t *testing.T) {
	small := voter().later(0, func(s *State) { s.Self.Memory = 256 << 20 })
	holds := func(percent int64) func(*State) {
		return func(s *State) { s.Etcd.Load = Load{Keys: CapacityOf(small).Keys() * percent / 100} }
	}
	for name, c := range map[string]struct {
		percent int64
		warns   bool
	}{
		"just below the limit": {75, true},
		"not counted yet":      {0, true},
		"most were deleted":    {10, false},
	} {
		if s := small.later(0, holds(90)).later(time.Second, holds(c.percent)); s.Warns("memory/keys") != c.warns {
			t.Errorf("%s: warnings %+v", name, s.Warnings)
		}
	}
}
