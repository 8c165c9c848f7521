package demo

import "testing"

func TestParentOf(t *testing.T) {
	for stat, want := range map[string]int{"12 (a b) S 7 1 1": 7, "12 (a) ) S 9) R 8 1": 8, "12 (x) S": 0, "": 0} {
		if got := parentOf(stat); got != want {
			t.Errorf("%q: %d, want %d", stat, got, want)
		}
	}
}
