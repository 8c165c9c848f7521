package bootstrap

import (
	"strings"
	"testing"
	"time"
)

func TestPlanIsToldToAFewAtATimeAndToAllInTheEnd(t *testing.T) {
	var s Spread
	for _, c := range []struct {
		name          string
		second        time.Duration
		lacking, want string
	}{
		{"those after its own ID first", 0, "j i h g f e d b a", "d e f g"},
		{"no more for a while", 4, "a b d e f g h i j", ""},
		{"then the next ones, though the first still lack it", 5, "a b d e f g h i j", "a h i j"},
		{"the last one", 10, "b", "b"},
		{"one that comes is told at once, and nobody twice", 11, "b k", "k"},
		{"again, if that was lost", 15, "b k", "b"},
		{"all know it", 30, "", ""},
	} {
		got := strings.Join(s.Next(t0.Add(c.second*time.Second), "c", strings.Fields(c.lacking)), " ")
		if got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}
