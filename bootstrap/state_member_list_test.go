package bootstrap

import (
	"slices"
	"testing"
)

func TestSameSeats(t *testing.T) {
	list := []Member{{ID: "1", PeerURL: "u1"}, {ID: "2", PeerURL: "u2", Learner: true}}
	for name, c := range map[string]struct {
		edit func([]Member) []Member
		same bool
	}{
		"the same":     {func(m []Member) []Member { return m }, true},
		"another name": {func(m []Member) []Member { m[0].Name = "x"; return m }, true},
		"it started":   {func(m []Member) []Member { m[1].Started = true; return m }, true},
		"promoted":     {func(m []Member) []Member { m[1].Learner = false; return m }, false},
		"moved":        {func(m []Member) []Member { m[0].PeerURL = "u3"; return m }, false},
		"another one":  {func(m []Member) []Member { m[0].ID = "3"; return m }, false},
		"one more": {func(m []Member) []Member { return append(m, Member{ID: "3"}) },
			false},
		"one less": {func(m []Member) []Member { return m[:1] }, false},
		"none":     {func([]Member) []Member { return nil }, false},
	} {
		if got := SameSeats(list, c.edit(slices.Clone(list))); got != c.same {
			t.Errorf("%s: %v", name, got)
		}
	}
}
